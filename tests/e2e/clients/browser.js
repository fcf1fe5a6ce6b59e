// SPDX-License-Identifier: Apache-2.0
// Debian's browsers, as every test of a page starts them: no network but this
// machine's, nothing in the background.
'use strict';

const fs = require('fs');
const path = require('path');
const {createRequire} = require('module');

const SHELL = '/usr/bin/chromium-headless-shell';

const program = process.env.CHROMIUM || '/usr/bin/chromium';

const named = process.env.WEIR_TEST_BROWSERS?.match(/\S+/g);

// The engines in which a test repeats its cases.
const engines = named ?? ['chromium'];

// The reason to skip the cases that need a browser, or false. An engine that
// the run has named is never skipped for being absent.
const absent = /\bbrowser\b/.test(process.env.WEIR_TEST_WITHOUT)
    ? 'WEIR_TEST_WITHOUT has browser'
    : !named && !fs.existsSync(program) && `${program} is not installed`;

function options(...more) {
    return {
        executablePath: program,
        headless: true,
        chromiumSandbox: process.getuid() !== 0,
        args: [
            '--disable-gpu',
            '--disable-quic',
            '--disable-dev-shm-usage',
            '--no-first-run',
            '--disable-background-networking',
            '--disable-component-update',
            '--disable-sync',
            '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, ' +
                'EXCLUDE localhost',
            ...more,
        ],
    };
}

// For tests of a page rather than of the browser. The headless shell has the
// same engine but builds no window, so a new context costs a fifth as much.
function pageOptions() {
    return process.env.CHROMIUM || !fs.existsSync(SHELL)
        ? options()
        : {...options(), executablePath: SHELL};
}

// A user's browser keeps a page that was left, with its scripts and streams, for
// Back. Playwright turns that off.
function backCacheOptions() {
    const usual = pageOptions();

    return {...usual, args: [...usual.args, '--enable-bfcache'],
        ignoreDefaultArgs: ['--disable-back-forward-cache']};
}

// Resolves to a browser with newPage() and close(). In every engine, its pages
// have the methods of browser_page.js.
function launch(engine) {
    switch (engine) {
    case 'chromium':
        return createRequire(path.join(process.env.clients, 'x.js'))(
            'playwright-core').chromium.launch(
            process.env.WITH_BACK_CACHE ? backCacheOptions() : pageOptions());
    case 'firefox':
        return require('./browser_firefox').launch();
    case 'webkit':
        return require('./browser_webkit').launch();
    default:
        throw new Error(`${engine} is not chromium, firefox or webkit`);
    }
}

module.exports = {absent, engines, launch, options, pageOptions};
