// SPDX-License-Identifier: Apache-2.0
// The form that publishes, and the answers below it.

import {$, button, copy, element, tellProblem} from './page.js';
import {clock} from '../kit/times.js';
import {connection} from './connection.js';
import {explain} from './refusals.js';
import {items} from './json_text.js';
import {remember} from './channels.js';

const ANSWERS_MAX = 3;

const form = $('publish');

// What the form holds: {channel, texts}, with the JSON of each event; or null,
// and it says why.
export function publishAsked() {
    const text = $('publish-events').value;

    try {
        JSON.parse(text);
    } catch (error) {
        tellProblem($('publish-problem'), `Not JSON: ${error.message}`);
        return null;
    }
    tellProblem($('publish-problem'), '');
    return {channel: $('publish-channel').value.trim(), texts: items(text)};
}

function answer(transport, channel, {successful, failed}) {
    const all = successful.length + failed.length;
    const ids = element('ul');

    for (const {index, identifier} of successful) {
        const made = button(identifier, () => copy(identifier, 'Identifier'),
            'copy');

        made.title = 'Copy the identifier';
        ids.append(element('li', '', element('span', '', String(index)), made));
    }
    for (const {index, code, message} of failed) {
        ids.append(element('li', 'bad', element('span', '', String(index)),
            `${code}: ${message}`));
    }
    $('answers').prepend(element('div', 'answer',
        element('p', '', element('span', failed.length > 0 ? 'bad' : 'good',
            `${successful.length} of ${all} published`), clock()),
        element('small', '',
            `${channel} over ${transport === 'ws' ? 'WebSocket' : 'HTTP'}`),
        ids));
    while ($('answers').childElementCount > ANSWERS_MAX) {
        $('answers').lastElementChild.remove();
    }
}

async function publish() {
    const transport = form.elements.transport.value;
    const asked = publishAsked();

    if (asked === null) {
        return;
    }
    const {channel, texts} = asked;

    if (connection.client === null) {
        tellProblem($('publish-problem'), 'Connect first.');
        return;
    }
    try {
        answer(transport, channel, await connection.client.publish(channel,
            texts, {transport, raw: true}));
    } catch (error) {
        if (error.errorType !== 'EventsRefused') {
            tellProblem($('publish-problem'),
                explain(error, 'publish to', channel));
            return;
        }
        answer(transport, channel, error);
    }
    remember(channel);
}

form.addEventListener('submit', (event) => {
    event.preventDefault();
    publish();
});
$('publish-events').addEventListener('keydown', (event) => {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) {
        event.preventDefault();
        form.requestSubmit();
    }
});
