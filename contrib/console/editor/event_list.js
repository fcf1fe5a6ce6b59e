// SPDX-License-Identifier: Apache-2.0
// The list of events and of what is said between them: bounded, paused, filtered,
// cleared. An event that a replay brings once more is shown where it came last,
// and its older row is folded away.

import {$, button, changed, element} from './page.js';
import {addSubscription, eventRow, markErased, note} from './event_row.js';

const ROWS_MAX = 1000; // older ones go
const HELD_MAX = 1000; // while paused
const CHARS_MAX = 32 << 20; // of the events' texts, in either
const FRAME_MS = 16;
const NEAR_END_PX = 40;
const IDENTIFIER_CHARS_MIN = 8; // fewer would match identifiers by chance

const rows = $('events');
const box = $('scroll');
const byIdentifier = new Map(); // the newest row of each event
let waiting = []; // rows for the next frame
let frame = false;
let held = []; // rows that came while paused
let heldChars = 0;
let heldLost = 0;
let cleared = []; // rows that Undo brings back
let chars = 0; // of the rows that are shown

export const list = {
    paused: false,
    received: 0,
    gone: 0, // events that were dropped for newer ones
    lastAt: null, // when the last event came
};

function size(row) {
    return row.item?.text.length ?? 0;
}

function forget(row) {
    if (row.item && byIdentifier.get(row.item.identifier) === row) {
        byIdentifier.delete(row.item.identifier);
    }
}

function atEnd() {
    return box.scrollHeight - box.scrollTop - box.clientHeight < NEAR_END_PX;
}

export function toNewest() {
    box.scrollTop = box.scrollHeight;
}

// Filtering

function wanted() {
    return $('filter').value.trim().toLowerCase();
}

function tellHidden(row, text = wanted()) {
    const matches = text === '' || (row.item
        ? row.item.channel.toLowerCase().includes(text) ||
            row.item.text.toLowerCase().includes(text) ||
            (text.length >= IDENTIFIER_CHARS_MIN &&
                row.item.identifier?.includes(text))
        : !row.matches('.fold, .live, .replay'));

    row.hidden = !matches || (row.fold !== undefined && !row.fold.isOpen);
}

export function filter() {
    const text = wanted();
    const follow = atEnd();

    for (const row of rows.children) {
        tellHidden(row, text);
    }
    if (follow) {
        toNewest();
    }
    $('latest').hidden = atEnd();
    changed();
}

// Those that are shown, and how many there are to choose from.
export function matching() {
    const events = [...rows.querySelectorAll('.event')]
        .filter((row) => row.fold === undefined);

    return {matches: events.filter((row) => !row.hidden).length,
        all: events.length};
}

// Folding

function makeFold(row) {
    const fold = element('li', 'note fold');
    const toggle = button('Show', () => {
        fold.isOpen = !fold.isOpen;
        toggle.textContent = fold.isOpen ? 'Hide' : 'Show';
        filter();
    });

    fold.count = 0;
    fold.isOpen = false;
    fold.words = element('span');
    fold.append(fold.words, toggle);
    row.before(fold);
    return fold;
}

function foldAway(row) {
    const before = row.previousElementSibling;

    row.fold = before?.fold ??
        (before?.classList.contains('fold') ? before : makeFold(row));
    row.fold.count++;
    row.fold.words.textContent = row.fold.count === 1
        ? '1 event replayed again, below'
        : `${row.fold.count} events replayed again, below`;
    tellHidden(row);
}

// Of all rows, Tab stops at one; the arrow keys go on from there.
function keepOneReachable() {
    if (!rows.querySelector('.event[tabindex="0"]')) {
        rows.querySelector('.event:not([hidden])')
            ?.setAttribute('tabindex', '0');
    }
}

function trim() {
    while (rows.childElementCount > ROWS_MAX || chars > CHARS_MAX) {
        const row = rows.firstElementChild;

        chars -= size(row);
        list.gone += row.item ? 1 : 0;
        forget(row);
        row.remove();
    }
}

function draw() {
    const follow = atEnd();
    const text = wanted();
    const now = waiting;

    frame = false;
    waiting = [];
    for (const row of now) {
        tellHidden(row, text);
        chars += size(row);
    }
    rows.append(...now);
    for (const row of now) {
        if (row.older?.isConnected) {
            foldAway(row.older);
        }
        row.older = null;
    }
    trim();
    if (follow) {
        toNewest();
    }
    $('latest').hidden = atEnd();
    keepOneReachable();
    changed();
}

