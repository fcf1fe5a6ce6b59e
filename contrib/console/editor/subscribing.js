// SPDX-License-Identifier: Apache-2.0
// The form that subscribes: to what is published from now on, or with a replay.

import {$, tellProblem, view} from './page.js';
import {Subscription} from './subscription.js';
import {fieldTime, fieldValue} from '../kit/times.js';
import {remember} from './channels.js';

const MINUTE_MS = 60000;

const form = $('subscribe');
const fields = {last: 'replay-last', since: 'replay-since',
    after: 'replay-after'}; // the one that belongs to each choice

function replayAsked() {
    if (form.elements.begin.value === 'live') {
        return undefined;
    }
    switch ($('replay').value) {
    case 'last':
        return {last: Number($('replay-last').value)};
    case 'since':
        return {since: fieldTime($('replay-since').value).toISOString()};
    case 'after':
        return {after: $('replay-after').value.trim()};
    default:
        return {all: true};
    }
}

// Also marks the field as invalid. The client checks the filter's conditions.
function filterAsked() {
    const field = $('subscribe-filter');

    field.setCustomValidity('');
    try {
        return field.value.trim() ? JSON.parse(field.value) : undefined;
    } catch (error) {
        field.setCustomValidity(`Not JSON: ${error.message}`);
        return undefined;
    }
}

// What the form holds, or null, and the browser says why.
export function subscribeAsked() {
    return form.reportValidity() ? {
        channel: $('subscribe-channel').value.trim(),
        replay: replayAsked(),
        filter: filterAsked(),
        intervalMs: Number($('subscribe-interval').value) || undefined,
    } : null;
}

function since(ms) {
    const midnight = new Date().setUTCHours(0, 0, 0, 0);

    $('replay-since').value =
        fieldValue(new Date(ms === 0 ? midnight : Date.now() - ms));
}

// Only what counts is shown, and asked for.
function draw() {
    const replays = form.elements.begin.value === 'replay';

    $('replay-box').hidden = !replays;
    for (const [choice, id] of Object.entries(fields)) {
        const counts = replays && $('replay').value === choice;

        $(`${id}-box`).hidden = !counts;
        $(id).disabled = !counts;
    }
}

for (const [id, ms] of [['since-minutes', 5 * MINUTE_MS],
    ['since-hour', 60 * MINUTE_MS], ['since-today', 0]]) {
    $(id).addEventListener('click', () => since(ms));
}
$('subscribe-filter').addEventListener('input', filterAsked);
// The browser cannot point at an invalid field that is folded away.
$('narrow-box').addEventListener('invalid', () => {
    $('narrow-box').open = true;
}, true);
form.addEventListener('change', draw);
form.addEventListener('submit', async (event) => {
    const {channel, replay, ...options} = subscribeAsked();

    event.preventDefault();
    tellProblem($('subscribe-problem'), '');
    if (await new Subscription(channel, replay, options).start()) {
        remember(channel);
        view('events');
    } else {
        view('subscribe'); // where it says why
    }
});
since(5 * MINUTE_MS);
draw();
