// SPDX-License-Identifier: Apache-2.0
// ai_seeded.js URLS SDK SEED TURNS: one run of ai_sdk_seeded.test. It prints
// "cut" and "heal" for the last node, and fails unless every page equals the
// database after each turn.
'use strict';

const {deepStrictEqual: equal, ok} = require('assert');
const {createHash} = require('crypto');
const {World, lib, load, nodes, shows, transcript} =
    require('./ai_world');
const tap = require('./tap');

const [list, sdk, seed, turns] = process.argv.slice(2);
const urls = list.split(',');
const key = process.env.WEIR_API_KEY;
const PLANTED = new Error('a listener throws');
const PAST_ABANDON_MS = 26000;
let draws = 0;

function pick(choices) {
    const hash = createHash('sha256').update(`${seed} ${draws++}`).digest();

    return choices[hash.readUInt32BE() % choices.length];
}

function unlessPlanted(error) {
    equal(error, PLANTED);
}

// Resolves when the client's next subscription has caught up.
function whenLive(weir) {
    return new Promise((resolve) => {
        weir.subscribe = (channel, options) => {
            delete weir.subscribe;
            return weir.subscribe(channel,
                {...options, onLive: () => resolve(options.onLive?.())});
        };
    });
}

const note = (role) => ({id: `n${draws}`, role,
    parts: [{type: 'text', text: `note${draws++}`}]});
// What the application does to its database between two loads.
const CHANGES = {
    nothing() {},
    redact: (saved) => saved.at(-1).parts = [{type: 'text', text: '*'}],
    editQuestion: (saved) => saved.at(-2).parts[0].text = 'edited',
    handOver: (saved) => saved.push(note('assistant'), note('user')),
    replace: (saved) => saved.splice(-1, 1, note('assistant')),
};

class Run {
    world = new World();
    // The last client has only the node that is cut off; the second can move.
    clients = [urls, [...urls].reverse(), urls.slice(-1)].map(
        (own) => this.world.client(key, {urls: own, onIsolated() {}}));
    pages = [];

    async reload(index) {
        const messages = structuredClone(this.world.saved);
        const late = pick([true, false]) || messages.length === 0;
        const throws = pick([true, false]);
        const misbehave = () => {
            if (throws) {
                throw PLANTED;
            }
        };

        this.pages[index]?.unfollow();
        const live = whenLive(this.clients[index]);
        const page = this.pages[index] = this.world.page({
            weir: this.clients[index],
            messages: late ? [] : messages,
            onFinish: misbehave,
            following: {loadWaitMs: messages.length > 0 ? Infinity : 0,
                onError: (error) => {
                    this.world.errors.push(error);
                    misbehave();
                }},
        });

        if (late) {
            await tap.pause(pick([0, 20, 200]));
            page.messages = messages;
        }
        if (pick([true, false])) {
            await page.resumeStream();
        }
        await tap.within(tap.SETTLE_MS, live, 'the subscription');
    }

    // Until the node has called the answer abandoned.
    async partition() {
        console.log('cut');
        await tap.until(() => this.clients[2].isolated, 'the isolation');
        await tap.pause(PAST_ABANDON_MS);
        equal(this.pages.map(({error}) => error?.errorType),
            [undefined, undefined, undefined]);
        console.log('heal');
    }

    async turn(number, cut) {
        const {world, pages} = this;
        const asker = pick(pages);
        const again = number > 0 && pick([true, false, false, false]);
        const end = pick(['finish', 'finish', 'fail', 'stop']);

        console.error({number, again, end, cut});
        const call = await world.called(() => (again ? asker.regenerate()
            : asker.sendMessage({text: `q${number}`})).catch(unlessPlanted));
        const text = `${transcript(world.saved)}|a${number}`;

        call.say(`a${number}`);
        if (number > 0 && pick([true, false])) {
            await this.reload(pick([0, 1, 2]));
        }
        await shows(pages, 'streaming', text);
        if (cut) {
            await this.partition();
        }
        call.say('.');
        await shows(pages, 'streaming', `${text}.`);
        if (end === 'stop') {
            await pick(pages).stop();
        } else {
            call.end(...end === 'fail'
                ? [{type: 'error', error: new Error('busy')}] : []);
        }
        await world.idle();
        await shows(pages, end === 'fail' ? 'error' : 'ready', `${text}.`);
        equal(transcript(world.saved), `${text}.`);
    }

    async change() {
        const {world, pages} = this;
        const name = pick(Object.keys(CHANGES));

        console.error(name);
        CHANGES[name](world.saved);
        await this.reloadAll();
        await tap.pause(pick([50, 300]));
        await tap.until(() => pages.every(({status}) => status !== 'submitted'),
            'the error of a failed answer');
        pages.forEach(({messages}) => equal(messages, world.saved));
    }

    async reloadAll() {
        for (const index of this.clients.keys()) {
            await this.reload(index);
        }
    }
}

async function main() {
    await load(sdk);
    equal('dispose' in new lib.Chat({}), sdk === '7');
    nodes.splice(0, nodes.length, ...urls.map((url) => ({url, key})));
    const run = new Run();
    const numbers = [...Array(Number(turns)).keys()];
    const cut = pick(numbers);

    Object.assign(run.world, {byTurn: true, options: {heartbeatMs: 500}});
    await run.reloadAll();
    for (const number of numbers) {
        await run.turn(number, number === cut);
        if (pick([true, true, false])) {
            await run.change();
        }
        run.world.errors.splice(0).forEach(unlessPlanted);
    }
    ok(run.world.calls.length === numbers.length, 'one model call a turn');
    process.exit(0);
}

main();
