// SPDX-License-Identifier: Apache-2.0
// A stand-in for a language model, which needs no account. It counts to the
// number in the question, or to 200.
import {setTimeout as sleep} from 'node:timers/promises';
import {MockLanguageModelV3} from 'ai/test';

export const model = new MockLanguageModelV3({
    async doStream({prompt, abortSignal}) {
        const question = JSON.stringify(prompt.at(-1)?.content);
        const last = Number(question.match(/\d+/) ?? 200);
        const id = 'text';
        let count = 0;

        return {stream: new ReadableStream({
            start: (out) => out.enqueue({type: 'text-start', id}),
            async pull(out) {
                await sleep(80, null, {signal: abortSignal});
                if (count < last) {
                    out.enqueue({type: 'text-delta', id, delta: `${++count} `});
                    return;
                }
                out.enqueue({type: 'text-end', id});
                out.enqueue({
                    type: 'finish',
                    finishReason: {unified: 'stop', raw: undefined},
                    usage: {
                        inputTokens:
                            {total: 0, noCache: 0, cacheRead: 0, cacheWrite: 0},
                        outputTokens: {total: count, text: count, reasoning: 0},
                    },
                });
                out.close();
            },
        })};
    },
});
