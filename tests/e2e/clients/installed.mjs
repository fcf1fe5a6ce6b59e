// SPDX-License-Identifier: Apache-2.0
// Uses the client and both adapters in a project that has installed them.
import {randomUUID} from 'node:crypto';
import {Chat} from '@ai-sdk/react';
import {simulateReadableStream} from 'ai';
import {Weir} from 'weir-client';
import {WeirChatTransport, publishAnswer} from 'weir-client/ai';
import Same from 'weir-client/weir.js';
import {WeirProvider} from 'weir-client/yjs';
import {WebSocket} from 'ws';
import {Doc} from 'yjs';

const [url, apiKey] = process.argv.slice(2);
const weir = new Weir({url, apiKey, WebSocket});
const id = randomUUID();

await weir.publish(`/default/${id}`, Weir === Same);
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
        user: 'ann', chatId: id, messages: JSON.parse(body).messages, stream})),
});
const chat = new Chat({id, transport});
const unfollow = transport.follow(chat);

await chat.sendMessage({text: 'question'});
console.log(chat.error ?? chat.lastMessage.parts[0].text);
unfollow();
weir.close();
