// SPDX-License-Identifier: Apache-2.0
// The keyboard: single keys for the whole page, which can be switched off, and
// those of a row.

import {$, view} from './page.js';
import {clear, move, pause} from './event_list.js';
import {copyCursor, replayAfter, unfold} from './event_row.js';

const NAME = 'weir-keys';

// To a field, whichever part a narrow screen shows.
function go(name, id) {
    view(name);
    $(id).focus();
    $(id).select?.();
}

const keys = {
    'p': () => go('publish', 'publish-events'),
    's': () => go('subscribe', 'subscribe-channel'),
    '/': () => go('events', 'filter'),
    ' ': () => pause(),
    'c': () => clear(),
    'e': () => move(Infinity),
    '?': () => $('help').showModal(),
};
const rowKeys = {
    'ArrowDown': () => move(1),
    'ArrowUp': () => move(-1),
    'Enter': unfold,
    'y': copyCursor,
    'r': replayAfter,
};

document.addEventListener('keydown', (event) => {
    const {target, key} = event;
    const typing = target.matches('input:not([type="radio"]), textarea, select');

    if ($('editor').hidden || document.querySelector('dialog[open]') ||
        event.ctrlKey || event.metaKey || event.altKey) {
        return;
    }
    if (typing && key === 'Escape') {
        target.blur();
        return;
    }
    // Space and Enter are a button's own, and Space a choice's.
    if (typing || (target.matches('button, input') &&
        (key === ' ' || key === 'Enter'))) {
        return;
    }
    const inRow = target.matches('.event') && rowKeys[key];
    const act = inRow && (key.length > 1 || $('single-keys').checked)
        ? inRow : $('single-keys').checked && keys[key];

    if (act) {
        event.preventDefault();
        act(target);
    }
});

$('single-keys').checked = localStorage.getItem(NAME) !== 'off';
$('single-keys').addEventListener('change', () => {
    localStorage.setItem(NAME, $('single-keys').checked ? 'on' : 'off');
});
$('help-button').addEventListener('click', () => $('help').showModal());
