// SPDX-License-Identifier: Apache-2.0
// A reader for cell_routing.test, which prints like `weir sub`:
// cell_reader.js js|hooks subscribe|history URL CHANNEL...
// The hooks also print whether each channel is live, on standard error.
'use strict';

const fs = require('fs');
const path = require('path');
const {createRequire} = require('module');
const {pathToFileURL} = require('url');

const installed = createRequire(path.join(process.env.clients, 'package.json'));
const library = path.join(__dirname, '../../../contrib/js');
const [form, action, url, ...channels] = process.argv.slice(2);

function show({channel, event}) {
    console.log(JSON.stringify({channel, event}));
}

function fail(error) {
    console.error(`${error.errorType}: ${error.message}`);
    process.exit(1);
}

async function read(weir, channel) {
    if (action === 'history') {
        (await weir.history(channel)).events.forEach(show);
        return;
    }
    for await (const item of
        weir.subscribe(channel, {replay: {all: true}, until: 'end'})) {
        show(item);
    }
}

// The components render nothing, so React needs next to no document.
async function render(weir) {
    const React = installed('react');
    const {createRoot} = installed('react-dom/client');
    const source = fs.readFileSync(path.join(library, 'react.js'), 'utf8')
        .replace("from 'react'",
            `from '${pathToFileURL(installed.resolve('react'))}'`);
    const {useSubscription} =
        await import(`data:text/javascript,${encodeURIComponent(source)}`);

    function Feed({channel}) {
        const [ended, setEnded] = React.useState(false);
        const {events, live, error} =
            useSubscription(weir, ended ? null : channel);
        const shown = React.useRef(0);

        React.useEffect(() => {
            events.slice(shown.current).forEach(show);
            shown.current = events.length;
            setEnded(ended || events.some(({end}) => end));
        }, [events]);
        React.useEffect(() => console.error(channel, live), [live]);
        React.useEffect(() => {
            if (error && shown.current === 0) {
                fail(error);
            }
        }, [error]);
        return null;
    }
    globalThis.window = {HTMLIFrameElement: class {}};
    createRoot({nodeType: 1, tagName: 'div', ownerDocument: null,
        addEventListener() {}}).render(channels.map((channel) =>
        React.createElement(Feed, {channel, key: channel})));
}

import(pathToFileURL(path.join(library, 'weir.js'))).then(async ({Weir}) => {
    const weir = new Weir({url, apiKey: process.env.WEIR_API_KEY,
        WebSocket: installed('ws')});

    if (form === 'hooks') {
        await render(weir);
    } else {
        await Promise.all(channels.map((channel) => read(weir, channel)));
        weir.close();
    }
}).catch(fail);
