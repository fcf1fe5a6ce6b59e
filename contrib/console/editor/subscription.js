// SPDX-License-Identifier: Apache-2.0
// A subscription: its row beside the form, and its way into the list of events.

import {add, addEvent, remove, toNewest} from './event_list.js';
import {note} from './event_row.js';
import {$, button, changed, element, tellProblem, whenChanged} from './page.js';
import {short} from '../kit/times.js';
import {connection} from './connection.js';
import {explain} from './refusals.js';

const HUES = 8;
const QUIET_MS = 300; // without an event, after which a replay is over

let hue = 0;

export const subscriptions = new Set();

function many(count, what) {
    return count === 1 ? `1 ${what}` : `${count.toLocaleString('en')} ${what}s`;
}

function words(replay) {
    return replay.last !== undefined ? `the last ${many(replay.last, 'event')}`
        : replay.since ? `since ${short(new Date(replay.since))}`
            : replay.all ? 'all retained events' : 'after an event';
}

function gapRow(pattern, gap) {
    if (gap.reason === 'reset') {
        return note('gap', element('strong', '', 'Reset'),
            element('span', '', 'The current values follow, and replace all ' +
                'earlier ones'), element('code', '', pattern));
    }
    const [some, be] = gap.missed === undefined ? ['Events', 'are']
        : [many(gap.missed, 'event'), gap.missed === 1 ? 'is' : 'are'];
    const why = {
        'retention': `${be} no longer retained`,
        'slow': `${be} lost: this page was too slow and history is off`,
        'corrupt': `${be} corrupt on the server`,
        'erased': `${be} erased`,
        'cursor': 'may be missing: the server did not accept the cursor',
        'no-replay': 'may be missing: the server cannot resume',
    }[gap.reason] ?? `${be} missing (${gap.reason})`;

    return note('gap', element('strong', '', 'Gap'),
        element('span', '', `${some} ${why}`), element('code', '', pattern));
}

export class Subscription {
    hue = hue++ % HUES;
    total = 0;
    cursor = null;
    lastAt = null; // when the last event was published
    sub = null; // of weir.js
    beganAt = new Date();
    live = null; // the row between a replay and what is published since
    quiet = null;

    constructor(pattern, replay, {filter, intervalMs}) {
        const end = button('×', () => this.end(), 'quiet end');
        const limits = [filter && JSON.stringify(filter),
            intervalMs && `at most every ${intervalMs} ms`].filter(Boolean);

        this.pattern = pattern;
        this.replay = replay;
        this.options = {filter, intervalMs};
        this.totalText = element('span', 'total');
        this.stateText = element('small');
        this.row = element('li', '', element('span', `dot hue${this.hue}`),
            element('span', 'name', element('strong', '', pattern),
                ...limits.map((text) => element('small', '', text)),
                this.stateText), this.totalText, end);
        end.title = `Unsubscribe from ${pattern}`;
        end.setAttribute('aria-label', end.title);
        this.show();
    }

    show() {
        subscriptions.add(this);
        $('subscriptions').append(this.row);
        this.tell('waiting for the server');
    }

    tell(state = this.lastAt ? `last event ${short(this.lastAt)}` : 'live') {
        this.stateText.textContent = state;
        this.totalText.textContent = this.total.toLocaleString('en');
        changed();
    }

    open(replay) {
        return connection.client.subscribe(this.pattern, {
            ...replay && {replay},
            ...this.options,
            confirm: false, // an operator must not suppress a user's push
            onEvent: (event, meta) => this.take(meta),
            onGap: (gap) => {
                this.cursor = gap.to;
                add(gapRow(this.pattern, gap));
            },
            onError: (error) => this.fail(error),
        });
    }

    // Where it stopped, or where it was to begin. Whether the server took it.
    async start() {
        const replay = this.cursor ? {after: this.cursor} : this.replay;
        const asked = this.cursor === null && replay;
        let sub;

        try {
            sub = this.open(replay);
        } catch (error) { // an invalid filter
            tellProblem($('subscribe-problem'),
                error.message.replace(/^weir: ./, (it) => it[6].toUpperCase()));
            this.end();
            return false;
        }
        this.sub = sub;
        this.isReady = false;
        delete this.row.dataset.ready;
        this.beganAt = new Date();
        this.live = null;
        this.tell('waiting for the server');
        this.replays = Boolean(asked);
        try {
            await sub.ready;
        } catch {
            return false; // fail() was told why
        }
        if (this.sub === sub) {
            this.isReady = true;
            this.row.dataset.ready = '';
            this.cursor ??= sub.cursor;
            if (asked) {
                toNewest();
                add(note('replay', element('strong', '', 'Replay'),
                    element('span', '', words(replay)),
                    element('code', '', this.pattern)));
            }
            this.waitForQuiet();
            this.tell();
        }
        return true;
    }

    // A subscription that is refused is told beside the form; one that ends later,
    // between the events. A connection that is refused says so itself.
    fail(error) {
        if (this.sub === null) {
            return;
        }
        if (error.refused) {
            this.stop();
            return;
        }
        const why = explain(error, 'subscribe to', this.pattern);

        if (this.isReady) {
            add(note('bad', element('span', '', why),
                element('code', '', this.pattern)));
        } else {
            tellProblem($('subscribe-problem'), why);
        }
        if (this.sub.closed) {
            this.end();
        }
    }

    take({channel, cursor, text, time, identifier}) {
        const arrived = new Date();

        this.cursor = cursor;
        this.total++;
        this.lastAt = time ?? arrived;
        if (time !== null && time < this.beganAt) {
            if (this.live) {
                remove(this.live);
                this.live = null;
            }
            this.waitForQuiet();
        } else {
            this.markLive();
        }
        addEvent({channel, cursor, text, time, identifier, arrived}, this,
            this.beganAt);
        // A frame's worth of events changes the page once.
        if (!this.telling) {
            this.telling = true;
            setTimeout(() => {
                this.telling = false;
                this.tell();
            }, 16);
        }
    }

    waitForQuiet() {
        clearTimeout(this.quiet);
        if (this.replays) {
            this.quiet = setTimeout(() => this.markLive(), QUIET_MS);
        }
    }

    markLive() {
        clearTimeout(this.quiet);
        if (this.replays && !this.live && this.sub) {
            this.live = element('li', 'note live', 'live from here');
            add(this.live);
        }
    }

    stop() {
        clearTimeout(this.quiet);
        // The client's cursor also passes events that the filter hides.
        this.cursor = this.sub?.cursor ?? this.cursor;
        this.sub = null;
        delete this.row.dataset.ready;
        this.tell('resumes after reconnecting');
    }

    restart(replay) {
        const {sub} = this;

        this.sub = null;
        sub?.unsubscribe();
        if (!subscriptions.has(this)) {
            this.show();
        }
        this.cursor = null;
        this.replay = replay;
        if (connection.client) {
            this.start();
        } else {
            this.stop();
        }
    }

    end() {
        const {sub} = this;
        const next = this.row.nextElementSibling ?? $('subscribe-channel');
        const focused = this.row.contains(document.activeElement);

        clearTimeout(this.quiet);
        this.sub = null;
        subscriptions.delete(this);
        this.row.remove();
        sub?.unsubscribe();
        changed();
        if (focused) {
            (next.querySelector?.('.end') ?? next).focus();
        }
    }
}

// Without a connection they stay, and go on with the next one.
whenChanged(() => {
    for (const subscription of subscriptions) {
        if (connection.client === null && subscription.sub) {
            subscription.stop();
        }
    }
});
