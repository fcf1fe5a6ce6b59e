// SPDX-License-Identifier: Apache-2.0
// What the page says of the list as a whole: how many events there are, why there
// are none and what comes next, and what is not shown.

import {$, button, element, whenChanged} from './page.js';
import {connection} from './connection.js';
import {filter, heldCount, list, matching} from './event_list.js';
import {howToConnect} from './credentials.js';
import {short} from '../kit/times.js';
import {subscriptions} from './subscription.js';

const SPOKEN_MS = 5000; // between two sentences for who does not see the list

let spoken = 0;
let speaking = null;

function clearFilter() {
    $('filter').value = '';
    filter();
}

// Title, text, and what to do about it.
function whyEmpty(filtered) {
    const pattern = $('subscribe-channel').value;

    if (filtered && filtered.all > 0) {
        return [`0 of ${filtered.all}`, 'No event matches the filter.',
            button('Clear filter', clearFilter)];
    }
    if (!connection.opened) {
        return howToConnect();
    }
    if (subscriptions.size === 0) {
        return ['Connected', 'Events from the channels you subscribe to ' +
            'are shown here.', button(`Subscribe to ${pattern}`,
            () => $('subscribe').requestSubmit(), 'main')];
    }
    const all = [...subscriptions];
    const names = new Set(all.map((one) => one.pattern));

    return [`Listening on ${[...names].join(', ')}`,
        `No events since ${short(list.lastAt ?? all[0].beganAt)}.`];
}

function tellEmpty(filtered) {
    const place = $('empty');
    const shown = $('events').querySelector(
        ':is(.event, .fold):not([hidden])');

    place.hidden = shown !== null;
    if (place.hidden) {
        return;
    }
    const [title, text, act] = whyEmpty(filtered);
    const said = `${title}\n${text}`;

    // The button stays the same one while the words do.
    if (place.dataset.said !== said ||
        (!connection.opened && act && !act.isConnected)) {
        place.dataset.said = said;
        $('empty-words').replaceChildren(element('strong', '', title),
            element('p', '', text), ...act ? [act] : []);
    }
}

function speak() {
    speaking = null;
    if (list.received > spoken) {
        $('spoken').textContent = `${list.received - spoken} new events`;
    }
    spoken = list.received;
}

function draw() {
    const filtered = $('filter').value.trim() === '' ? null : matching();
    const count = list.received.toLocaleString('en');

    $('count').textContent = filtered
        ? `${filtered.matches} of ${filtered.all}` : count;
    $('tab-count').textContent = count;
    $('tab-count').hidden = list.received === 0;
    $('older').hidden = list.gone === 0;
    $('older').textContent = `${list.gone.toLocaleString('en')} older events ` +
        'are not shown: replay to see them';
    $('pause').textContent = !list.paused ? 'Pause'
        : heldCount() === 0 ? 'Resume' : `Resume (${heldCount()})`;
    $('pause').setAttribute('aria-pressed', String(list.paused));
    tellEmpty(filtered);
    speaking ??= setTimeout(speak, SPOKEN_MS);
}

whenChanged(draw);
