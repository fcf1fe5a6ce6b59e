// SPDX-License-Identifier: Apache-2.0
// A program of somebody who has TypeScript as strict as it gets: what the types
// of the package allow works, and what they forbid is forbidden.
import Default, {ApiKeyRefusedError, Weir, WeirError} from 'weir-client';
import {useLatest, usePresence, useStream, useSubscription}
    from 'weir-client/react';
import type {Gap, HistoryPage, Meta, Options, PublishResult, Replay, State,
    Subscription} from 'weir-client';

interface Message {
    text: string;
}

declare const process: {env: {[name: string]: string | undefined}};
const states: State[] = [];
const options: Options = {
    url: 'http://127.0.0.1:8080',
    apiKey: async () => process.env['WEIR_API_KEY'] ??
        Promise.reject(new ApiKeyRefusedError('no key')),
    apiKeyTimeoutMs: 5000,
    apiKeyTries: Infinity,
    urlOrder: 'listed',
    rejectFailed: true,
    WebSocket,
    onState: (state, {attempt = 0}) => states.push(state) + attempt,
};
const weir = new Weir(options);
const replay: Replay = {since: new Date(0)};
const heard = new Promise<[Message, Meta]>((resolve, reject) => {
    const subscription: Subscription<Message> = weir.subscribe('/default/typed', {
        replay,
        onEvent: (event, meta) => resolve([event, meta]),
        onGap: ({reason}: Gap) => reject(new Error(reason)),
        onError: reject,
    });

    subscription.ready.catch(reject);
});
const result: PublishResult = await weir.publish('/default/typed',
    {text: 'typed'} satisfies Message);
const [event, meta] = await heard;
const page: HistoryPage<Message> = await weir.history('/default/typed',
    {all: true, limit: 1});

console.log(event.text.toUpperCase(), (meta.time?.getTime() ?? 0) > 0,
    meta.identifier === result.successful[0]?.identifier,
    page.events[0]?.event.text.length, page.next.length > 0,
    states.includes('open'), Default === Weir);

// Each of these is a mistake, and the compiler has to say so.
export function mistakes(): void {
    // @ts-expect-error A key is needed.
    new Weir({url: 'http://127.0.0.1:8080'});
    // @ts-expect-error It is `last`.
    weir.subscribe('/default/typed', {replay: {latest: 1}});
    // @ts-expect-error An event has what its type says.
    event.txt;
    // @ts-expect-error Nobody else ends a subscription.
    weir.subscribe('/default/typed').closed = true;
    // @ts-expect-error Missing identifiers must not mean the whole channel.
    weir.erase('/default/typed', undefined);
    // @ts-expect-error A recheck needs a user or a channel.
    weir.recheck({});
    // @ts-expect-error A hook's event has what its type says.
    useSubscription<Message>(weir, '/default/typed').events[0]?.event.txt;
    // @ts-expect-error A batch is an array.
    weir.subscribe<Message>('/a/b', {batch: true, onEvent: (it) => it.text});
    // @ts-expect-error A batch has no identifier.
    weir.subscribe('/a/b', {batch: true, onEvent: (_, it) => it.identifier});
    // @ts-expect-error The status is called `finished`.
    useStream(weir, null).status === 'done';
    useSubscription(weir, '/a/b', {filter: {a: [1, null], b: {not: ['c']}}});
    useLatest(weir, '/a/*', {intervalMs: 500});
    useSubscription(weir, '/a/b', {initial: page}).events[0]?.event.text;
    useLatest(weir, '/a/*', {initial: page}).values.get('/a/b')?.text;
    useLatest(weir, '/a/*', {initial: weir.latest('/a/*').toJSON()});
    // @ts-expect-error The page gives the events their type.
    useSubscription(weir, '/a/b', {initial: page}).events[0]?.event.txt;
    // @ts-expect-error It takes the whole page.
    useSubscription(weir, '/a/b', {initial: page.events});
    // @ts-expect-error The page must be awaited.
    useLatest(weir, '/a/*', {initial: weir.history('/a/*')});
    // @ts-expect-error A condition is a list.
    weir.history('/a/b', {filter: {region: 'eu'}});
    // @ts-expect-error Values have no filter.
    weir.latest('/a/*', {filter: {region: ['eu']}});
    // @ts-expect-error Only events change the map.
    weir.latest<number>('/a/*').values.set('/a/b', 1);
    // @ts-expect-error A value has what its type says.
    weir.latest<Message>('/a/*', {onChange: (it) => it.get('/a/b')?.txt});
    // @ts-expect-error A channel may have no value.
    useLatest<Message>(weir, '/a/*').values.get('/a/b').text;
    // @ts-expect-error There may be too many members to list.
    usePresence(undefined, null).members.length;
    // @ts-expect-error A member's info has what its type says.
    usePresence<Message>(weir, '/a/b', {info: event}).members?.[0]?.info?.txt;
    // @ts-expect-error It may not be there.
    new WeirError('none').gap.reason;
}

for await (const item of weir.subscribe<Message>('/default/typed',
    {replay: {last: 1}})) {
    console.log(item.gap ? item.gap.reason : item.event.text);
    break;
}
await weir.publish('/default/typed', {text: 'end'}, {end: true});
for await (const {event, gap} of weir.subscribe<Message>('/default/typed',
    {replay, until: 'end', batch: true, onEvent: (it) => it[0]?.text})) {
    console.log(gap ? gap.reason : event.map(({text}) => text).join('\n'));
}
weir.close();