function hold(row) {
    held.push(row);
    heldChars += size(row);
    while (held.length > HELD_MAX || heldChars > CHARS_MAX) {
        const lost = held.shift();

        heldChars -= size(lost);
        heldLost++;
        forget(lost);
    }
    changed();
}

export function add(row) {
    if (list.paused) {
        hold(row);
        return;
    }
    waiting.push(row);
    if (waiting.length > ROWS_MAX) {
        const lost = waiting.shift();

        list.gone += lost.item ? 1 : 0;
        forget(lost);
    }
    if (!frame) {
        frame = true;
        setTimeout(draw, FRAME_MS);
    }
}

// Takes back a note, wherever it is.
export function remove(row) {
    waiting = waiting.filter((other) => other !== row);
    held = held.filter((other) => other !== row);
    row.remove();
}

// `since`: when the subscription began that had it. Who had the event after that,
// had the same delivery; what is older than that is here again.
export function addEvent(item, subscription, since) {
    const shown = item.identifier && byIdentifier.get(item.identifier);

    // After an engine's failover, another event can have the same identifier.
    if (shown && shown.item.arrived >= since &&
        Number(shown.item.time) === Number(item.time)) {
        addSubscription(shown, subscription);
        return;
    }
    const row = eventRow({...item, subscriptions: [subscription]});

    row.older = shown || null;
    if (item.identifier) {
        byIdentifier.set(item.identifier, row);
    }
    list.received++;
    list.lastAt = item.arrived;
    add(row);
}

export function heldCount() {
    return held.length + heldLost;
}

export function pause() {
    list.paused = !list.paused;
    if (!list.paused) {
        if (heldLost > 0) {
            add(note('gap', `${heldLost} events received while paused are ` +
                'not shown'));
        }
        heldLost = heldChars = 0;
        for (const row of held.splice(0)) {
            add(row);
        }
    }
    changed();
}

// Until the next time, it can be undone.
export function clear() {
    cleared = [...rows.children].filter((row) => !row.undo);
    const {received, gone} = list;
    const count = cleared.filter((row) => row.item).length;

    rows.replaceChildren();
    byIdentifier.clear();
    chars = list.received = list.gone = 0;
    $('latest').hidden = true;
    changed();
    if (count === 0) {
        return;
    }
    const row = note('', element('span', '',
        count === 1 ? '1 event cleared' : `${count} events cleared`),
    button('Undo', () => {
        row.replaceWith(...cleared);
        for (const back of cleared) {
            chars += size(back);
            if (back.item && !byIdentifier.has(back.item.identifier)) {
                byIdentifier.set(back.item.identifier, back);
            }
        }
        cleared = [];
        list.received += received;
        list.gone += gone;
        filter();
    }));

    row.undo = true;
    rows.append(row);
}

/**
 * Removes the text of erased events from every row, shown or not. Each row
 * becomes a note in its place.
 * @param {{channel: string, identifier?: string}} erased
 * @returns {string[]} The texts that it removed.
 */
export function erase({channel, identifier}) {
    const texts = [];

    for (const row of [...rows.children, ...waiting, ...held, ...cleared]) {
        const {item} = row;

        if (item && (identifier ? item.identifier === identifier.toLowerCase()
            : item.channel === channel)) {
            texts.push(item.text);
            chars -= row.isConnected ? size(row) : 0;
            heldChars -= held.includes(row) ? size(row) : 0;
            forget(row);
            markErased(row);
        }
    }
    keepOneReachable();
    filter();
    return texts;
}

// Unlike clear(), also what is not shown yet, and for good.
export function discard() {
    waiting = [];
    held = [];
    heldChars = heldLost = 0;
    list.paused = false;
    list.lastAt = null;
    rows.replaceChildren();
    clear();
}

// To the event `step` further on, or with Infinity the newest.
export function move(step) {
    const shown = [...rows.querySelectorAll('.event:not([hidden])')];
    const at = shown.indexOf(document.activeElement.closest('.event'));
    const next = step === Infinity ? shown.at(-1)
        : shown[Math.max(0, Math.min(shown.length - 1, at + step))];

    if (next) {
        rows.querySelector('.event[tabindex="0"]')
            ?.setAttribute('tabindex', '-1');
        next.setAttribute('tabindex', '0');
        next.focus();
    }
}

box.addEventListener('scroll', () => {
    $('latest').hidden = atEnd();
});
