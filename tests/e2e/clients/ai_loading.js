// SPDX-License-Identifier: Apache-2.0
// More cases of ai_sdk.js: what a page has loaded, React, and several windows.
'use strict';

const {deepStrictEqual: equal, ok} = require('assert');
const fs = require('fs');
const {GUIDE, USER, hold, lib, nodes, plain, shows, token, transcript} =
    require('./ai_world');
const tap = require('./tap');

const LOCATE =
    {type: 'tool-call', toolCallId: 'c', toolName: 'locate', input: '{}'};
const BUSY = {type: 'error', error: new Error('busy')};
const IDLE_MS = 300; // in which a page must do nothing

const pinned = (name) => require(`${process.env.clients}/node_modules/${name}`);
const message = (role, text) =>
    ({id: text, role, parts: [{type: 'text', text}]});

// Starts a turn without a page.
const begin = (world, text) =>
    world.called(() => world.publish([...world.saved, message('user', text)]));

async function turn(world, question, answer, ...parts) {
    (await begin(world, question)).say(answer).end(...parts);
    await world.idle();
}

// Checks that the next turn is all that is added to the page.
async function keeps(world, page, text) {
    await tap.pause(IDLE_MS);
    equal(transcript(page.messages), text);
    world.saved = page.messages.map(({id}) => message('user', id));
    await turn(world, 'y', 'z');
    await shows(page, 'ready', text ? `${text}|y|z` : 'y|z');
}

// A component with the guide's effect. The result has the newest render.
async function mount(world, options, weir) {
    const {createElement, useEffect} = pinned('react');
    const transport = world.transport(weir);
    const view = {renders: 0};
    const root = pinned('react-test-renderer').create(createElement(() => {
        const chat = lib.useChat({id: world.chatId, transport, ...options});

        useEffect(() => {
            Object.assign(view, chat, {renders: view.renders + 1});
            return transport.follow(chat, {loadWaitMs: Infinity,
                loadAgeMs: tap.HANG_MS,
                onError: (error) => world.errors.push(error)});
        }, [chat]);
        return null;
    }));

    view.unmount = () => root.unmount();
    world.cleanups.unshift(view.unmount);
    await tap.until(() => view.renders, 'the effect');
    return view;
}

