// SPDX-License-Identifier: Apache-2.0
// The connection to a server: its form, and what the head of the page says of it.

import {$, changed, tellProblem, view, whenChanged} from './page.js';
import {useChannelsOf} from './channels.js';
import {explain} from './refusals.js';
import {NODE_URL, PREFIX, session} from '../kit/request.js';
import {Weir} from '../weir.js';

const URL_NAME = `${PREFIX}weir-url`;
const STATES = {
    closed: 'Not connected',
    connecting: 'Connecting',
    open: 'Connected',
    waiting: 'Reconnecting',
};

export const connection = {
    client: null, // of weir.js; null before "Connect" and after "Disconnect"
    state: 'closed',
    opened: false, // this client has been connected once
    tlsUrl: null, // another way to the server, for those who need TLS
    attempt: 0,
    error: null, // why it waits
    retryAt: 0,
    publicUrl: null, // in production, the API's address for applications
    onOpened: () => {},
    onOtherApi: () => {}, // what the editor shows belongs to the last one

    get url() {
        return $('url').value.trim().replace(/\/+$/, '');
    },

    get apiId() {
        return /\/apis\/([^/]+)/.exec(this.url.replace(NODE_URL, ''))?.[1] ??
            'default';
    },

    // Whether the server is the node that served this page.
    get isHere() {
        return `${this.url}/`.startsWith(`${NODE_URL}/`);
    },

    get host() {
        try {
            return new URL(this.url).host;
        } catch {
            return this.url;
        }
    },
};

let target = null; // the host name and API that the editor's content is from

function keyName() {
    return `${PREFIX}weir-key-${connection.apiId}`;
}

// Another port of the same host is taken for another node of the same cluster.
function noteTarget() {
    const now = `${connection.host.replace(/:\d+$/, '')} ${connection.apiId}`;

    if (target !== null && target !== now) {
        tellProblem($('connect-problem'), '');
        connection.tlsUrl = null;
        connection.onOtherApi();
    }
    target = now;
    useChannelsOf(connection.apiId);
}

function drawKeyHint() {
    $('key').placeholder = session.development && connection.apiId === 'default'
        ? 'DIR/dev/api-key' : 'API key or token';
}

// aws-amplify speaks TLS only: the server knows its address for that.
async function findTls(client, url, key) {
    let found = null;

    try {
        const answer = await fetch(`${url}/cluster/urls`,
            {headers: {'x-api-key': key}});
        const {urls = []} = await answer.json();

        found = [url, ...urls].find((one) => one.startsWith('https:')) ?? null;
    } catch {
        // Then a program has a place to fill in.
    }
    if (connection.client === client) {
        connection.tlsUrl = found;
    }
}

function take(client, state, {error = null, retryMs = 0, attempt}) {
    if (connection.client !== client) {
        return;
    }
    connection.state = state;
    if (state === 'open') {
        if (!connection.opened && session.development) {
            if (connection.apiId === 'default') {
                findTls(client, connection.url, $('key').value.trim());
            }
            connection.onOpened();
        }
        connection.opened = true;
        connection.attempt = 0;
    } else if (state === 'closed' ||
        error?.errorType === 'UnauthorizedException') {
        // With a key that has ended, trying again is of no use.
        disconnect();
        tellProblem($('connect-problem'), explain(error));
    } else if (state === 'waiting') {
        Object.assign(connection,
            {error, attempt, retryAt: Date.now() + retryMs});
    }
    changed();
}

export function disconnect() {
    const {client} = connection;

    connection.client = null;
    connection.opened = false;
    connection.state = 'closed';
    client?.close();
    changed();
}

// With what the form says.
export function connect() {
    const apiKey = $('key').value.trim();

    disconnect();
    noteTarget();
    sessionStorage.setItem(keyName(), apiKey);
    sessionStorage.setItem(URL_NAME, connection.url);
    tellProblem($('connect-problem'), '');
    try {
        const client = new Weir({url: connection.url, apiKey,
            followCells: false, // the page's policy may forbid other origins
            onState: (state, detail) => take(client, state, detail)});

        connection.client = client;
        client.connect().catch(() => {}); // the state says why
    } catch (error) {
        connection.client = null;
        tellProblem($('connect-problem'), explain(error));
    }
}

// To an API of the catalog. A key is never carried over to another API.
export function aim({id, path, dns, tls}) {
    if (id !== connection.apiId) {
        disconnect();
        $('url').value = NODE_URL + path;
        $('key').value = sessionStorage.getItem(keyName()) ?? '';
        sessionStorage.setItem(URL_NAME, connection.url);
        noteTarget();
        drawKeyHint();
    }
    if (!session.development) {
        connection.publicUrl = `${tls ? 'https' : 'http'}://${dns}`;
    }
    if (tls) {
        connection.tlsUrl = `https://${dns}`;
    }
}

// Before the first connection there is one thing to do, and one button that says
// so.
function draw() {
    const {state, opened, client} = connection;

    document.body.classList.toggle('connected', opened);
    $('state').dataset.state = state;
    $('state').textContent = opened || state === 'closed' ? STATES[state]
        : STATES.connecting;
    // Without the picker, only the path names the API.
    $('host').textContent = $('picker').hidden
        ? connection.url.replace(/^\w+:\/\//, '') : connection.host;
    $('connect-button').textContent = client ? 'Cancel' : 'Connect';
    $('connect-button').classList.toggle('main', !client);
    for (const id of ['publish-button', 'subscribe-button']) {
        $(id).disabled = !opened;
    }
}

whenChanged(draw);

// Fills in the form. True: a development node's link gave a key to connect with.
export function begin() {
    const given = session.development ? session.linkKey : '';

    session.linkKey = '';
    $('url').value = (!given && sessionStorage.getItem(URL_NAME)) ||
        NODE_URL;
    $('key').value = given || (sessionStorage.getItem(keyName()) ?? '');
    // In production, the page may connect only to its own origin.
    $('url').hidden = $('url-label').hidden = !session.development;
    noteTarget();
    drawKeyHint();
    view('events');
    if (!given) {
        $('key').focus();
    }
    return Boolean(given);
}
