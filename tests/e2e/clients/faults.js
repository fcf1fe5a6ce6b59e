// SPDX-License-Identifier: Apache-2.0
// Three nodes behind a proxy, a backend that publishes numbers all the time,
// and applications on aws-amplify that must get each number through every
// fault. aws-amplify waits five seconds before it reconnects.
'use strict';

const assert = require('assert');
const fs = require('fs');
const net = require('net');
const path = require('path');
const tls = require('tls');
const {execFileSync, fork} = require('child_process');
const {once} = require('events');
const {createRequire} = require('module');
const chromium = require('./browser');
const tap = require('./tap');
const {bundle} = require('./bundle');
const {listen} = require('./faults_app');
const {freePort} = require('./ports');
const {serve} = require('./providers');
const {Weir, program, stopAll} = require('./weir');

const client = createRequire(path.join(process.env.clients, 'x.js'));
const CHANNEL = '/default/faults';
const PUBLISH_PAUSE_MS = 50;

// Five seconds, and more on a machine whose timeouts are scaled.
const DUPLICATE_WINDOW_MS = tap.RESPONSE_MS / 2;
const SHORT_TOKEN_MS = tap.RESPONSE_MS / 2;

// A load balancer that terminates TLS and sends new connections to `target`.
class Proxy {
    links = [];
    accepted = 0;

    async start(target) {
        const server = tls.createServer({
            cert: fs.readFileSync(target.file('server.pem')),
            key: fs.readFileSync(target.file('server-key.pem')),
        }, (front) => this.link(front));

        this.target = target;
        await once(server.listen(0, '127.0.0.1'), 'listening');
        this.url = `https://127.0.0.1:${server.address().port}`;
        return this;
    }

    link(front) {
        const {hostname, port} = new URL(this.target.url);
        const back = net.connect(port, hostname);
        const link = {front, back, swallows: false};

        for (const [from, to] of [[front, back], [back, front]]) {
            from.on('data', (bytes) => link.swallows || to.write(bytes));
            from.on('close', () => link.swallows || to.end());
            from.on('error', () => {}); // a close follows
        }
        this.links.push(link);
        this.accepted++;
    }

    // Both sides keep a healthy TCP connection, but nothing gets through.
    swallow() {
        for (const link of this.links) {
            link.swallows = true;
        }
    }

    // A node whose traffic is swallowed does not learn of the cut.
    cut() {
        for (const {front, back, swallows} of this.links) {
            front.destroy();
            if (!swallows) {
                back.destroy();
            }
        }
    }
}

// An identity provider with one user. It also serves the application's page.
class Provider {
    lifeMs = 3600000;
    expiresAt = 0; // of the last token

    async start() {
        const {SignJWT, exportJWK, generateKeyPair} = client('jose');
        const {publicKey, privateKey} = await generateKeyPair('ES256');
        const keys = JSON.stringify({keys: [await exportJWK(publicKey)]});
        const token = () => {
            const exp = Math.ceil((Date.now() + this.lifeMs) / 1000);

            this.expiresAt = exp * 1000;
            return new SignJWT({iss: 'shop', sub: 'ann', aud: 'web', exp})
                .setProtectedHeader({alg: 'ES256'}).sign(privateKey);
        };

        this.url = await serve(async ({url}, response) => {
            response.setHeader('cache-control', 'no-store');
            response.end(url === '/token' ? await token()
                : url === '/keys' ? keys : '<!DOCTYPE html>');
        });
        return this;
    }
}

function post(node, key, channel, number) {
    return fetch(`${node.url}/event`, {method: 'POST',
        headers: {'x-api-key': key, 'idempotency-key': `${number}`},
        body: JSON.stringify({channel, events: [JSON.stringify({number})]}),
    }).then(async (response) => {
        await response.text();
        return response.ok;
    });
}

class Publisher {
    number = 0; // the one that is being published
    stopped = false;

    async run(node, key) {
        while (!this.stopped) {
            this.number += await post(node, key, CHANNEL, this.number) ? 1 : 0;
            await tap.pause(PUBLISH_PAUSE_MS);
        }
    }
}

async function startCluster(provider) {
    const nodes = [new Weir(), new Weir(), new Weir()];
    const secret = path.join(nodes[0].dir, 'secret');
    const config = path.join(nodes[0].dir, 'auth.conf');
    const modes = '[API_KEY, OPENID_CONNECT]';
    const addresses = [];

    fs.writeFileSync(secret, execFileSync(program, ['key', 'secret']),
        {mode: 0o600});
    fs.writeFileSync(config, `auth { connect = ${modes}; subscribe = ${modes}
        oidc "shop" { issuer = shop; client_id = web
            publish = ["*"]; subscribe = ["*"]
            jwks = "${provider.url}/keys" } }`);
    while (addresses.length < nodes.length) {
        addresses.push(`127.0.0.1:${await freePort()}`);
    }
    await Promise.all(nodes.map((node, index) => {
        node.options = ['--config', config, '--cluster-secret-file', secret,
            '--cluster-listen', addresses[index],
            '--join', addresses.filter((_, i) => i !== index).join(',')];
        return node.start();
    }));
    for (const [index, node] of nodes.entries()) {
        await tap.until(() => post(node, nodes[0].key, '/default/up', index),
            'the cluster');
    }
    return nodes;
}

