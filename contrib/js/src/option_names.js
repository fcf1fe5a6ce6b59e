// SPDX-License-Identifier: Apache-2.0
// The options of each call in weir.d.ts, for checkOptions().

const STARTS = ['after', 'last', 'seconds', 'since', 'all', 'complete'];

export const OPTIONS = {
    client: ['url', 'urls', 'urlOrder', 'apiKey', 'apiKeyTimeoutMs',
        'apiKeyTries', 'WebSocket', 'fetch', 'onState', 'onIsolated', 'onRetry',
        'random', 'publishTimeoutMs', 'publishesMax', 'publishBytesMax',
        'rejectFailed', 'followCells'],
    connect: ['timeoutMs'],
    subscribe: ['replay', ...STARTS.map((name) => `replay.${name}`), 'filter',
        'intervalMs', 'until', 'batch', 'confirm', 'shallow', 'presence',
        'presence.id', 'presence.info', 'onEvent', 'onGap', 'onError', 'onEnd',
        'onLive', 'onState', 'onPresence'],
    latest: ['initial', 'intervalMs', 'onChange', 'onLive', 'onGap', 'onError',
        'onState'],
    publish: ['transport', 'raw', 'idempotencyKeys', 'rejectFailed', 'end',
        'replace'],
    history: [...STARTS, 'before', 'limit', 'wait', 'until', 'filter',
        'signal'],
    recheck: ['user', 'channel'],
};
