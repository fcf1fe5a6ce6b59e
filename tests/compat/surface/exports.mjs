// SPDX-License-Identifier: Apache-2.0
// Prints the exports of the module at the URL in the first argument, and the
// public methods and accessors of its classes, one a line.
import console from 'node:console';
import process from 'node:process';

const BUILT_IN = ['constructor', 'length', 'name', 'prototype'];
const library = await import(process.argv[2]);

for (const [name, value] of Object.entries(library)) {
    console.log(name);
    if (name === 'default' || !value?.prototype) {
        continue;
    }
    for (const [owner, object] of [[name, value],
        [`${name}.prototype`, value.prototype]]) {
        for (const key of Reflect.ownKeys(object)) {
            if (!BUILT_IN.includes(key)) {
                console.log(`${owner}.${key.description ?? key}`);
            }
        }
    }
}