async function startInNode(name, options, ca) {
    const child = fork(path.join(__dirname, 'faults_app.js'),
        [JSON.stringify(options)],
        {env: {...process.env, NODE_EXTRA_CA_CERTS: ca}});
    const reply = async () =>
        (await tap.within(tap.SETTLE_MS, once(child, 'message'), name))[0];

    await reply();
    return {name, stop: () => child.kill(), records() {
        child.send('records');
        return reply();
    }};
}

async function startInChromium(name, options, origin) {
    const browser =
        await client('playwright-core').chromium.launch(chromium.options());
    const page = await browser.newPage({ignoreHTTPSErrors: true});

    // On a machine with only loopback, Chromium reports that it is offline, and
    // aws-amplify would wait for a network.
    await page.addInitScript(
        "Object.defineProperty(navigator, 'onLine', {value: true})");
    await page.goto(origin);
    await page.addScriptTag({content: bundle(client,
        ['aws-amplify', 'aws-amplify/data', 'aws-amplify/auth'])});
    await page.evaluate(listen, options);
    return {name, stop: () => browser.close(),
        records: () => page.evaluate('records')};
}

// Follows one subscription from fault to fault.
class Checker {
    checked = 0; // deliveries
    next = 0; // the number that is due
    lastAt = new Map(); // by number

    // An event may come again only if it last came at `repeatsFrom` or later.
    // Returns what is wrong.
    check(deliveries, repeatsFrom) {
        const faults = [];

        for (const {number, at} of deliveries.slice(this.checked)) {
            if (number > this.next) {
                faults.push(`missed ${this.next} to ${number - 1}`);
            } else if (number < this.next &&
                !(this.lastAt.get(number) >= repeatsFrom)) {
                faults.push(`got ${number} again or late`);
            }
            this.next = Math.max(this.next, number + 1);
            this.lastAt.set(number, at);
        }
        this.checked = deliveries.length;
        return faults;
    }
}

// Waits until every subscription has an event that is published from now on,
// and checks all that came before it.
async function catchUp(apps, publisher, repeatsFrom) {
    const wanted = publisher.number + 1;
    const faults = [];

    for (const app of apps) {
        const records = await tap.until(async () => {
            await tap.pause(PUBLISH_PAUSE_MS);
            const now = await app.records();

            return now.every(({deliveries, errors}) => errors.length > 0 ||
                deliveries.at(-1)?.number >= wanted) && now;
        }, `${app.name}: event ${wanted}`);

        app.checkers ??= records.map(() => new Checker());
        for (const [i, {authMode, deliveries, errors}] of records.entries()) {
            faults.push(...[...errors,
                ...app.checkers[i].check(deliveries, repeatsFrom)]
                .map((fault) => `${app.name}, ${authMode}: ${fault}`));
        }
    }
    assert(faults.length === 0, faults.join('\n'));
}

async function runFaults({nodes, proxy, provider, publisher, apps}) {
    const survive = (name, next, cause, {orderly} = {}) =>
        tap.run(name, async () => {
            const {accepted} = proxy;
            const repeatsFrom =
                orderly ? Infinity : Date.now() - DUPLICATE_WINDOW_MS;

            proxy.target = next;
            await cause();
            await catchUp(apps, publisher, repeatsFrom);
            assert(proxy.accepted >= accepted + apps.length, 'all reconnect');
        });

    await tap.run('events arrive', () => catchUp(apps, publisher, Infinity));
    await survive('nothing is missed when the connection is cut', nodes[1],
        () => proxy.cut());
    await survive('nothing is missed when the proxy swallows events', nodes[0],
        async () => {
            const last = publisher.number + 20;

            proxy.swallow();
            await tap.until(() => publisher.number > last, 'swallowed events');
            proxy.cut();
        });
    // So that this connection has events that are too old to come again.
    await tap.pause(DUPLICATE_WINDOW_MS + 1000);
    provider.lifeMs = SHORT_TOKEN_MS;
    await survive('nothing is missed when the node is killed', nodes[1],
        () => nodes[0].stop('SIGKILL'));
    provider.lifeMs = 3600000;
    const {expiresAt} = provider;

    await survive('nothing is missed or repeated when the token expires',
        nodes[2], () => tap.pause(expiresAt + 1000 - Date.now()),
        {orderly: true});
}

(async () => {
    const provider = await new Provider().start();
    const nodes = await startCluster(provider);
    const proxy = await new Proxy().start(nodes[0]);
    const options = (...modes) => ({url: proxy.url, apiKey: nodes[0].key,
        tokenUrl: `${provider.url}/token`, channel: CHANNEL, modes});
    const apps = await Promise.all([
        startInNode('Node', options('oidc'), nodes[0].ca),
        // The first subscription's credential is also the connection's.
        startInNode('Node with two modes', options('apiKey', 'oidc'),
            nodes[0].ca),
        ...chromium.absent ? []
            : [startInChromium('Chromium', options('oidc'), provider.url)],
    ]);
    const publisher = new Publisher();
    const publishing = publisher.run(nodes[2], nodes[0].key);

    if (chromium.absent) {
        tap.report(`aws-amplify in Chromium # SKIP ${chromium.absent}`);
    }
    await runFaults({nodes, proxy, provider, publisher, apps});
    publisher.stopped = true;
    await publishing;
    await Promise.all(apps.map((app) => app.stop()));
    for (const {back} of proxy.links) {
        back.destroy();
    }
    await tap.run('every node ends cleanly', stopAll);
    tap.end();
})();
