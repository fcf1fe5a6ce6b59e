// SPDX-License-Identifier: Apache-2.0
// What a form does, as a program for elsewhere. The key stays out of it: each
// takes it from WEIR_API_KEY.

import {surviveParsing} from './json_text.js';

function shell(text) {
    return `'${text.replaceAll('\'', '\'\\\'\'')}'`;
}

function script(text) {
    return `'${text.replace(/[\\']/g, '\\$&')}'`;
}

// JSON's names and texts are Python's, its words are not.
function python(value) {
    if (Array.isArray(value)) {
        return `[${value.map(python).join(', ')}]`;
    }
    if (value !== null && typeof value === 'object') {
        return `{${Object.entries(value).map(([name, one]) =>
            `${JSON.stringify(name)}: ${python(one)}`).join(', ')}}`;
    }
    return value === null ? 'None' : value === true ? 'True'
        : value === false ? 'False' : JSON.stringify(value);
}

function query(channel, replay, {filter, intervalMs} = {}) {
    const asked = new URLSearchParams({channel, ...replay,
        ...filter && {filter: JSON.stringify(filter)},
        ...intervalMs && {intervalMs}});

    return String(asked).replaceAll('%2F', '/').replaceAll('%3A', ':');
}

// A line of an object literal for each option that is set.
function members(options) {
    return Object.entries(options).filter(([, value]) => value).map(
        ([name, value]) => `\n    ${name}: ${JSON.stringify(value)},`).join('');
}

function amplify(url, rest) {
    return `import {Amplify} from 'aws-amplify';
import {events} from 'aws-amplify/data';

Amplify.configure({API: {Events: {
    endpoint: ${script(`${url}/event`)},
    region: 'us-east-1', // any
    defaultAuthMode: 'apiKey',
    apiKey: process.env.WEIR_API_KEY,
}}});
${rest}`;
}

function weirJs(url, rest) {
    return `import {Weir} from 'weir-client'; // contrib/js

const weir = new Weir({
    url: ${script(url)},
    apiKey: process.env.WEIR_API_KEY,
});
${rest}`;
}

// Events as values where that is exact, and otherwise as JSON text.
function pythonEvents(texts) {
    return surviveParsing(texts)
        ? `[json.dumps(e) for e in ${python(JSON.parse(`[${texts}]`))}]`
        : python(texts);
}

function weirJsEvents(texts) {
    return surviveParsing(texts) ? `[${texts}]`
        : `[${texts.map(script).join(', ')}], {raw: true}`;
}

export const publishing = {
    'curl': ({url, channel, texts}) =>
        `curl -sS ${shell(`${url}/event`)} -H "x-api-key: $WEIR_API_KEY" \\
    -d ${shell(JSON.stringify({channel, events: texts}))}
`,
    'Python': ({url, channel, texts}) => `import json, os, urllib.request

events = ${pythonEvents(texts)}
body = {"channel": ${python(channel)}, "events": events}
request = urllib.request.Request(
    ${python(`${url}/event`)}, json.dumps(body).encode(),
    {"x-api-key": os.environ["WEIR_API_KEY"]})
with urllib.request.urlopen(request) as answer:
    print(json.load(answer))
`,
    'weir.js': ({url, channel, texts}) => weirJs(url, `
await weir.publish(${script(channel)}, ${weirJsEvents(texts)});
weir.close();
`),
    'amplify': ({tlsUrl, channel, texts}) => amplify(tlsUrl, `${
        surviveParsing(texts) ? '' : `
// Amplify takes JavaScript values, so it rounds numbers to about 16 digits.`}
await events.post(${script(channel)}, [${texts}]);
`),
};

export const subscribing = {
    'curl': ({url, channel, replay, ...options}) =>
        `curl -sSN -H "x-api-key: $WEIR_API_KEY" \\
    ${shell(`${url}/event/stream?${query(channel, replay, options)}`)}
`,
    'Python': ({url, channel, replay, filter}) =>
        `import json, os, urllib.request

ask = ${python(query(channel, replay ?? {last: 0}, {filter}))}
while True:
    request = urllib.request.Request(
        ${python(`${url}/event?wait=30&`)} + ask,
        headers={"x-api-key": os.environ["WEIR_API_KEY"]})
    with urllib.request.urlopen(request) as answer:
        page = json.load(answer)
    for event in page["events"]:
        print(event["time"], event["channel"], event["event"], flush=True)
    ask = ${python(`${query(channel, {}, {filter})}&after=`)} + page["next"]
`,
    'weir.js': ({url, channel, replay, filter, intervalMs}) => weirJs(url, `
weir.subscribe(${script(channel)}, {${members({replay, filter, intervalMs})}
    onEvent: (event, {channel, time}) => console.log(time, channel, event),
    onGap: ({reason, missed}) => console.log('lost:', missed, reason),
    onError: console.error,
});
`),
    'amplify': ({tlsUrl, channel, replay, filter, intervalMs}) =>
        amplify(tlsUrl, `${filter ? `
// It cannot ask for a filter, so it gets every event.` : ''}${intervalMs ? `
// It cannot ask for an interval: set update_interval in the namespace.` : ''}${
    replay ? `
// It cannot ask for a replay: "replay = 60s" in the server's namespace gives it
// the last minute.` : ''}
const channel = await events.connect(${script(channel)});

channel.subscribe({
    next: ({event}) => console.log(event),
    error: console.error,
});
`),
};
