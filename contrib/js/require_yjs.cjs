// SPDX-License-Identifier: Apache-2.0
// What require('weir-client/yjs') loads in a Node that can also require ES
// modules. Yjs has a build for each module system, and the provider must use
// the same one as the application.
'use strict';

// Either build sets this global, to warn of a second copy.
const hasYjs = () => '__ $YJS$ __' in globalThis;

/** @type {{WeirProvider: Function} | undefined} */
let chosen;

function choose() {
    chosen ??= hasYjs() && !(require.resolve('yjs') in require.cache)
        ? require('./yjs.js') : require('./dist/yjs.cjs');
    return chosen;
}

// For an application that loads Yjs later, the class's first use chooses.
/** @type {Function} */
const WeirProvider = new Proxy(function () {}, {
    get: (_, name) => Reflect.get(choose().WeirProvider, name),
    construct: (_, args, target) =>
        Reflect.construct(choose().WeirProvider, args, target),
});

module.exports = hasYjs() ? choose() : {WeirProvider};
