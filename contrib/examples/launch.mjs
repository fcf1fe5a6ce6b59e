// SPDX-License-Identifier: Apache-2.0
// Runs the example in the current directory: a development node with its
// weir.conf, and a web server with its index.html and its bundled script.
// The environment can set WEIR, the program, and PORT, the web server's port.
import {execFileSync, spawn} from 'node:child_process';
import {once} from 'node:events';
import {readFileSync} from 'node:fs';
import {createServer} from 'node:http';
import {createRequire} from 'node:module';
import {resolve} from 'node:path';
import {createInterface} from 'node:readline';

const DATA = '.weir';
const program = process.env.WEIR ?? 'weir';

/**
 * Starts a node that ends with this process. `apiKey` is for the backend.
 * @param {string[]} permissions Of `pageKey`, as options of `weir key issue`.
 * @returns {Promise<{url: string, apiKey: string, pageKey: string}>}
 */
export async function startNode(permissions) {
    const node = spawn(program, ['serve', '--dev', DATA, '--config',
        'weir.conf', '--listen', '127.0.0.1:0', '--tls-listen', '127.0.0.1:0'],
    {stdio: ['ignore', 'pipe', 'inherit']});

    node.on('error', (error) => {
        console.error(`Cannot start weir (${error.message}). Install it, or ` +
            'set WEIR to the absolute path of the program.');
        process.exit(1);
    });
    node.on('exit', (status) => process.exit(status ?? 1));
    for (const name of ['exit', 'SIGINT', 'SIGTERM']) {
        process.on(name, () => node.kill());
    }
    const [ready] = await once(createInterface(node.stdout), 'line');

    return {
        url: ready.split(' ')[2],
        apiKey: readFileSync(`${DATA}/dev/api-key`, 'utf8').trim(),
        pageKey: execFileSync(program, ['key', 'issue', '--issuer',
            `${DATA}/dev/issuer`, '--id', 'page', ...permissions],
        {encoding: 'utf8'}).trim(),
    };
}

/**
 * Serves index.html, `script` as /page.js, and the options of the page's client
 * as /weir.json.
 * @param {{url: string, pageKey: string}} node
 * @param {string} script
 * @param {import('node:http').RequestListener} [backend] Gets other requests.
 */
export async function serve({url, pageKey}, script,
    backend = (_, response) => response.writeHead(404).end()) {
    const esbuild = createRequire(resolve('package.json'))('esbuild');
    const {outputFiles} = await esbuild.build({entryPoints: [script],
        bundle: true, format: 'esm', jsx: 'automatic', write: false});
    const files = new Map([
        ['/', ['text/html', readFileSync('index.html', 'utf8')]],
        ['/page.js', ['text/javascript', outputFiles[0].text]],
        ['/weir.json',
            ['application/json', JSON.stringify({url, apiKey: pageKey})]],
    ]);
    const server = createServer((request, response) => {
        const [type, body] = files.get(String(request.url).split('?')[0]) ?? [];

        if (type) {
            response.setHeader('content-type', `${type}; charset=utf-8`);
            response.end(body);
        } else {
            backend(request, response);
        }
    }).listen(Number(process.env.PORT ?? 8000), '127.0.0.1');

    await once(server, 'listening');
    const {port} =
        /** @type {import('node:net').AddressInfo} */ (server.address());

    console.log(`Open http://127.0.0.1:${port}/ in two windows.`);
}
