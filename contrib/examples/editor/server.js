// SPDX-License-Identifier: Apache-2.0
// A shared document needs no backend. All pages share one key here;
// doc/build/documents.md gives each user a token instead.
import {serve, startNode} from '../launch.mjs';

const node =
    await startNode(['--subscribe', '/docs/*', '--publish', '/docs/*']);

await serve(node, 'page.js');
