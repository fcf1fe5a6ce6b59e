// SPDX-License-Identifier: Apache-2.0
// The editor: its forms ask weir.js for something, and what comes from there goes
// into the list of events. Here the parts are put together.

import './away.js';
import './keys.js';
import './summary.js';
import * as snippets from './snippets.js';
import {$, button, copy, tellProblem, view, whenChanged} from './page.js';
import {begin, connect, connection, disconnect} from './connection.js';
import {clear, discard, erase, filter, pause, toNewest} from './event_list.js';
import {pick} from './picker.js';
import {publishAsked} from './publishing.js';
import {resume} from '../login.js';
import {session} from '../kit/request.js';
import {subscribeAsked} from './subscribing.js';
import {subscriptions} from './subscription.js';
import {whenErased} from '../kit/erase.js';

function connectAll() {
    connect();
    if (connection.client) {
        for (const subscription of subscriptions) {
            subscription.start();
        }
    }
}

$('connect').addEventListener('submit', (event) => {
    event.preventDefault();
    if (connection.client) {
        disconnect();
    } else {
        connectAll();
    }
});
$('disconnect').addEventListener('click', () => {
    disconnect();
    $('key').focus();
});

// "Copy as", below each form
function offer(place, programs, asked) {
    for (const [name, write] of Object.entries(programs)) {
        place.append(button(name, () => {
            const form = asked();

            if (form) {
                copy(write({url: connection.publicUrl ?? connection.url,
                    tlsUrl: connection.tlsUrl ?? 'https://HOST:8443',
                    ...form}), name);
            }
        }, 'quiet'));
    }
}

offer($('publish-as'), snippets.publishing, publishAsked);
offer($('subscribe-as'), snippets.subscribing, subscribeAsked);

// The list's tools
$('filter').addEventListener('input', filter);
$('pause').addEventListener('click', pause);
$('clear').addEventListener('click', clear);
$('latest').addEventListener('click', toNewest);

// "Publish again" may have copied an erased event into the form.
whenErased((target) => {
    const field = $('publish-events');

    if (target.api === connection.apiId && erase(target).some(
        (text) => [text, `[${text}]`].includes(field.value))) {
        field.value = '';
    }
});

// A narrow screen's tabs
const tabs = document.querySelectorAll('#tabs button');

for (const tab of tabs) {
    tab.addEventListener('click', () => view(tab.value));
}
whenChanged(() => {
    for (const tab of tabs) {
        tab.setAttribute('aria-current',
            String(tab.value === document.body.dataset.view));
    }
});

let visit = null;
let picking = 0;

// A development node needs no login, so there the picker appears once the editor
// has a key that may read the catalog.
async function drawPicker(params, offeredKey) {
    const {signal} = visit;

    picking++;
    try {
        if (await resume(offeredKey) && !signal.aborted) {
            await pick(params, signal);
        }
    } finally {
        picking--;
    }
}

// The picker follows the server field, unless the user has just chosen an API.
connection.onOpened = () => {
    if (connection.isHere && picking === 0) {
        drawPicker(new URLSearchParams(), connection.apiId === 'default'
            ? $('key').value.trim() : undefined);
    }
};
connection.onOtherApi = () => {
    for (const subscription of subscriptions) {
        subscription.end();
    }
    discard();
    $('answers').replaceChildren();
    tellProblem($('subscribe-problem'), '');
    tellProblem($('publish-problem'), '');
};

/** @type {import('../kit/kit.js').Page} */
export const editor = {
    path: 'pubsub',
    title: 'Pub/Sub',
    // It keeps its connection and its events while other pages are shown.
    show(next) {
        if ((visit === null || session.linkKey) && begin()) {
            connectAll();
        }
        visit = next;
        toNewest();
        if (connection.isHere || next.params.has('api')) {
            drawPicker(next.params);
        }
    },
};
