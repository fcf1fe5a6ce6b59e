// SPDX-License-Identifier: Apache-2.0
// What require('weir-client/yjs') loads in a Node that can also require ES
// modules. Yjs has a build for each module system, and the provider must use
// the same one as the application.
'use strict';

// Either build sets this global, to warn of a second copy.
const imported = '__ $YJS$ __' in globalThis &&
    !(require.resolve('yjs') in require.cache);

module.exports = imported ? require('./yjs.js') : require('./dist/yjs.cjs');
