// SPDX-License-Identifier: Apache-2.0
// A shared editor. The query can set ?room= and ?user=.
import {defaultKeymap} from '@codemirror/commands';
import {EditorView, keymap} from '@codemirror/view';
import {Weir, channelSegment} from 'weir-client';
import {WeirProvider} from 'weir-client/yjs';
import {yCollab, yUndoManagerKeymap} from 'y-codemirror.next';
import * as Y from 'yjs';

const query = new URLSearchParams(location.search);
const weir = new Weir(await (await fetch('/weir.json')).json());
const doc = new Y.Doc();
const provider = new WeirProvider(weir,
    `/docs/${channelSegment(query.get('room') || 'notes')}`, doc);
const {awareness} = provider;

/** @param {string} id */
const element = (id) =>
    /** @type {HTMLElement} */ (document.getElementById(id));

function showStatus() {
    const {synced, saved, shouldConnect} = provider;

    element('status').textContent = synced ? saved ? 'Saved' : 'Saving'
        : `${shouldConnect ? 'Connecting' : 'Offline'}${
            saved ? '' : ', not saved'}`;
    element('toggle').textContent = shouldConnect ? 'Go offline' : 'Go online';
}

provider.on('status', showStatus);
provider.on('sync', showStatus);
provider.on('saved', showStatus);
provider.on('error', (error) => element('status').textContent = error.message);
element('toggle').onclick = () => {
    provider[provider.shouldConnect ? 'disconnect' : 'connect']();
    showStatus();
};
addEventListener('beforeunload', (event) => {
    if (!provider.saved) {
        event.preventDefault();
    }
});

awareness.on('change', () => {
    element('users').textContent = [...awareness.getStates().values()]
        .map((state) => state.user?.name).sort().join(', ');
});
awareness.setLocalStateField('user', {
    name: query.get('user') || `Guest ${doc.clientID % 100}`,
    color: `hsl(${doc.clientID % 360} 70% 32%)`,
    colorLight: `hsl(${doc.clientID % 360} 70% 32% / 20%)`,
});

new EditorView({
    parent: element('editor'),
    extensions: [
        EditorView.lineWrapping,
        EditorView.contentAttributes.of({'aria-label': 'Shared text'}),
        keymap.of([...yUndoManagerKeymap, ...defaultKeymap]),
        yCollab(doc.getText('text'), awareness),
    ],
}).focus();