module.exports = {
    async 'a load keeps a shortened answer, and runs no tool'(world) {
        const calls = [];

        await turn(world, 'q', 'a secret', LOCATE);
        world.saved[1].parts = [{type: 'text', text: '*'}];
        const page = world.page({onToolCall: (call) => calls.push(call)});

        await keeps(world, page, 'q|*');
        equal(calls, []);
    },

    async 'a load keeps a failed answer and the messages after it'(world) {
        await turn(world, 'q', 'a secret', BUSY);
        world.saved[1].parts = [{type: 'text', text: '*'}];
        const page = world.page();

        await shows(page, 'error', 'q|*');
        page.unfollow();
        world.saved.push(message('assistant', 'note'));
        await keeps(world, world.page(), 'q|*|note');
    },

    async 'a cleared chat stays empty after a load'(world) {
        await turn(world, 'q', 'a');
        world.saved = [];
        await tap.pause(7000); // longer than the default of loadAgeMs
        const page = world.page(
            {following: {loadWaitMs: 0, loadAgeMs: undefined}});

        await keeps(world, page, '');
    },

    async 'a load restores no deleted turn, and reports no gap'(world) {
        const following = {loadWaitMs: 0, loadAgeMs: 0};

        await turn(world, 'q', 'a');
        await turn(world, 'r', 'b');
        await tap.pause(3000);
        const pages = [[], world.saved.slice(0, 2), world.saved.slice(0, 3)]
            .map((messages) => world.page({messages, following}));

        pages.push(world.page({messages: world.saved.slice(0, 2),
            following: {loadAgeMs: Infinity}}));
        await shows(pages.slice(2), 'ready', 'q|a|r|b');
        await tap.pause(IDLE_MS);
        await shows(pages[0], 'ready', '');
        await shows(pages[1], 'ready', 'q|a');
    },

    async 'a cleared chat does not get an abandoned turn'(world) {
        Object.assign(world, {namespace: 'brief', options: {heartbeatMs: 0}});
        const call = (await begin(world, 'q')).say('a');

        await tap.pause(3000);
        const page = world.page({messages: [], following: {loadAgeMs: 0}});

        await tap.pause(2000); // longer than abandon_after
        await shows(page, 'ready', '');
        call.end();
    },

    async 'a load keeps what was saved in place of an answer'(world) {
        await turn(world, 'q', 'a');
        world.saved[1] = message('assistant', 'note');
        await keeps(world, world.page(), 'q|note');
    },

    async 'a load keeps what was saved of an abandoned answer'(world) {
        Object.assign(world, {namespace: 'brief', options: {heartbeatMs: 0}});
        const call = (await begin(world, 'q')).say('a');
        const page = world.page(
            {messages: [...world.saved, message('assistant', 'note')]});

        equal((await world.takeError()).errorType, 'AnswerAbandoned');
        await shows(page, 'ready', 'q|note');
        call.end();
    },

    async 'a load puts a running answer before later messages'(world) {
        world.options.heartbeatMs = 100;
        const call = (await begin(world, 'q')).say('a');
        const page = world.page(
            {messages: [...world.saved, message('assistant', 'note')]});

        await shows(page, 'streaming', 'q|a|note');
        call.say('b').end();
        await shows(page, 'ready', 'q|ab|note');
    },

    async 'a question that was saved under another ID is shown once'(world) {
        await turn(world, 'q', 'a');
        const call = (await begin(world, 'r')).say('b');

        world.saved[2].id = 'row 3';
        await shows(world.page(), 'streaming', 'q|a|r|b');
        call.end();
    },

    async 'a load during a regeneration replaces only the old answer'(world) {
        world.options.heartbeatMs = 100;
        await turn(world, 'q', 'old');
        const messages = [...world.saved.splice(0), message('user', 'note')];
        const call = (await begin(world, 'q')).say('new');

        await shows(world.page({messages}), 'streaming', 'q|new|note');
        call.end();
    },

    async 'a regenerated answer may have the ID of the old one'(world) {
        const page = world.page({messages: [message('user', 'q')]});

        for (const delta of ['old', 'new']) {
            const chunks = [{type: 'start', messageId: 'same'},
                ...['start', 'delta', 'end'].map(
                    (it) => ({type: `text-${it}`, id: 't', delta}))];

            await world.publish([message('user', 'q')], {
                stream: () => lib.sdk.simulateReadableStream({chunks})});
            await shows(page, 'ready', `q|${delta}`);
        }
    },

    async 'a load of a part of an answer keeps the result of a tool'(world) {
        let runs = 0;
        const open = () => {
            const page = world.page({onToolCall({toolCall: {toolCallId}}) {
                page.addToolOutput({toolCallId, output: ++runs});
            }});

            return page;
        };
        const first = open();
        const call = (await world.ask(first, 'q')).say('a');

        call.out.enqueue({...LOCATE, input: '{"near":"here"}'});
        await shows(first, 'streaming', 'q|a1');
        world.saved = plain(first.messages);
        const second = open();

        call.say('b').end();
        await shows([first, second], 'ready', 'q|ab1');
        equal(plain(second.messages), plain(first.messages));
    },

    async 'a load after the mount gets no gap and no callback'(world) {
        const calls = [];

        await turn(world, 'q', 'a');
        await turn(world, 'r', 'b', LOCATE);
        const view = await mount(world, {onToolCall: (it) => calls.push(it)});

        await tap.pause(IDLE_MS);
        equal(view.messages, []);
        view.setMessages(plain(world.saved));
        await keeps(world, view, 'q|a|r|b');
        equal(calls, []);
    },

    async 'a load that spans the end of an answer does not lose it'(world) {
        for (const [question, text] of [['q', 'q|a'], ['r', 'q|a|r|a']]) {
            const call = (await begin(world, question)).say('a');
            const loaded = plain(world.saved);
            const view = await mount(world);

            await tap.pause(IDLE_MS);
            call.end();
            await world.idle();
            await tap.pause(IDLE_MS);
            view.setMessages(loaded);
            await tap.pause(IDLE_MS);
            await shows(view, 'ready', text);
        }
    },

    async 'resumeStream() leaves the status of a silent answer'(world) {
        const call = (await begin(world, 'q')).say('a');
        const page = world.page();

        await shows(page, 'streaming', 'q|a');
        await page.resumeStream();
        equal(page.status, 'streaming');
        await page.stop();
        await tap.until(() => call.signal.aborted, 'the stop');
        equal(page.status, 'ready');
    },

    async 'an effect that runs in each render subscribes once'(world) {
        const weir = world.client(token(USER));
        const subscribe = weir.subscribe.bind(weir);
        let count = 0;

        weir.subscribe = (channel, options) => {
            count += channel.endsWith('/answers');
            return subscribe(channel, options);
        };
        await turn(world, 'q', 'a');
        const view = await mount(world, {messages: world.saved}, weir);

        await tap.pause(IDLE_MS);
        equal(view.renders, 1);
        const stopped = (await world.ask(view, 'r')).say('b');

        await shows(view, 'streaming', 'q|a|r|b');
        await view.stop();
        await world.idle();
        const left = (await world.ask(view, 's')).say('c');

        await shows(view, 'streaming', 'q|a|r|b|s|c');
        view.unmount();
        await tap.pause(IDLE_MS);
        equal([count, stopped.signal.aborted, left.signal.aborted],
            [1, true, false]);
        left.end();
    },

    async 'the lint rules of React accept the guide and the example'() {
        const lint = (text) => new (pinned('eslint').Linter)().verify(text, {
            ...pinned('eslint-plugin-react-hooks')
                .configs.flat.recommended,
            languageOptions: {parserOptions: {ecmaFeatures: {jsx: true}}},
        }).map(({ruleId}) => ruleId);

        for (const text of [GUIDE.match(/^```jsx page.jsx\n(.*?)^```/ms)[1],
            fs.readFileSync(`${__dirname}/../../../contrib/examples/chat/` +
                'page.jsx', 'utf8')]) {
            equal(lint(text), []);
            equal(lint(text.replace('[chat]', '[chat.id]')),
                ['react-hooks/exhaustive-deps']);
        }
    },

    async 'two windows that ask at once keep both turns'(world) {
        const pages = [world.page(), world.page(), world.page()];

        world.byTurn = true;
        (await world.ask(pages[0], 'q')).say('a').end();
        await shows(pages, 'ready', 'q|a');
        const release = hold(world);

        pages[1].sendMessage({text: 's'});
        await tap.until(() => world.requests[1], 'the slower request');
        world.gate = null;
        const first = await world.ask(pages[0], 'r');

        (await world.called(release)).say('c').end();
        await world.running.at(-1);
        first.say('b').end();
        await shows(pages, 'ready', 'q|a|r|b|s|c');
        pages.forEach((it) => equal(plain(it.messages), plain(world.saved)));
    },

    async 'pages and backends of 0.21.0 share a chat with new ones'(world) {
        const pages = [world.page(), world.page({adapter: lib.released})];

        for (const backend of [lib.released, lib]) {
            Object.assign(world,
                {backend, weir: world.client(nodes[0].key, {}, backend)});
            for (const [asker, other] of [pages, [...pages].reverse()]) {
                const call = (await world.ask(asker, 'q')).say('a');
                const text = transcript(world.saved);

                await shows(pages, 'streaming', `${text}|a`);
                await other.stop();
                await shows(pages, 'ready', `${text}|a`);
                ok(call.signal.aborted);
                (await world.called(() => asker.regenerate())).say('b').end();
                await shows(pages, 'ready', `${text}|b`);
            }
        }
    },
};
