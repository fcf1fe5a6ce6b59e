// SPDX-License-Identifier: Apache-2.0
// installed.cjs URL KEY CLIENT ADAPTERS PEERS: uses every entry of weir-client
// in a project that has installed it. The last three arguments say how to load
// each part: "import" or "require".
'use strict';

const assert = require('node:assert');
const {randomUUID} = require('node:crypto');

const [url, apiKey, ...ways] = process.argv.slice(2);
const [loadClient, loadAdapter, loadPeer] =
    ways.map((way) => way === 'require' ? require : (name) => import(name));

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
    const weir = new Weir({url, apiKey});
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
    for (const name of ['weir-client', 'weir-client/weir.js']) {
        assert.equal((await import(name)).Weir, require(name).Weir);
    }
}

// Yjs reports a second copy of itself here.
console.error = console.log;
main();
