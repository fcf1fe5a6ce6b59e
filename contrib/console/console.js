// SPDX-License-Identifier: Apache-2.0
// The console's shell: it shows the page that the address names, or the login.

import {address, here, link} from './kit/address.js';
import {byId, el, nodes} from './kit/dom.js';
import {empty} from './kit/parts.js';
import {errorText, request, session} from './kit/request.js';
import {editor} from './editor/editor.js';
import {pages as inspecting} from './inspect/pages.js';
import {loginForm, resume, takeLinkKey} from './login.js';
import {allNamespaces, apis} from './overview/apis.js';
import {cluster} from './overview/cluster.js';
import {sources} from './overview/sources.js';

/** @import {Page, View} from './kit/kit.js' */

/** @type {Page[]} */
const PAGES = [cluster, ...inspecting, sources, allNamespaces, apis, editor];

/** @type {Page} */
const NOT_FOUND = {
    path: '',
    title: 'Page not found',
    show: ({root}) => root.append(el('div', 'table', empty(
        'The console has no page at this address', null,
        link(`Go to ${PAGES[0].title}`, PAGES[0].path)))),
};

const SCROLLS_MAX = 100;

/** @type {Map<number, number>} Scroll positions, by entry of the history. */
const scrolls = new Map();
let entry = 0;
let visit = new AbortController();
/** @type {string | null} The heading of the last visit. */
let lastTitle = null;

/**
 * The browser cannot restore a position for Back, because the content comes
 * later. So each entry of the history gets a number.
 */
function rememberScroll() {
    scrolls.set(entry, byId('page').scrollTop);
    if (scrolls.size > SCROLLS_MAX) {
        scrolls.delete([...scrolls.keys()][0]);
    }
    if (history.state === null) {
        history.replaceState(Math.random(), '');
    }
    entry = history.state;
}

/** @param {boolean} open */
function showMenu(open) {
    byId('menu-button').setAttribute('aria-expanded', String(open));
}

/** @param {Page | null} page Null for the login. */
function drawShell(page) {
    const {development, role} = session;

    byId('login').hidden = page !== null;
    byId('editor').hidden = page !== editor;
    byId('page').hidden = page === null || page === editor;
    byId('menu').hidden = byId('menu-button').hidden = !development && !role;
    byId('account').hidden = development;
    byId('role').textContent = role === 'admin' ? 'Admin' : 'Monitor';
    for (const one of byId('pages').querySelectorAll('a')) {
        one.ariaCurrent = page && one.hash === address(page.path) ? 'page'
            : null;
    }
    for (const id of ['login', 'page-body', 'page-actions', 'page-about']) {
        byId(id).replaceChildren();
    }
    showMenu(false);
}

/**
 * @param {Page} page
 * @param {URLSearchParams} params
 * @returns {View}
 */
function newView(page, params) {
    const {signal} = visit;

    return {
        root: byId('page-body'),
        actions: byId('page-actions'),
        path: page.path,
        params,
        signal,
        setTitle(text, parent = false) {
            if (!signal.aborted) {
                byId('page-title').textContent = text;
                byId('page-parent').replaceChildren(
                    ...parent ? [link(page.title, page.path)] : []);
                document.title = `${text} · weir console`;
            }
        },
        describe(...content) {
            if (!signal.aborted) {
                byId('page-about').replaceChildren(...nodes(content));
            }
        },
        loaded() {
            byId('page').scrollTop ||= scrolls.get(entry) ?? 0;
        },
    };
}

/**
 * A new page starts at its heading. After a change of filters, the focus stays
 * in the same field.
 * @param {string} focusedId
 */
function placeFocus(focusedId) {
    const same = document.title === lastTitle;
    const kept = same && document.getElementById(focusedId);

    if (kept) {
        kept.focus();
        if (kept instanceof HTMLInputElement) {
            kept.selectionStart = kept.value.length;
        }
    } else if (!byId('page').hidden) {
        byId('page-title').focus();
    } else if (!byId('editor').contains(document.activeElement)) {
        byId('editor').focus();
    }
    byId('page').scrollTop = 0;
    lastTitle = document.title;
}

async function show() {
    visit.abort();
    visit = new AbortController();
    const {signal} = visit;

    takeLinkKey();
    rememberScroll();
    const {path, params} = here();
    const home = session.development ? editor : PAGES[0];
    const page = path === '' ? home
        : PAGES.find((one) => one.path === path) ?? NOT_FOUND;
    const allowed = (session.development && page === editor) || await resume();
    const focusedId = document.activeElement?.id ?? '';

    if (signal.aborted) {
        return;
    }
    drawShell(allowed ? page : null);
    if (allowed) {
        const view = newView(page, params);

        view.setTitle(page.title);
        page.show(view);
        placeFocus(focusedId);
    } else {
        document.title = lastTitle = 'Sign in · weir console';
        byId('login').append(loginForm(show));
        byId('login-key').focus();
    }
}

async function start() {
    try {
        session.development =
            (await request('', '/console/node.json')).development;
    } catch (error) {
        byId('login').hidden = false;
        byId('login').append(empty('The console could not start',
            `${errorText(error)} Reload the page to try again.`));
        return;
    }
    byId('pages').append(...PAGES.map(({title, path}) => link(title, path)));
    addEventListener('hashchange', show);
    await show();
}

byId('menu-button').addEventListener('click', () =>
    showMenu(byId('menu-button').ariaExpanded !== 'true'));
byId('pages').addEventListener('click', () => showMenu(false));
byId('top').addEventListener('keydown', ({key}) => {
    if (key === 'Escape' && byId('menu-button').ariaExpanded === 'true') {
        showMenu(false);
        byId('menu-button').focus();
    }
});
start();
