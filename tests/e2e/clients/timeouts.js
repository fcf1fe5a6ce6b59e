// SPDX-License-Identifier: Apache-2.0
// How long tests wait before they report a hang: the limits of
// lib/timeouts.py, in milliseconds.
'use strict';

const SCALE = Number(process.env.WEIR_TEST_TIMEOUT_SCALE || 1);

module.exports = {
    RESPONSE_MS: Math.ceil(10000 * SCALE),
    SETTLE_MS: Math.ceil(60000 * SCALE),
    HANG_MS: Math.ceil(240000 * SCALE),
};
