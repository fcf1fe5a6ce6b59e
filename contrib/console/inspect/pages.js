// SPDX-License-Identifier: Apache-2.0
// The pages that inspect connections, channels, events and sinks.

/** @type {import('../kit/kit.js').Page[]} */
export const pages = [];
