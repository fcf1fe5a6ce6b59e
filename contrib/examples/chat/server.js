// SPDX-License-Identifier: Apache-2.0
// The backend of one chat of one user; doc/build/ai-sdk.md adds tokens. It
// starts a node, unless WEIR_URLS (separated by commas), WEIR_API_KEY and
// WEIR_PAGE_KEY name a cluster.
import {text} from 'node:stream/consumers';
import {convertToModelMessages, generateId, streamText} from 'ai';
import {Weir, channelSegment} from 'weir-client';
import {publishAnswer} from 'weir-client/ai';
import {serve, startNode} from '../launch.mjs';
import {model} from './model.js';

const {WEIR_URLS, WEIR_API_KEY = '', WEIR_PAGE_KEY = ''} = process.env;
const user = 'guest';
const own = `/ai/${channelSegment(user)}`;
const node = WEIR_URLS
    ? {url: WEIR_URLS, apiKey: WEIR_API_KEY, pageKey: WEIR_PAGE_KEY}
    : await startNode(['--subscribe', `${own}/*`,
        '--publish', `${own}/stop/*`]);
const weir = new Weir({urls: node.url.split(','), urlOrder: 'listed',
    apiKey: node.apiKey});
// Stands in for a database. Each run has a new chat.
const chat = {id: generateId(),
    messages: /** @type {import('ai').UIMessage[]} */ ([])};

/**
 * Saves one turn, so that two windows do not overwrite each other's.
 * @param {import('ai').UIMessage} question
 * @returns {(reply: import('ai').UIMessage) => void}
 */
function save(question) {
    const saved = chat.messages;

    saved.push(question);
    return (reply) => saved.splice(saved.indexOf(question) + 1, 0, reply);
}

/** @param {import('ai').UIMessage[]} messages */
function answer(messages) {
    return publishAnswer({
        weir, user, chatId: chat.id, messages,
        async stream({abortSignal}) {
            const saveAnswer = save(messages[messages.length - 1]);

            return streamText({
                model,
                messages: await convertToModelMessages(messages),
                abortSignal,
            }).toUIMessageStream({
                originalMessages: messages,
                generateMessageId: generateId,
                onFinish: (result) => saveAnswer(result.responseMessage),
            });
        },
    });
}

await serve(node, 'page.jsx', async (request, response) => {
    if (request.url !== '/api/chat') {
        response.writeHead(404).end();
        return;
    }
    try {
        const result = request.method === 'POST'
            ? await answer(JSON.parse(await text(request)).messages) : chat;

        response.setHeader('content-type', 'application/json');
        response.end(JSON.stringify(result));
    } catch (error) {
        console.error(error);
        response.writeHead(500).end('The answer could not be started.');
    }
});
