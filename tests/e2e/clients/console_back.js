// SPDX-License-Identifier: Apache-2.0
// The cases of console_back.test.
'use strict';

const assert = require('assert/strict');
const browsers = require('./browser');
const {freePort} = require('./ports');
const tap = require('./tap');
const {Weir: Node, stopAll} = require('./weir');

process.env.WITH_BACK_CACHE = 'yes';

// Playwright cannot see a page that comes from the cache, but the protocol can.
async function newTab(browser) {
    const page = await browser.newPage();
    const protocol = await page.context().newCDPSession(page);
    const evaluate = async (expression) =>
        (await protocol.send('Runtime.evaluate', {expression})).result.value;
    const until = (expression) => tap.until(
        () => evaluate(expression).catch(() => false), expression);

    return {evaluate, until,
        shows: (text) => until(`document.body?.innerText.includes('${text}')`),
        async go(script) {
            await evaluate(`window.left = true; setTimeout(() => ${script})`);
            await until('!window.left && document.readyState === "complete"');
        }};
}

// Signs in, fills the editor's field for a key, visits `other`, and opens the
// console again. After another site, it runs in another process of Chromium.
async function visitTwice(browser, {url, key}, other) {
    const tab = await newTab(browser);

    await tab.go(`location.assign('${url}/console#/apis')`);
    await tab.shows('Admin or monitor key');
    await tab.evaluate(`document.getElementById('login-key').value = '${key}';
        document.getElementById('login-key').form.requestSubmit()`);
    await tab.shows('Sign out');
    await tab.evaluate(`document.getElementById('key').value = '${key}';
        window.first = true;
        addEventListener('pageshow', () => window.left = false)`);
    await tab.go(`location.assign('${other}')`);
    await tab.go(`location.assign('${url}/console#/sinks')`);
    await tab.shows('Sign out');
    return tab;
}

async function keepsThePage(tab) {
    await tab.go('history.go(-2)');
    await tab.shows('Sign out');
    assert.equal(await tab.evaluate('window.first'), true);
}

async function showsTheLogin(tab) {
    await tab.go('document.getElementById("sign-out").click()');
    await tab.shows('Admin or monitor key');
    await tab.go('history.go(-2)');
    await tab.shows('Admin or monitor key');
    assert.equal(await tab.evaluate('window.first'), undefined);
    assert.doesNotMatch(await tab.evaluate(`JSON.stringify([location.href,
        {...sessionStorage}, {...localStorage},
        [...document.querySelectorAll('input')].map((it) => it.value)])`),
    /weir1_/);
}

async function main() {
    const address = `127.0.0.1:${await freePort()}`;
    const node = await new Node(`admin { listen = ${address} }`).start();
    const admin = {url: `http://${address}`, key: node.issue('--admin')};
    const {port} = new URL(node.url);
    const browser = await browsers.launch('chromium');

    for (const [place, other] of [['the same origin', `${admin.url}/readyz`],
        ['another site', `http://localhost:${port}/readyz`]]) {
        const run = (sentence, body) => tap.run(`${sentence}, past ${place}`,
            async () => body(await visitTwice(browser, admin, other)));

        await run('Back restores a signed-in page', keepsThePage);
        await run('after a sign-out, Back shows the login', showsTheLogin);
    }
    await browser.close();
    await tap.run('the node ends cleanly', stopAll);
}

if (browsers.absent) {
    tap.skip(browsers.absent);
}
main().catch((error) => tap.report('the node starts', error.stack))
    .then(tap.end);
