// SPDX-License-Identifier: Apache-2.0
// Debian's Chromium, as every test of a page starts it: no network but this
// machine's, nothing in the background.
'use strict';

const fs = require('fs');

const SHELL = '/usr/bin/chromium-headless-shell';

const program = process.env.CHROMIUM || '/usr/bin/chromium';

// The reason to skip the cases that need a browser, or false.
const absent = /\bbrowser\b/.test(process.env.WEIR_TEST_WITHOUT)
    ? 'WEIR_TEST_WITHOUT has browser'
    : !fs.existsSync(program) && `${program} is not installed`;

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
            '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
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

module.exports = {absent, options, pageOptions};
