// SPDX-License-Identifier: Apache-2.0
// The weir.js part of tests/bench/answers.
import {createRequire} from 'node:module';
import {setTimeout as sleep} from 'node:timers/promises';
import {Weir} from '../../contrib/js/weir.js';

const [clients, url, ...numbers] = process.argv.slice(2);
const [answers, tokens, rate] = numbers.map(Number);
const {WebSocket} = createRequire(`${clients}/`)('ws');
const weir = new Weir({url, apiKey: process.env.WEIR_API_KEY, WebSocket});
const now = () => performance.now() / 1000;
const [begin, cpu, lags] = [now(), process.cpuUsage(), []];

await Promise.all(Array.from({length: answers}, async (_, number) => {
    for (let token = 0; token < tokens; token++) {
        const due = begin + (token + number / answers) / rate;

        if (due > now()) {
            await sleep((due - now()) * 1000);
        }
        await weir.publish(`/default/${number}`, token);
        lags.push(now() - due);
    }
}));

const {user, system} = process.cpuUsage(cpu);

console.log(JSON.stringify([now() - begin, (user + system) / 1e6, lags]));
weir.close();
