// SPDX-License-Identifier: Apache-2.0
// One event as a row, which opens to show all of it and what can be done with it.

import {$, button, copy, element, toast, view} from './page.js';
import {clock, precise} from '../kit/times.js';
import {connection} from './connection.js';
import {copyable, eraseButton, link} from '../kit/kit.js';
import {indented} from './json_text.js';

const PREVIEW_CHARS = 400;
const PRETTY_CHARS_MAX = 200000; // more is not coloured

function dot(subscription) {
    const made = element('span', `dot hue${subscription.hue}`);

    made.title = `through ${subscription.pattern}`;
    return made;
}

// What tells channels apart is their last name: it is the last to be cut.
function channelName(channel) {
    const at = channel.lastIndexOf('/');
    const made = element('span', 'channel',
        element('span', '', channel.slice(0, at)),
        element('span', '', channel.slice(at)));

    made.title = channel;
    return made;
}

// JSON with its names, texts and numbers told apart.
function pretty(text) {
    const made = element('pre');
    const rest = indented(text);

    if (rest.length > PRETTY_CHARS_MAX) {
        made.textContent = rest;
        return made;
    }
    const tokens =
        /("(?:[^"\\]|\\.)*")(\s*:)?|(-?\d[\d.eE+-]*|true|false|null)/g;
    let end = 0;

    for (const match of rest.matchAll(tokens)) {
        const [all, string, colon = '', other] = match;

        made.append(rest.slice(end, match.index));
        made.append(element('span', other ? 'number'
            : colon ? 'name-of' : 'string', string ?? other), colon);
        end = match.index + all.length;
    }
    made.append(rest.slice(end));
    return made;
}

export function copyCursor({item}) {
    if (item.cursor) {
        copy(item.cursor, 'Cursor');
    } else {
        toast('This server does not support cursors');
    }
}

export function replayAfter({item}) {
    if (item.cursor) {
        item.subscriptions.at(-1).restart({after: item.cursor});
    } else {
        toast('This server does not support replay');
    }
}

function editAgain({channel, text}) {
    view('publish');
    $('publish-channel').value = channel;
    // The form takes an array for a list of events.
    $('publish-events').value = /^\s*\[/.test(text) ? `[${text}]` : text;
    $('publish-events').focus();
}

// Only this page's own cluster can look the event up.
function identifierLine({identifier}) {
    const {apiId, isHere} = connection;

    return identifier && element('p', 'identifier', 'Identifier',
        copyable(identifier, 'Identifier'),
        isHere && link('Look up this event', 'explain',
            {identifier, api: apiId === 'default' ? null : apiId}));
}

/** @param {HTMLElement} outcome */
function showErasure(outcome) {
    $('events').append(note('', outcome));
    outcome.scrollIntoView({block: 'nearest'});
}

function detail(row) {
    const {item} = row;
    const acts = element('div', 'acts',
        button('Copy JSON', () => copy(item.text, 'JSON')));

    if (item.cursor) {
        acts.append(button('Copy cursor', () => copyCursor(row)),
            button('Replay after this', () => replayAfter(row)));
    }
    acts.append(button('Publish again', () => editAgain(item)));
    if (connection.isHere) {
        acts.append(eraseButton({api: connection.apiId, channel: item.channel,
            identifier: item.identifier}, showErasure) ?? '');
    }
    const through = item.subscriptions.map(({pattern}) => pattern).join(', ');
    const when = item.time ? `Published ${precise(item.time)}, r` : 'R';

    return element('div', 'detail', pretty(item.text), acts,
        identifierLine(item),
        element('p', '', `${when}eceived at ${precise(item.arrived)} via ` +
            through));
}

export function unfold(row) {
    const open = row.classList.toggle('whole');

    if (open) {
        row.append(detail(row));
        row.scrollIntoView({block: 'nearest'});
    } else {
        row.querySelector('.detail').remove();
    }
    row.setAttribute('aria-expanded', String(open));
}

// `item`: channel, text, cursor, time, identifier as weir.js gives them, when it
// arrived, and the subscriptions that had it.
export function eventRow(item) {
    const preview = item.text.length > PREVIEW_CHARS
        ? `${item.text.slice(0, PREVIEW_CHARS)}…` : item.text;
    const when = item.time ?? item.arrived;
    const row = element('li', 'event',
        element('span', 'dots', ...item.subscriptions.map(dot)),
        clock(when, `${item.time ? 'Published' : 'Arrived'} ${precise(when)}`),
        channelName(item.channel), element('span', 'text', preview));

    row.item = item;
    row.tabIndex = -1;
    row.setAttribute('aria-expanded', 'false');
    row.addEventListener('click', (event) => {
        if (row.item && !event.target.closest('.detail') &&
            String(getSelection()) === '') {
            unfold(row);
        }
    });
    return row;
}

/** @param {HTMLElement} row An event's row, which becomes a note. */
export function markErased(row) {
    row.replaceChildren(row.querySelector('time'),
        element('span', '', 'Event erased'),
        element('code', '', row.item.channel));
    row.item = undefined;
    row.className = 'note';
    row.removeAttribute('tabindex');
    row.removeAttribute('aria-expanded');
}

// One more subscription had the same event.
export function addSubscription(row, subscription) {
    const {subscriptions} = row.item;

    if (!subscriptions.includes(subscription)) {
        subscriptions.push(subscription);
        row.querySelector('.dots').append(dot(subscription));
    }
}

// A row that says something between the events.
export function note(kind, ...children) {
    return element('li', `note ${kind}`, clock(), ...children);
}
