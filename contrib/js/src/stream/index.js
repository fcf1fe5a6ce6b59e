// SPDX-License-Identifier: Apache-2.0
// The entry from which build.mjs generates stream.js.
import {WeirStreamElement} from './element.js';

export {WeirEventSource} from './event_source.js';

if (globalThis.customElements && !customElements.get('weir-stream')) {
    customElements.define('weir-stream', WeirStreamElement);
}
