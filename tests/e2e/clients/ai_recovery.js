// SPDX-License-Identifier: Apache-2.0
// More cases of ai_sdk.js: tool approvals, and answers that are interrupted.
'use strict';

const {deepStrictEqual: equal, match, rejects} = require('assert');
const {USER, hold, lib, nodes, plain, shows, token} = require('./ai_world');
const tap = require('./tap');

const PAY = {type: 'tool-call', toolCallId: 'c', toolName: 'pay', input: '{}'};

const payment = (page) => page.messages[1].parts.find((it) => it.approval);
const respond = (page, approved) =>
    page.addToolApprovalResponse({id: payment(page).approval.id, approved});
const approver = (world) => world.page({sendAutomaticallyWhen:
    lib.sdk.lastAssistantMessageIsCompleteWithApprovalResponses});

function replace(world, object, name, value) {
    const original = object[name];

    object[name] = value;
    world.cleanups.push(() => object[name] = original);
}

// Returns two pages that show a request for approval.
async function askToPay(world) {
    const pages = [approver(world), approver(world)];

    (await world.ask(pages[0], 'q')).say('a').end(PAY);
    await shows(pages, 'ready', 'q|a');
    return pages;
}

module.exports = {
    async 'a tool that two pages approve runs once'(world) {
        const pages = [...await askToPay(world), approver(world)];
        const release = hold(world);

        pages.slice(1).forEach((page) => respond(page, true));
        await tap.until(() => world.requests.length === 3, 'both requests');
        (await world.called(release)).say('b').end();
        await shows(pages, 'ready', 'q|a$1b');
        pages.forEach((it) => equal(plain(it.messages), plain(world.saved)));
        equal([world.payments, world.calls.length], [1, 2]);
    },

    async 'an approval after a denial does not run the tool'(world) {
        const pages = await askToPay(world);
        const release = hold(world);

        respond(pages[0], true);
        await tap.until(() => world.requests.length === 2, 'the approval');
        world.gate = null;
        (await world.called(() => respond(pages[1], false))).say('b').end();
        await world.idle();
        release();
        await shows(pages, 'ready', 'q|ab');
        equal([world.payments, payment(pages[0]).state], [0, 'output-denied']);
    },

    async 'a late approval does not repeat an interrupted one'(world) {
        const error = {type: 'error', error: new Error('busy')};

        for (const status of ['error', 'ready']) {
            Object.assign(world,
                {chatId: world.chatId + status, saved: [], payments: 0});
            const pages = await askToPay(world);
            const release = hold(world);
            const sent = world.requests.length;

            respond(pages[0], true);
            await tap.until(() => world.requests[sent], 'the late approval');
            world.gate = null;
            const call = await world.called(() => respond(pages[1], true));

            call.say('b');
            await shows(pages[1], 'streaming', 'q|a$1b');
            await (status === 'error' ? call.end(error) : pages[1].stop());
            await world.idle();
            release();
            await shows(pages, status, 'q|a$1b');
            (await world.called(() => pages[0].sendMessage())).say('c').end();
            await shows(pages, 'ready', 'q|a$1bc');
            equal(world.payments, 1);
        }
    },

    async 'a tool whose result was lost needs a new approval'(world) {
        const pages = await askToPay(world);

        // The added part must not make the retry look like another turn.
        world.options.stream = () => lib.sdk.createUIMessageStream({
            execute({writer}) {
                writer.write({type: 'data-paid', data: ++world.payments});
                throw new Error('down');
            },
        });
        respond(pages[0], true);
        await shows(pages, 'error', 'q|a');
        await world.idle();
        for (const page of pages) {
            await page.sendMessage();
            equal([page.error?.errorType, world.payments],
                ['AlreadyContinued', 1]);
        }
        world.options = {};
        (await world.called(() => pages[0].regenerate())).say('b').end(PAY);
        await shows(pages, 'ready', 'q|b');
        (await world.called(() => respond(pages[0], true))).end();
        await shows(pages, 'ready', 'q|b$2');
    },

    async 'a claim that cannot be read back starts no answer'(world) {
        world.weir.history = async () => ({events: []});
        await rejects(world.publish([{id: 'a', role: 'assistant', parts: []}]),
            /cannot tell which request/);
        equal(world.running, []);
    },

    async 'an approval without a result does not get the next answer'(world) {
        const pages = await askToPay(world);

        world.options.stream = () => Promise.reject(new Error('down'));
        respond(pages[0], true);
        await shows(pages, 'error', 'q|a');
        await world.takeError();
        // streamText() refuses a tool call without a result.
        world.options.stream = ({abortSignal}) =>
            world.stream(pages[0].messages.slice(-1), abortSignal);
        (await world.ask(pages[0], 'r')).say('b').end();
        await shows(pages, 'ready', 'q|a|r|b');
    },

    async 'a chat that is followed again gets what came after the text'(world) {
        const page = approver(world);
        const call = (await world.ask(page, 'q')).say('a');

        await shows(page, 'streaming', 'q|a');
        page.unfollow();
        call.end(PAY);
        await world.idle();
        page.follow();
        await tap.until(() => page.ends.length === 2, 'the rest');
        equal(payment(page).state, 'approval-requested');
    },

    async 'resumeStream() does not repeat a running answer'(world) {
        const [page, other] = [world.page(), world.page()];

        (await world.ask(other, 'q')).say('a').end();
        await shows(page, 'ready', 'q|a');
        const next = (await world.ask(page, 'r')).say('b');

        await shows(page, 'streaming', 'q|a|r|b');
        await page.resumeStream();
        next.end();
        await shows(other, 'ready', 'q|a|r|b');
        (await world.ask(other, 's')).say('c').end();
        await shows(page, 'ready', 'q|a|r|b|s|c');
        equal(page.ends.length, 3);
    },

    async 'without follow(), the chat and the console name the fix'(world) {
        const page = world.page();
        const logged = [];

        replace(world, console, 'error', (error) => logged.push(error));
        page.unfollow();
        for (const action of ['resumeStream', 'sendMessage']) {
            await page[action]();
            await page.stop();
            match(page.error.message, /useEffect.*transport\.follow/);
            equal(logged.splice(0), [page.error]);
        }
        equal(world.requests, []);
    },

    async 'a page gives up on missed heartbeats, unless it is offline'(world) {
        const {setInterval} = globalThis;
        const timers = [];
        let socket;
        const WebSocket = class extends lib.WebSocket {
            constructor(...args) {
                socket = super(...args);
            }
        };
        const key = async () => await world.gate ?? token(USER);
        const page = world.page({weir: world.client(key, {WebSocket})});
        const passHours = (hours) => {
            for (let i = 0; i < hours * 720; i++) {
                timers.forEach((tick) => tick());
            }
        };

        replace(world, globalThis, 'setInterval', (tick, ms, ...args) => {
            timers.push(...ms === 5000 ? [tick] : []);
            return setInterval(tick, ms, ...args);
        });
        world.options.heartbeatMs = 3600000;
        const call = (await world.ask(page, 'q')).say('a');

        await shows(page, 'streaming', 'q|a');
        passHours(11);
        const release = hold(world);

        socket.terminate();
        await tap.until(() => page.weir.state !== 'open', 'the disconnect');
        passHours(13);
        release();
        call.say('b');
        await shows(page, 'streaming', 'q|ab');
        passHours(13);
        await shows(page, 'error', 'q|ab');
        equal(page.error.errorType, 'AnswerAbandoned');
        call.end();
    },

    async 'the check for a stop leaves a node when publishes do'(world) {
        let down;
        const weir = world.client(nodes[0].key, {fetch: (url, init) =>
            url.startsWith(`${down}/`) ? Promise.reject(new Error('down'))
                : fetch(url, init)});
        const page = world.page();

        weir.history = (channel, {signal}) => new Promise((_, reject) => {
            delete weir.history;
            down = weir.url;
            signal.addEventListener('abort', () => reject(signal.reason));
        });
        world.options = {weir, transport: 'http'};
        const call = (await world.ask(page, 'q')).say('a');

        await page.stop();
        await tap.until(() => call.signal.aborted, 'the stop');
    },
};
