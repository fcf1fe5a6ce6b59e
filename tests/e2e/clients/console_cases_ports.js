// SPDX-License-Identifier: Apache-2.0
// Where a production node serves the console: cases for console_cluster.js.
'use strict';

const assert = require('assert');

exports.healthy = {
    async 'the client ports have no console'({world}) {
        for (const node of world.nodes) {
            const response = await fetch(`${node.url}/console`,
                {headers: {'x-api-key': world.adminKey}});

            assert.strictEqual(response.status, 404);
        }
    },
};
