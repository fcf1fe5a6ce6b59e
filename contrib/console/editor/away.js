// SPDX-License-Identifier: Apache-2.0
// A server that is away is one row, which counts and ends when it is back.

import {add} from './event_list.js';
import {note} from './event_row.js';
import {button, element, whenChanged} from './page.js';
import {connection} from './connection.js';
import {explain} from './refusals.js';
import {span} from '../kit/times.js';

const TICK_MS = 500;

let row = null;
let text;
let since;
let ticking;

function tell() {
    const {attempt, error, host, retryAt, state} = connection;
    const leftMs = retryAt - Date.now();
    const why = error.refused ? explain(error) : `Cannot reach ${host}.`;
    const tries = attempt === 1 ? 'once' : `${attempt} times`;
    const next = state === 'waiting' && leftMs > 0
        ? `retrying in ${Math.ceil(leftMs / 1000)} s` : 'retrying now';

    text.textContent = `${why} Tried ${tries}, ${next}`;
}

function begin() {
    const now = button('Try now', () => connection.client?.wake());

    text = element('span');
    row = note('away', text, now);
    since = Date.now();
    ticking = setInterval(tell, TICK_MS);
    add(row);
}

function end() {
    clearInterval(ticking);
    row.querySelector('button').remove();
    text.textContent = connection.state === 'open'
        ? `${connection.host} was unreachable for ${span(Date.now() - since)}`
        : `Stopped reconnecting to ${connection.host}`;
    row = null;
}

whenChanged(() => {
    const {state} = connection;

    if (row === null && state === 'waiting') {
        begin();
    }
    if (row !== null) {
        if (state === 'open' || state === 'closed') {
            end();
        } else {
            tell();
        }
    }
});
