// SPDX-License-Identifier: Apache-2.0
// Signing in and out. The key is kept in sessionStorage, which belongs to one tab
// and one origin, and it is never left in the address.

import {byId, el, withAttributes} from './kit/dom.js';
import {nodeTime} from './kit/format.js';
import {code} from './kit/parts.js';
import {PREFIX, RequestError, errorText, request, session}
    from './kit/request.js';

// One origin may serve several clusters, and none may get another's key.
const KEY = `${PREFIX}weir-session`;
const REASON = `${PREFIX}weir-signed-out`;
// Each sign-out changes this value in localStorage. Clearing sessionStorage is
// not enough: after Back, Chromium can give a page an outdated copy of it.
const SIGN_OUT = 'weir-sign-out';
const CLOCK_ERROR_MS = 5000;

let problemText = sessionStorage.getItem(REASON) ?? '';
let keyExpiresMs = Infinity;
let knownSignOut = sessionStorage.getItem(SIGN_OUT) ?? lastSignOut();

if (knownSignOut !== lastSignOut()) {
    sessionStorage.clear();
}
sessionStorage.removeItem(REASON);
noteSignOut();

function lastSignOut() {
    return localStorage.getItem(SIGN_OUT) ?? '';
}

// The keys that the tab keeps from now on are newer than the last sign-out.
function noteSignOut() {
    knownSignOut = lastSignOut();
    sessionStorage.setItem(SIGN_OUT, knownSignOut);
}

/**
 * @param {unknown} error
 * @returns {string}
 */
function whyRefused(error) {
    if (!(error instanceof RequestError) || error.status !== 401) {
        return errorText(error);
    }
    if (error.lacksPermission) {
        return 'This key is valid, but it is not an admin or monitor key.';
    }
    return 'The node rejected the key. It may be incomplete, expired, ' +
        'revoked, or from another cluster.';
}

/** @param {string} key */
async function signIn(key) {
    // fetch() refuses some other characters in a header.
    if (!/^[!-~]+$/.test(key)) {
        throw new Error('This is not a key. A key is one word that starts ' +
            'with weir1_.');
    }
    const {role, now_ms: nowMs, expires_ms: expiresMs} =
        await request(key, '/session');

    Object.assign(session, {key, role, clockOffsetMs: nowMs - Date.now()});
    keyExpiresMs = expiresMs || Infinity;
    sessionStorage.setItem(KEY, key);
    noteSignOut();
    problemText = '';
}

/**
 * The reload discards every key, event and connection that the page holds.
 * @param {string} reason Shown at the login.
 */
function signOut(reason) {
    sessionStorage.clear();
    sessionStorage.setItem(REASON, reason);
    localStorage.setItem(SIGN_OUT, String(Math.random()));
    location.reload();
}

/**
 * Moves the key of a link (#key=KEY) out of the address. Only a development node
 * accepts it, because the browser's history keeps the link.
 */
export function takeLinkKey() {
    const key = new URLSearchParams(location.hash.slice(1)).get('key');

    if (key !== null) {
        history.replaceState(null, '', location.pathname);
    }
    if (key !== null && session.development) {
        sessionStorage.setItem(KEY, key);
        Object.assign(session, {key: '', role: null, linkKey: key});
    }
}

/**
 * Signs in with the key that this tab has kept, if that is still to be done.
 * @param {string} [offered] A key to try if the tab has none.
 * @returns {Promise<boolean>} Whether there is a session.
 */
export async function resume(offered) {
    const key = sessionStorage.getItem(KEY) ?? offered;

    if (session.role === null && key) {
        try {
            await signIn(key);
        } catch (error) {
            problemText = key === offered ? '' : whyRefused(error);
            if (!(error instanceof RequestError) || error.status === 401) {
                sessionStorage.removeItem(KEY);
            }
        }
    }
    return session.role !== null;
}

/**
 * @param {() => void} done Called once a key is accepted.
 * @returns {HTMLElement}
 */
export function loginForm(done) {
    const field = withAttributes(el('input', 'mono'), {
        id: 'login-key', type: 'password', required: '', autocomplete: 'off',
        placeholder: 'weir1_…'});
    const problem = withAttributes(el('p', 'problem', problemText),
        {role: 'alert'});
    const form = el('form', 'stack',
        el('div', '', el('h2', '', 'Sign in'),
            el('p', 'soft', 'to the cluster at ', code(location.host))),
        el('div', '', withAttributes(el('label', '', 'Admin or monitor key'),
            {for: field.id}), field),
        problem, el('button', 'main', 'Sign in'),
        el('small', '', session.development
            ? ['The development key is in ', code('DIR/dev/api-key'), '.']
            : [code('weir key issue --issuer FILE --monitor'),
                ' creates a read-only key.'],
        ' The browser keeps your key for this tab only.'));

    problem.hidden = problemText === '';
    form.addEventListener('submit', async (event) => {
        event.preventDefault();
        problem.hidden = true;
        try {
            await signIn(field.value.trim());
        } catch (error) {
            problem.textContent = whyRefused(error);
            problem.hidden = false;
            field.select();
            return;
        }
        done();
    });
    return el('section', '', form);
}

// A 401 does not say why. The offset of the node's clock is only an estimate.
session.onRejected = () => signOut(`You were signed out. ${
    nodeTime() + CLOCK_ERROR_MS >= keyExpiresMs ? 'The key has expired.'
        : 'The key was revoked, or its issuer is no longer trusted.'}`);
byId('sign-out').addEventListener('click', () => signOut(''));

// Back can restore a page from before a sign-out, with its keys in memory.
addEventListener('pageshow', () => {
    if (knownSignOut !== lastSignOut()) {
        document.body.replaceChildren();
        location.reload();
    }
});
