// SPDX-License-Identifier: Apache-2.0
// The surroundings of one Firefox or WebKit: a home directory, its processes,
// and a proxy that refuses whatever is not for loopback. All of them end with
// close(), or with this process.
'use strict';

const fs = require('fs');
const net = require('net');
const os = require('os');
const path = require('path');
const {spawn} = require('child_process');
const {once} = require('events');

const OUTPUT_MAX = 4000;

class Home {
    path = fs.mkdtempSync(path.join(os.tmpdir(), 'weir-e2e-'));
    output = ''; // the end of what the processes have printed
    #children = [];
    #proxy = net.createServer((socket) => socket.destroy()).unref();

    constructor() {
        process.once('exit', this.close);
    }

    async proxyPort() {
        await once(this.#proxy.listen(0, '127.0.0.1'), 'listening');
        return this.#proxy.address().port;
    }

    // The process gets no variable of the user's desktop or proxy. It leads a
    // group, so that its children end with it.
    start(program, words, variables = {}) {
        if (!fs.existsSync(program)) {
            throw new Error(`${program} is missing: run contrib/setup ` +
                '--all-browsers');
        }
        const child = spawn('setpriv',
            ['--pdeathsig', 'KILL', program, ...words], {
                detached: true,
                stdio: ['ignore', 'pipe', 'pipe'],
                env: {PATH: '/usr/bin:/bin', LANG: 'C.UTF-8', HOME: this.path,
                    TMPDIR: this.path, XDG_RUNTIME_DIR: this.path,
                    DBUS_SESSION_BUS_ADDRESS: 'disabled:', NO_AT_BRIDGE: '1',
                    GSETTINGS_BACKEND: 'memory', ...variables},
            });

        for (const stream of [child.stdout, child.stderr]) {
            stream.on('data', (text) => {
                this.output = (this.output + text).slice(-OUTPUT_MAX);
            });
        }
        child.once('exit', (status, signal) => {
            if (this.#children.includes(child)) {
                throw new Error(`${program} ended with ${status ?? signal}: ` +
                    this.output);
            }
        });
        this.#children.push(child);
        return child;
    }

    close = () => {
        process.off('exit', this.close);
        for (const child of this.#children.splice(0)) {
            try {
                process.kill(-child.pid, 'SIGKILL');
            } catch (error) {
                if (error.code !== 'ESRCH') {
                    throw error;
                }
            }
        }
        this.#proxy.close();
        fs.rmSync(this.path, {recursive: true, force: true, maxRetries: 5});
    };
}

module.exports = {Home};
