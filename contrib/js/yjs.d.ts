// SPDX-License-Identifier: Apache-2.0
// Types of yjs.js.
import type {Awareness} from 'y-protocols/awareness';
import type {Doc} from 'yjs';
import type {Weir, WeirError} from './weir.js';

export type Status = 'connecting' | 'connected' | 'disconnected';

export interface ProviderOptions {
    /** With false, the provider waits for connect(). */
    connect?: boolean;
    /** By default, the provider creates one, and destroys it with itself. */
    awareness?: Awareness;
    /** The provider stores no edits and does not compact. */
    readOnly?: boolean;
    /** The least time between two writes, up to 60000. Default: 100. */
    batchMs?: number;
}

export interface ProviderEvents {
    'status'(event: {status: Status}): void;
    'sync'(synced: boolean): void;
    /** The same as "sync". */
    'synced'(synced: boolean): void;
    'saved'(saved: boolean): void;
    /** Any failure other than a lost connection. Without a listener, the
     * provider warns on the console. */
    'error'(error: WeirError): void;
    /** Follows an error that has disconnected the provider. `code` is 4400. */
    'closed'(event: {code: number; reason: string}, provider: WeirProvider):
        void;
    /** A connection or an attempt has failed, and the client tries again. */
    'connection-error'(error: WeirError, provider: WeirProvider): void;
    'connection-close'(event: null, provider: WeirProvider): void;
}

export type Listen = <Name extends keyof ProviderEvents>(name: Name,
    listener: ProviderEvents[Name]) => void;

export class WeirProvider {
    /** `channel` has 2 to 4 segments, such as "/docs/notes". Its namespace
     * needs `keep = latest`, and `presence = true` for awareness. */
    constructor(weir: Weir, channel: string, doc: Doc,
        options?: ProviderOptions);
    /** The channel. */
    readonly roomname: string;
    readonly doc: Doc;
    readonly awareness: Awareness;
    readonly shouldConnect: boolean;
    readonly wsconnected: boolean;
    readonly wsconnecting: boolean;
    /** The provider has loaded the stored document, and is connected to a node
     * that is not isolated. */
    readonly synced: boolean;
    /** Every local edit is known to be stored. Always true with `readOnly`. */
    readonly saved: boolean;
    readonly on: Listen;
    readonly once: Listen;
    readonly off: Listen;
    readonly connect: () => void;
    /** Leaves the client open. Unsent edits get one try if `synced` is true. */
    readonly disconnect: () => void;
    /** Disconnects for good. Destroying the document does this too. */
    readonly destroy: () => void;
    /** Resolves when `synced` and `saved` are true, so it waits through an
     * outage. Rejects if a write fails or the provider is disconnected. */
    readonly flush: () => Promise<void>;
}
