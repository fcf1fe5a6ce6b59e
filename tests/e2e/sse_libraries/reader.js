// SPDX-License-Identifier: Apache-2.0
// usage: reader.js LIBRARY URL
//
// Reads a stream in the way that the library's README shows, and prints the
// data of each message as a JSON string.
'use strict';

const path = require('path');
const {createRequire} = require('module');

const installed = createRequire(path.join(process.env.clients, 'package.json'));
const [library, url] = process.argv.slice(2);
const show = ({data}) => console.log(JSON.stringify(data));

async function read() {
    const exported = await import(installed.resolve(
        library.replace(/-js$/, '')));
    const {EventSource = exported.default, createEventSource} = exported;

    if (createEventSource) {
        for await (const message of createEventSource(url)) {
            show(message);
        }
    } else {
        new EventSource(url).addEventListener('message', show);
    }
}

setInterval(() => {}, 1000); // some libraries' timers let the process end
read();
