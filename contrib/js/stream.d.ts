// SPDX-License-Identifier: Apache-2.0
// An EventSource for weir. In a browser, importing this module also defines
// the element <weir-stream>.

export interface WeirEventSourceOptions {
    /** Send cookies to another origin. */
    withCredentials?: boolean;
    /** A route of the application whose response to GET sets the cookie. */
    renew?: string | URL;
}

/** It is final if the source's `readyState` is `CLOSED`. */
export interface WeirErrorEvent extends Event {
    /** The HTTP status of the stream or the renewal, or 0 without one. */
    readonly status: number;
    readonly message: string;
    /** The response seems to come from a proxy that has no route. */
    readonly foreign: boolean;
}

export interface WeirEventSourceEventMap {
    open: Event;
    renew: Event;
    error: WeirErrorEvent;
}

type EventOf<Name> = Name extends keyof WeirEventSourceEventMap
    ? WeirEventSourceEventMap[Name] : MessageEvent<string>;

export class WeirEventSource extends EventTarget {
    static readonly CONNECTING: 0;
    static readonly OPEN: 1;
    static readonly CLOSED: 2;
    readonly CONNECTING: 0;
    readonly OPEN: 1;
    readonly CLOSED: 2;
    readonly url: string;
    readonly withCredentials: boolean;
    readonly readyState: number;
    /** The cursor from which the stream continues. */
    readonly lastEventId: string;
    onopen: ((event: Event) => void) | null;
    onmessage: ((event: MessageEvent<string>) => void) | null;
    onerror: ((event: WeirErrorEvent) => void) | null;

    constructor(url: string | URL, options?: WeirEventSourceOptions);
    addEventListener<Name extends string>(
        type: Name, listener: (event: EventOf<Name>) => void,
        options?: Parameters<EventTarget['addEventListener']>[2]): void;
    addEventListener(...all: Parameters<EventTarget['addEventListener']>): void;
    removeEventListener<Name extends string>(
        type: Name, listener: (event: EventOf<Name>) => void,
        options?: Parameters<EventTarget['removeEventListener']>[2]): void;
    removeEventListener(
        ...all: Parameters<EventTarget['removeEventListener']>): void;
    close(): void;
}
