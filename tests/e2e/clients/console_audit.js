// SPDX-License-Identifier: Apache-2.0
// What must hold for every page of the production console, in light and dark,
// on a desktop and on a phone.
'use strict';

const assert = require('assert');
const fs = require('fs');
const path = require('path');
const {createRequire} = require('module');
const tap = require('./tap');

const client = createRequire(path.join(process.env.clients, 'x.js'));
const AXE = fs.readFileSync(client.resolve('axe-core/axe.min.js'), 'utf8');
const DESKTOP = {width: 1440, height: 900};
const PHONE = {width: 390, height: 844};

// A page at the admin address of the first node, which is never killed. Its
// `complaints` collect errors, CSP violations and requests to other origins.
async function openPage(browser, world, hash = '') {
    const origin = world.nodes[0].admin;
    const context = await browser.newContext({viewport: DESKTOP,
        reducedMotion: 'reduce',
        permissions: ['clipboard-read', 'clipboard-write']});
    const page = await context.newPage();
    const checkOrigin = (url) => {
        if (!url.replace(/^ws/, 'http').startsWith(`${origin}/`)) {
            page.complaints.push(`a request to ${url}`);
        }
    };

    page.setDefaultTimeout(tap.SETTLE_MS);
    page.complaints = [];
    page.on('pageerror', (error) => page.complaints.push(error.stack));
    page.on('console', (message) => page.complaints.push(message.text()));
    page.on('request', (request) => checkOrigin(request.url()));
    page.on('websocket', (socket) => checkOrigin(socket.url()));
    await page.addInitScript(() => document.addEventListener(
        'securitypolicyviolation', (event) => console.error(
            `CSP: ${event.violatedDirective} blocked ${event.blockedURI}`)));
    await page.goto(`${origin}/console${hash}`);
    return page;
}

// Runs in the page. Only colors change with the scheme, so the dark one needs
// only the rules about color.
async function seriousViolations(colorsOnly) {
    const {violations} = await window.axe.run(document, {
        resultTypes: ['violations'],
        preload: false,
        ...colorsOnly && {runOnly: ['color-contrast', 'link-in-text-block']},
    });

    return violations
        .filter(({impact}) => ['serious', 'critical'].includes(impact))
        .map(({id, nodes}) => `${id}: ${nodes[0].html.slice(0, 120)}: ` +
            nodes[0].failureSummary.replace(/\s+/g, ' '));
}

// Runs in the page. Finds what scrolls sideways or is cut off at the right.
function overflows() {
    const width = document.documentElement.clientWidth;

    return [...document.querySelectorAll('html, body, body *')]
        .filter((node) => node.checkVisibility() && !node.closest('nav, svg') &&
            node.getBoundingClientRect().right > width + 1 &&
            getComputedStyle(node).display !== 'inline' ||
            node === document.documentElement && node.scrollWidth > width)
        .slice(0, 3)
        .map((node) => `too wide: ${node.outerHTML.slice(0, 120)}`);
}

async function saveScreenshot(page, name) {
    const size = page.viewportSize();
    // The page scrolls inside the window, so the window has to grow.
    const hidden = await page.evaluate(() => Math.max(0,
        ...[...document.querySelectorAll('html, body *')]
            .filter((node) => node.clientHeight > innerHeight / 2)
            .map((node) => node.scrollHeight - node.clientHeight)));

    await page.setViewportSize(
        {...size, height: Math.min(size.height + hidden, 2400)});
    await page.screenshot(
        {path: path.join(process.env.SCREENSHOTS, `${name}.png`)});
    await page.setViewportSize(size);
}

// Checks what the page shows now. With SCREENSHOTS in the environment, it also
// saves NAME-WIDTH-SCHEME.png in that directory.
async function audit(page, name) {
    const found = [];

    if (!await page.evaluate(() => 'axe' in window)) {
        await page.evaluate(AXE); // the CSP would block a script element
    }
    for (const size of [PHONE, DESKTOP]) {
        await page.setViewportSize(size);
        for (const colorScheme of ['dark', 'light']) {
            const look = `${name}-${size.width}-${colorScheme}`;

            await page.emulateMedia({colorScheme});
            if (process.env.SCREENSHOTS) {
                await saveScreenshot(page, look);
            }
            found.push(...[
                ...await page.evaluate(seriousViolations,
                    colorScheme === 'dark'),
                ...await page.evaluate(overflows),
            ].map((text) => `${look}: ${text}`));
        }
    }
    if (await page.locator('#planted').count() > 0) {
        found.push(`${name}: a user's text became markup`);
    }
    assert.ok(found.length === 0, found.join('\n'));
}

module.exports = {DESKTOP, PHONE, audit, openPage};
