// SPDX-License-Identifier: Apache-2.0
// The cases of ai_sdk.test. An argument selects those whose names contain it.
'use strict';

const {deepStrictEqual: equal, match, ok, rejects} = require('assert');
const {USER, World, hold, lib, nodes, plain, shows, start, token,
    transcript} = require('./ai_world');
const tap = require('./tap');
const {stopAll} = require('./weir');

const QUESTION = [{id: 'q', role: 'user', parts: [{type: 'text', text: 'q'}]}];
const LOCATE =
    {type: 'tool-call', toolCallId: 'c', toolName: 'locate', input: '{}'};

// A page whose client-side tool returns `output`.
function pageWithTool(world, output, weir) {
    const page = world.page({
        weir,
        sendAutomaticallyWhen:
            lib.sdk.lastAssistantMessageIsCompleteWithToolCalls,
        onToolCall({toolCall: {toolCallId}}) {
            page.addToolOutput({tool: 'locate', toolCallId, output});
        },
    });

    return page;
}

const CASES = {
    async 'open and reloaded pages get the question and the answer'(world) {
        const [asker, open] = [world.page(), world.page()];
        const call = (await world.ask(asker, 'q')).say('a');

        await shows([asker, open], 'streaming', 'q|a');
        asker.stop(); // as useChat does when it unmounts
        asker.unfollow();
        const reloaded = world.page();

        call.say('b');
        await shows(reloaded, 'streaming', 'q|ab');
        asker.follow();
        call.say('c').end();
        await shows([asker, open, reloaded], 'ready', 'q|abc');
        for (const page of [asker, open, reloaded]) {
            equal(plain(page.messages), plain(world.saved));
        }
        equal([world.requests.length, call.signal.aborted], [1, false]);
    },

    async 'a finished answer is read only by pages that lack it'(world) {
        const asker = world.page();
        const call = (await world.ask(asker, 'q')).say('a');

        await shows(asker, 'streaming', 'q|a');
        const loaded = plain([[], world.saved, asker.messages]);

        call.say('b').end();
        await world.idle();
        const current = world.page();
        const stale = loaded.map((messages) => world.page({messages}));

        await shows([asker, ...stale], 'ready', 'q|ab');
        (await world.ask(asker, 'r')).say('c').end();
        await shows([asker, current, ...stale], 'ready', 'q|ab|r|c');
        equal([asker.ends.length, current.ends.length], [2, 1]);
        await shows(world.page({messages: [], following: {loadWaitMs: 0}}),
            'ready', 'r|c');
        equal((await world.takeError()).errorType, 'Gap');
    },

    async 'regenerating and editing replace messages on every page'(world) {
        const pages = [world.page(), world.page()];

        (await world.ask(pages[0], 'q')).say('long').end();
        await shows(pages, 'ready', 'q|long');
        (await world.called(() => pages[1].regenerate())).say('b').end();
        await shows(pages, 'ready', 'q|b');
        (await world.called(() => pages[0].sendMessage(
            {text: 'r', messageId: world.saved[0].id}))).say('c').end();
        await shows(pages, 'ready', 'r|c');
    },

    async 'a page that was offline gets each turn that it missed'(world) {
        const sockets = [];
        const WebSocket = class extends lib.WebSocket {
            constructor(...args) {
                sockets.push(super(...args));
            }
        };
        const asker = pageWithTool(world, '@');
        const away =
            pageWithTool(world, '?', world.client(token(USER), {WebSocket}));

        (await world.ask(asker, 'q')).say('a').end();
        await shows([asker, away], 'ready', 'q|a');
        sockets[0].pause();
        const call = await world.ask(asker, 'r');

        (await world.called(() => call.end(LOCATE))).say('b').end();
        await shows(asker, 'ready', 'q|a|r|@b');
        (await world.ask(asker, 's')).say('c').end();
        await world.idle();
        sockets[0].terminate();
        await shows(away, 'ready', 'q|a|r|@b|s|c');
        equal(world.requests.length, 4);
    },

    async 'two pages that run a tool share one continuation'(world) {
        const pages = [pageWithTool(world, '1'), pageWithTool(world, '2')];
        const first = await world.ask(pages[0], 'q');
        const release = hold(world);

        first.say('a').end(LOCATE);
        await tap.until(() => world.requests.length === 3, 'both requests');
        const second = (await world.called(release)).say('b');
        const before = transcript(world.saved);

        match(before, /^q\|a[12]$/);
        pages.push(pageWithTool(world, '3'));
        await shows(pages, 'streaming', `${before}b`);
        const {messages} = world.requests[1].body;

        ok((await world.publish(messages)).joined);
        second.end();
        await shows(pages, 'ready', `${before}b`);
        ok((await world.publish(messages)).joined);
        pages.forEach((it) => equal(plain(it.messages), plain(world.saved)));
        equal(world.calls.length, 2);
    },

    async 'a continuation that failed can be tried again'(world) {
        const page = pageWithTool(world, '@');
        const first = await world.ask(page, 'q');

        world.options.stream = () => Promise.reject(new Error('a secret'));
        first.end(LOCATE);
        await shows(page, 'error', 'q|@');
        equal(page.error.message, 'the backend could not complete the answer');
        equal((await world.takeError()).message, 'a secret');
        world.options = {};
        (await world.called(() => page.sendMessage())).say('a').end();
        await shows(page, 'ready', 'q|@a');
    },

    async 'a stop from a resumed page ends this answer and no other'(world) {
        const asker = world.page();
        const call = (await world.ask(asker, 'q')).say('a');
        const other = world.page();

        await shows(other, 'streaming', 'q|a');
        await other.stop();
        await shows([asker, other], 'ready', 'q|a');
        ok(call.signal.aborted && asker.ends[0].isAbort);
        equal(transcript(world.saved), 'q|a');
        (await world.called(() => asker.regenerate())).say('b').end();
        await shows([asker, other], 'ready', 'q|b');
        ok(!asker.ends[1].isAbort);
    },

    async 'a stop before the backend has responded reaches it'(world) {
        const page = world.page();
        const release = hold(world);

        page.sendMessage({text: 'q'});
        await tap.until(() => world.requests.length, 'the request');
        await page.stop();
        equal(page.status, 'ready');
        world.gate = null;
        world.options.stream = async ({abortSignal}) => {
            world.options = {};
            await tap.until(() => abortSignal.aborted, 'the stop');
            throw abortSignal.reason;
        };
        page.sendMessage({text: 'r'});
        await tap.pause(0);
        equal(world.requests.length, 1);
        (await world.called(release)).say('a').end();
        await shows(page, 'ready', 'q|r|a');
    },

    async 'an early stop ends streams that ignore the signal'(world) {
        const release = hold(world);
        const weir = world.client(nodes[0].key,
            {fetch: (...args) => world.gate.then(() => fetch(...args))});
        let canceled = false;

        for (const stream of [new Promise(() => {}),
            new ReadableStream({cancel: () => canceled = true})]) {
            const {id} = await world.publish([], {weir, stream: () => stream});

            await weir.publish(`/ai/${lib.channelSegment(USER)}/stop/${id}`, 1);
        }
        release();
        await world.idle();
        ok(canceled);
    },

    async 'a user can neither read nor stop the answer of another'(world) {
        const page = world.page();
        const call = await world.ask(page, 'q');
        const [{chat, id}] = world.answers;
        const weir = world.client(token('bob'));
        const stop = (user) =>
            weir.publish(`/ai/${lib.channelSegment(user)}/stop/${id}`, true);
        const refused = {errorType: 'UnauthorizedException'};

        world.page({weir});
        equal((await world.takeError()).errorType, refused.errorType);
        await rejects(weir.history(`${chat}/${id}`), refused);
        await rejects(stop(USER), refused);
        await rejects(page.weir.publish(`${chat}/${id}`, 1), refused);
        await stop('bob');
        call.say('a').end();
        await shows(page, 'ready', 'q|a');
        ok(!call.signal.aborted);
    },

    async 'a system message is not published'(world) {
        const page = world.page();
        const system =
            {id: 's', role: 'system', parts: [{type: 'text', text: 'secret'}]};
        const stream = () => new ReadableStream({start(chunks) {
            chunks.enqueue({type: 'text-start', id: 't'});
            chunks.enqueue({type: 'text-delta', id: 't', delta: 'a'});
            chunks.close();
        }});
        const {chat} = await world.publish([...QUESTION, system], {stream});

        await shows(page, 'ready', 'q|a');
        await world.publish([...plain(page.messages), system], {stream});
        await shows(page, 'ready', 'q|a|a');
        const stored = JSON.stringify(await world.weir.history(`${chat}/*`));

        ok(stored.includes('previousId') && !stored.includes('secret'), stored);
    },

    async 'a question and a chunk can be larger than an event'(world) {
        const pages = [world.page(), world.page()];
        const large = '🎈🎈"\n語'.repeat(40000);

        (await world.ask(pages[0], large)).say(large).end();
        await shows(pages, 'ready', `${large}|${large}`);
    },

    async 'the error of a model is shown, also after a reload'(world) {
        const page = world.page();

        (await world.ask(page, 'q')).say('a')
            .end({type: 'error', error: new Error('busy')});
        await world.idle();
        for (const it of [page, world.page()]) {
            await shows(it, 'error', 'q|a');
            equal(it.error.message, 'model: busy');
        }
    },

    async 'an abort that no user asked for is an error'(world) {
        const timeout = new AbortController();
        const page = world.page();

        world.options.stream = () => world.stream(QUESTION, timeout.signal);
        (await world.ask(page, 'q')).say('a');
        await shows(page, 'streaming', 'q|a');
        timeout.abort();
        await shows(page, 'error', 'q|a');
    },

    async 'a silent backend is an error, and resumeStream() retries'(world) {
        world.namespace = 'brief';
        world.options.heartbeatMs = 0;
        const page = world.page();
        const call = (await world.ask(page, 'q')).say('a');

        await tap.until(() => page.error, 'the error');
        equal(page.error.errorType, 'AnswerAbandoned');
        call.say('b').end();
        await world.idle();
        await page.resumeStream();
        await shows(page, 'ready', 'q|ab');
    },

    async 'heartbeats fill a pause, and a cut answer is an error'(world) {
        world.namespace = 'small';
        const {chat, id} = await world.publish(QUESTION, {heartbeatMs: 10});
        const call = await tap.until(() => world.calls[0], 'the call');

        call.say('Do not ');
        await tap.until(async () => (await world.weir.history(`${chat}/${id}`,
            {last: 1})).events[0]?.event.index > 10, 'heartbeats');
        call.say('delete it.').end();
        await world.idle();
        const page = world.page({messages: QUESTION});

        await shows(page, 'error', 'q');
        equal(page.error.errorType, 'AnswerIncomplete');
    },

    async 'an erased chat stays empty, and can begin again'(world) {
        const asker = world.page();

        (await world.ask(asker, 'q')).say('a').end();
        await shows(asker, 'ready', 'q|a');
        asker.unfollow();
        await world.weir.erase(`${world.answers[0].chat}/*`);
        world.saved = [];
        const pages = [world.page(), world.page()];

        (await world.ask(pages[0], 'r')).say('b').end();
        await shows(pages, 'ready', 'r|b');
    },

    async 'a repeated event is skipped, and a missing one is an error'(world) {
        const publish = world.weir.publish.bind(world.weir);
        const page = world.page();

        world.weir.publish = async (channel, event, options) => {
            if (event.text?.includes('twice')) {
                await publish(channel, event);
            }
            return event.text?.includes('"lost"') ||
                publish(channel, event, options);
        };
        const call = (await world.ask(page, 'q')).say('twice');

        await shows(page, 'streaming', 'q|twice');
        call.say('lost').end();
        await shows(page, 'error', 'q|twice');
        equal(page.error.errorType, 'AnswerIncomplete');
    },

    async 'a stalled publish stops reading, and a failed one aborts'(world) {
        const chunk = {type: 'data-x', data: 'x'.repeat(1000)};
        const weir = world.client(nodes[0].key, {
            WebSocket: null,
            fetch: async (...args) => await world.gate ?? fetch(...args),
        });
        let pulls = 0;
        let signal;

        await world.publish([], {weir, transport: 'http', stream(options) {
            hold(world);
            signal = options.abortSignal;
            return new ReadableStream({
                pull: (out) => ++pulls < 1e4 ? out.enqueue(chunk) : out.close(),
            });
        }});
        await tap.pause(0);
        ok(pulls > 30 && pulls < 40, `${pulls} chunks were read`);
        weir.close();
        equal((await world.takeError()).errorType, 'Closed');
        ok(signal.aborted);
    },

    async 'one client has more answers than it may have subscriptions'(world) {
        const outs = [];
        const stream = () => new ReadableStream({start: (it) => outs.push(it)});

        await Promise.all(Array.from({length: 210},
            (_, i) => world.publish(QUESTION, {chatId: `${i}`, stream})));
        for (const chunk of [{type: 'text-start'},
            ...[...'abcdef'].map((delta) => ({type: 'text-delta', delta}))]) {
            outs.forEach((out) => out.enqueue({...chunk, id: 't'}));
        }
        await shows([world.page({id: '0'}), world.page({id: '209'})],
            'streaming', 'q|abcdef');
        outs.forEach((out) => out.close());
    },

    async 'the options of DefaultChatTransport shape the request'(world) {
        const page = world.page({http: {
            api: '/ask', credentials: 'include', body: {a: 1},
            headers: async () => ({'x-b': '2'}),
            prepareSendMessagesRequest: ({body, messages}) =>
                ({body: {...body, messages, c: 3}}),
        }});

        (await world.ask(page, 'q')).end();
        const [{url, credentials, headers, body}] = world.requests;

        equal([url, credentials, body.a, headers['x-b'], body.c],
            ['/ask', 'include', 1, '2', 3]);
    },

    async 'mistakes get errors that name the cause'(world) {
        for (const [body, status, message] of [['log in', 401, /log in/],
            ['data: {}', 200, /publishAnswer/], ['{}', 200, /user and chat/]]) {
            const page = world.page(
                {http: {fetch: async () => new Response(body, {status})}});

            await page.sendMessage({text: 'q'});
            match(page.error.message, message);
        }
        for (const name of
            ['weir', 'user', 'chatId', 'messages', 'stream', 'heartbeatMs']) {
            await rejects(world.publish([], {[name]: -1}),
                new RegExp(`${name}\`? must`));
        }
        await rejects(world.publish([], {namespace: 'a b'}), /not a channel/);
        for (const stream of [{}, new Response('text').body]) {
            await world.publish([], {stream: () => stream});
            match((await world.takeError()).message, /toUIMessageStream/);
        }
        equal(world.calls, []);
    },

    async 'a closed client stays closed'(world) {
        const page = world.page();
        const asked = world.ask(page, 'q');

        page.weir.close();
        (await asked).end();
        await shows(page, 'error', 'q');
        equal([page.error.errorType, page.weir.state], ['Closed', 'closed']);
    },

    ...require('./ai_recovery'),
    ...require('./ai_loading'),
    ...process.env.AI_SDK !== '6' && require('./ai_queue'),

    // Last, because the node stays down.
    async 'an answer and its stop survive the kill of their node'(world) {
        const page = world.page();
        const call = await world.ask(page, 'q');
        const words = Array.from({length: 200}, (_, i) => `${i} `);
        let killed;

        for (const [i, word] of words.entries()) {
            call.say(word);
            await tap.pause(1);
            killed ??= i === 100 ? nodes[0].stop('SIGKILL') : undefined;
        }
        await killed;
        await shows([page, world.page()], 'streaming', `q|${words.join('')}`);
        await page.stop();
        await tap.until(() => call.signal.aborted, 'the stop');
    },
};

async function runCase(body) {
    const world = new World();

    try {
        await body(world);
        await world.idle();
        equal(world.errors, []);
    } finally {
        world.cleanups.forEach((cleanup) => cleanup());
    }
}

async function main() {
    await start();
    for (const [name, body] of Object.entries(CASES)) {
        if (name.includes('0.21.0') && !lib.released) {
            tap.report(`${name} # SKIP the git history is missing`);
        } else if (name.includes(process.argv[2] ?? '')) {
            await tap.run(name, () => runCase(body));
        }
    }
    await tap.run('the nodes end cleanly', stopAll);
}

main().catch((error) => tap.report('the cluster starts', error.stack))
    .then(tap.end);
