// SPDX-License-Identifier: Apache-2.0
// installed.cjs URL KEY CLIENT ADAPTERS PEERS: uses every entry of weir-client
// in a project that has installed it. The last three arguments say how to load
// each part: "import" or "require".
'use strict';

const assert = require('node:assert');
const {randomUUID} = require('node:crypto');
const {WebSocket} = require('ws');

const [url, apiKey, ...ways] = process.argv.slice(2);
const [loadClient, loadAdapter, loadPeer] =
    ways.map((way) => way === 'require' ? require : (name) => import(name));

async function checkBothCopies() {
    const copies = [await import('weir-client'), require('weir-client')];

    assert.equal((await import('weir-client/weir.js')).default, copies[0].Weir);
    if (process.features.require_module) {
        assert.equal(copies[0].Weir, copies[1].Weir);
    }
    for (const [ours, theirs] of [copies, [...copies].reverse()]) {
        class Own extends ours.ApiKeyRefusedError {}
        const refusal = new theirs.ApiKeyRefusedError();
        const values = [null, new Error(), new theirs.WeirError('Gap'), refusal,
            new Own()];
        const weir =
            new ours.Weir({url, apiKey: () => Promise.reject(refusal)});

        [ours.WeirError, ours.ApiKeyRefusedError, Own].forEach((type, n) =>
            assert.deepStrictEqual(values.filter((it) => it instanceof type),
                values.slice(2 + n)));
        await assert.rejects(weir.connect(), (error) => error === refusal);
    }
}

async function main() {
    const {Doc} = await loadPeer('yjs');
    const {Chat} = await loadPeer('@ai-sdk/react');
    const {simulateReadableStream} = await loadPeer('ai');
    const {createElement} = await loadPeer('react');
    const {renderToString} = await loadPeer('react-dom/server');
    const client = await loadClient('weir-client');
    const {useStream} = await loadAdapter('weir-client/react');
    const {WeirProvider} = await loadAdapter('weir-client/yjs');
    const {WeirChatTransport, publishAnswer} =
        await loadAdapter('weir-client/ai');
    const {Weir} = client;
    const weir = new Weir({url, apiKey, WebSocket});
    const id = randomUUID();

    await weir.publish(`/default/${id}`, Weir === client.default);
    console.log((await weir.history(`/default/${id}`)).events[0].event);

    const [writer, reader] = [new Doc(), new Doc()];

    writer.getText().insert(0, 'shared');
    for (const doc of [writer, reader]) {
        const provider = new WeirProvider(weir, `/docs/${id}`, doc);

        await provider.flush();
        provider.destroy();
    }
    console.log(reader.getText().toString());

    const stream = () => simulateReadableStream({chunks: [
        {type: 'start', messageId: 'm'},
        {type: 'text-start', id},
        {type: 'text-delta', id, delta: 'answer'},
        {type: 'text-end', id},
        {type: 'finish'},
    ]});
    const transport = new WeirChatTransport({weir, user: 'ann',
        fetch: async (_, {body}) => Response.json(await publishAnswer({weir,
            user: 'ann', chatId: id, messages: JSON.parse(body).messages,
            stream})),
    });
    const chat = new Chat({id, transport});
    const unfollow = transport.follow(chat);

    await chat.sendMessage({text: 'question'});
    console.log(chat.error ?? chat.lastMessage.parts[0].text);
    unfollow();
    weir.close();
    console.log(renderToString(
        createElement(() => useStream(weir, '/default/a').status)));
    await checkBothCopies();
}

// Yjs reports a second copy of itself here.
console.error = console.log;
main();
