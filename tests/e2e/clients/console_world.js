// SPDX-License-Identifier: Apache-2.0
// Starts the cluster of lib/console_world.py, and calls its methods.
'use strict';

const assert = require('assert');
const path = require('path');
const readline = require('readline');
const {spawn} = require('child_process');
const {once} = require('events');

// The members of World.describe(), with call(method, ...arguments) and end().
async function startWorld() {
    const child = spawn('/usr/bin/python3', ['-B', '-m', 'lib.console_world'], {
        env: {...process.env, PYTHONPATH: path.join(__dirname, '..')},
        stdio: ['pipe', 'pipe', 'inherit'],
    });
    const exited = once(child, 'exit');
    const lines = readline.createInterface(child.stdout)[
        Symbol.asyncIterator]();

    async function response() {
        const {value, done} = await lines.next();

        assert.ok(!done, 'lib/console_world.py has ended; see standard error');
        const {result, error} = JSON.parse(value);

        assert.ok(!error, error?.trim().split('\n').reverse().join('\n'));
        return result;
    }

    return {
        ...await response(),
        call(...words) {
            child.stdin.write(`${JSON.stringify(words)}\n`);
            return response();
        },
        async end() {
            child.stdin.end();
            assert.deepStrictEqual(await exited, [0, null]);
        },
    };
}

module.exports = {startWorld};
