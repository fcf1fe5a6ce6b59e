// SPDX-License-Identifier: Apache-2.0
// Debian's WebKitGTK on a virtual display, driven by WebDriver. A session has
// one current window, so each page gets a browser of its own.
'use strict';

const http = require('http');
const {once} = require('events');
const {json} = require('stream/consumers');
const {Home} = require('./browser_home');
const {Page} = require('./browser_page');
const {freePort} = require('./ports');
const {HANG_MS, until} = require('./tap');

async function send(url, body) {
    const request = http.request(url, {method: body ? 'POST' : 'GET'});
    const [response] =
        await once(request.end(JSON.stringify(body)), 'response');
    const {value} = await json(response);

    if (response.statusCode !== 200) {
        throw new Error(`${url}: ${value.error}: ${value.message}`);
    }
    return value;
}

// The display has only an abstract socket, so it leaves no file in /tmp.
async function startDisplay(home) {
    const server = home.start('/usr/bin/Xvfb', ['-displayfd', '1', '-nolisten',
        'unix', '-extension', 'GLX', '-screen', '0', '1280x720x24']);

    return `:${parseInt((await once(server.stdout, 'data'))[0], 10)}`;
}

async function newPage(home) {
    const port = await freePort();
    const driver = `http://127.0.0.1:${port}`;
    const proxy = `127.0.0.1:${await home.proxyPort()}`;

    home.start('/usr/bin/WebKitWebDriver', [`--port=${port}`], {
        DISPLAY: await startDisplay(home),
        WEBKIT_DISABLE_COMPOSITING_MODE: '1',
        WEBKIT_DISABLE_DMABUF_RENDERER: '1',
    });
    await until(() => send(`${driver}/status`).catch(() => null),
        'WebKitWebDriver', HANG_MS);
    const {sessionId} = await send(`${driver}/session`, {capabilities: {
        alwaysMatch: {
            timeouts: {script: HANG_MS, pageLoad: HANG_MS},
            // WebKit 2.50 reads beyond the list of the capability noProxy, and
            // sometimes crashes.
            'webkitgtk:browserOptions': {args: ['--automation',
                `--proxy=http://${proxy}`, '--ignore-host=127.0.0.0/8',
                '--ignore-host=localhost']},
        },
    }});
    const session = `${driver}/session/${sessionId}`;

    return new Page({
        navigate: (url) => send(`${session}/url`, {url}),
        reload: () => send(`${session}/refresh`, {}),
        perform: (actions) => send(`${session}/actions`, {actions}),
        close: home.close,
        evaluate: (expression) => send(`${session}/execute/async`,
            {script: `(${expression}).then(arguments[0])`, args: []}),
    });
}

async function launch() {
    const homes = [];

    return {
        newPage() {
            homes.push(new Home());
            return newPage(homes.at(-1));
        },
        close: () => homes.forEach((home) => home.close()),
    };
}

module.exports = {launch};
