// SPDX-License-Identifier: Apache-2.0
// The named exports of weir.js. build.mjs adds Weir as the default export.
export {Weir} from './client.js';
export {ApiKeyRefusedError, WeirError} from './errors.js';
export {channelSegment} from './segment.js';
export {Subscription} from './subscription.js';
