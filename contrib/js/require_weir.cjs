// SPDX-License-Identifier: Apache-2.0
// What require('weir-client') loads in a Node that can also require ES modules:
// the same classes that an import gets.
'use strict';

// Node cannot require a module that an import is still loading. The error's
// code depends on its version.
const STILL_LOADING =
    ['ERR_REQUIRE_ESM_RACE_CONDITION', 'ERR_INTERNAL_ASSERTION'];

function load() {
    try {
        return require('./weir.js');
    } catch (/** @type {any} */ error) {
        if (!STILL_LOADING.includes(error.code)) {
            throw error;
        }
        return require('./dist/weir.cjs');
    }
}

module.exports = load();
