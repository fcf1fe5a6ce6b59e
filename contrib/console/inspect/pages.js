// SPDX-License-Identifier: Apache-2.0
// The pages that inspect connections, channels, events and sinks.

import {channels} from './channels.js';
import {connections} from './connections.js';
import {explain} from './explain.js';
import {sinks} from './sinks.js';

/** @type {import('../kit/kit.js').Page[]} */
export const pages = [connections, channels, explain, sinks];
