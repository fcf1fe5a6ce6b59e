// SPDX-License-Identifier: Apache-2.0
// Debian's firefox-esr without a display, driven by WebDriver BiDi.
'use strict';

const fs = require('fs');
const path = require('path');
const {once} = require('events');
const {createRequire} = require('module');
const {Home} = require('./browser_home');
const {Page} = require('./browser_page');
const {HANG_MS, until} = require('./tap');

const client = createRequire(path.join(process.env.clients, 'x.js'));

// Firefox asks none of its services, and resolves no name.
const PREFERENCES = {
    'app.normandy.enabled': false,
    'app.update.disabledForTesting': true,
    'browser.newtabpage.enabled': false,
    'browser.newtab.preload': false,
    'browser.region.network.url': '',
    'browser.safebrowsing.downloads.enabled': false,
    'browser.safebrowsing.malware.enabled': false,
    'browser.safebrowsing.phishing.enabled': false,
    'browser.safebrowsing.update.enabled': false,
    'browser.search.update': false,
    'browser.startup.page': 0,
    'datareporting.healthreport.uploadEnabled': false,
    'datareporting.policy.dataSubmissionEnabled': false,
    'datareporting.usage.uploadEnabled': false,
    'dom.push.connection.enabled': false,
    'extensions.getAddons.cache.enabled': false,
    'extensions.systemAddon.update.enabled': false,
    'extensions.update.enabled': false,
    'media.gmp-manager.updateEnabled': false,
    'network.captive-portal-service.enabled': false,
    'network.connectivity-service.enabled': false,
    'network.dns.disabled': true,
    'network.proxy.allow_bypass': false,
    'network.proxy.failover_direct': false,
    'network.proxy.http': '127.0.0.1',
    'network.proxy.ssl': '127.0.0.1',
    'network.proxy.type': 1,
    'network.trr.mode': 5,
    'services.settings.server': 'data:,#remote-settings-dummy/v1',
    'toolkit.telemetry.enabled': false,
    // Each further process costs CPU time.
    'dom.ipc.processPrelaunch.enabled': false,
};

// Returns a function that sends a command and resolves to its result.
async function connect(url) {
    const socket = new (client('ws'))(url);
    const waiting = new Map();
    let count = 0;

    socket.on('message', (text) => {
        const message = JSON.parse(text);

        waiting.get(message.id)?.(message);
        waiting.delete(message.id);
    });
    await once(socket, 'open');
    return async (method, params) => {
        const {result, error, message} = await new Promise((resolve) => {
            waiting.set(++count, resolve);
            socket.send(JSON.stringify({id: count, method, params}));
        });

        if (error) {
            throw new Error(`${method}: ${error}: ${message}`);
        }
        return result;
    };
}

// A window rather than a tab, so that every page is visible.
async function newPage(send) {
    const {context} = await send('browsingContext.create', {type: 'window'});

    return new Page({
        navigate: (url) =>
            send('browsingContext.navigate', {context, url, wait: 'complete'}),
        reload: () =>
            send('browsingContext.reload', {context, wait: 'complete'}),
        perform: (actions) => send('input.performActions', {context, actions}),
        close: () => send('browsingContext.close', {context}),
        async evaluate(expression) {
            const {result, exceptionDetails} = await send('script.evaluate',
                {expression, target: {context}, awaitPromise: true});

            if (exceptionDetails) {
                throw new Error(exceptionDetails.text);
            }
            return result.value;
        },
    });
}

async function launch() {
    const home = new Home();
    const proxy = await home.proxyPort();

    fs.writeFileSync(path.join(home.path, 'user.js'), Object.entries({
        ...PREFERENCES,
        'network.proxy.http_port': proxy,
        'network.proxy.ssl_port': proxy,
    }).map((pair) => `user_pref(${JSON.stringify(pair).slice(1, -1)});\n`)
        .join(''));
    // Only with this variable does Firefox accept services.settings.server.
    home.start('/usr/bin/firefox-esr', ['--headless', '--no-remote',
        '--profile', home.path, '--remote-debugging-port', '0'],
    {MOZ_REMOTE_SETTINGS_DEVTOOLS: '1', MOZ_CRASHREPORTER_DISABLE: '1'});
    const [, url] = await until(
        () => home.output.match(/BiDi listening on (\S+)\n/), 'Firefox',
        HANG_MS);
    const send = await connect(`${url}/session`);

    await send('session.new', {capabilities: {}});
    return {newPage: () => newPage(send), close: home.close};
}

module.exports = {launch};
