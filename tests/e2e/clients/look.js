// SPDX-License-Identifier: Apache-2.0
// Looks at a page in a browser and prints its text, as a line of JSON, whenever
// that has changed: look.js URL [ENGINE]. Each line of standard input is typed
// into the page's input field and submitted. After a `!`, it is evaluated in
// the page instead, and its result is printed in an array.
'use strict';

const readline = require('readline');
const {launch} = require('./browser');

// The browser ends with us, and takes its files along.
process.once('SIGTERM', () => process.exit());

(async () => {
    const browser = await launch(process.argv[3] ?? 'chromium');
    const page = await browser.newPage();
    let seen;

    await page.goto(process.argv[2]);
    readline.createInterface(process.stdin).on('line', async (line) => {
        if (line.startsWith('!')) {
            console.log(JSON.stringify([await page.evaluate(line.slice(1))]));
        } else {
            await page.fill('input', line);
            await page.press('input', 'Enter');
        }
    });
    for (;;) {
        // With the time of the load, a reload counts as a change.
        const change = await page.waitForFunction((last) => {
            const now = JSON.stringify(
                [document.body?.innerText ?? '', performance.timeOrigin]);

            return now !== last && now;
        }, seen, {timeout: 0});

        seen = await change.jsonValue();
        console.log(JSON.stringify(JSON.parse(seen)[0]));
    }
})();
