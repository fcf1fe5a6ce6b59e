// SPDX-License-Identifier: Apache-2.0
// A node with all five modes, real providers beside it, and real clients.
'use strict';

const assert = require('assert');
const fs = require('fs');
const path = require('path');
const {execFile, execFileSync} = require('child_process');
const {createRequire} = require('module');
const {json} = require('stream/consumers');
const {promisify} = require('util');
const chromium = require('./browser');
const tap = require('./tap');
const {use} = require('./auth_app');
const {bundle} = require('./bundle');
const {serve, startPool, startProvider} = require('./providers');
const {Weir, program, stopAll} = require('./weir');

const client = createRequire(path.join(process.env.clients, 'x.js'));
const credentials = {accessKeyId: 'ANN', secretAccessKey: 'a/b+c',
    sessionToken: 'd/e=='};
const HOME = '/default/ann/x';

async function start(node, provider, pool, origin) {
    const modes = '[API_KEY, OPENID_CONNECT, AMAZON_COGNITO_USER_POOLS, ' +
        'AWS_LAMBDA, AWS_IAM]';
    const own = (claim) => `publish = ["/default/\${${claim}}/*"]
        subscribe = ["/default/\${${claim}}/*"]`;
    const authorizer = await serve(async (request, response) => {
        const {authorizationToken, requestContext} = await json(request);

        response.end(JSON.stringify({isAuthorized: authorizationToken === 'ann' &&
            (requestContext.channel ?? HOME) === HOME}));
    });

    fs.writeFileSync(`${node.dir}/keys`, `[ann]
        aws_access_key_id = ${credentials.accessKeyId}
        aws_secret_access_key = ${credentials.secretAccessKey}
        aws_session_token = ${credentials.sessionToken}
        weir_publish = /default/ann/*
        weir_subscribe = /default/ann/*`, {mode: 0o600});
    node.config = `cors.allowed_origins = ["${origin}"]
        audit.file = "${node.dir}/audit"
        auth {
            connect = ${modes}; publish = ${modes}; subscribe = ${modes}
            oidc "main" { issuer = "${provider.issuer}"; audience = [urn:weir]
                common_ids = true
                ${own('sub')} }
            user_pool "main" { issuer = "${pool.issuer}"
                client_id = "${pool.config.userPoolClientId}"
                common_ids = true
                ${own('cognito:groups')} }
            lambda { url = "${authorizer}" }
            iam { credentials_file = "${node.dir}/keys" }
        }`;
    await node.start();
}

// Both give the header fields for a request.
const signers = {
    async aws4fetch(url, method, headers, body) {
        const signed = await new (client('aws4fetch').AwsV4Signer)({url: url.href,
            method, headers, body, ...credentials, service: 'appsync',
            region: 'eu-west-1'}).sign();

        return {...Object.fromEntries(signed.headers), host: url.host};
    },
    async smithy(url, method, headers, body) {
        return (await new (client('@smithy/signature-v4').SignatureV4)({
            credentials, service: 'appsync', region: 'eu-west-1',
            sha256: client('@aws-crypto/sha256-js').Sha256,
        }).sign({method, body, path: url.pathname,
            query: Object.fromEntries(url.searchParams),
            headers: {...headers, host: url.hostname}})).headers;
    },
};

async function signs(node, sign) {
    const usual = {'accept': 'application/json,  text/javascript',
        'content-encoding': 'amz-1.0', 'content-type': 'application/json'};
    const event = new URL('/event', node.url);
    const pairs = (body) => sign(event, 'POST', usual, JSON.stringify(body));
    const status = async (url, method, body) => {
        const {host, ...headers} = await sign(url, method, usual, body);

        return (await fetch(url, {method, body, headers})).status;
    };
    const publish = {channel: HOME, events: ['"<é>"']};
    const header = Buffer.from(JSON.stringify(await pairs({})));
    const socket = new (client('ws'))(`${event}/realtime`,
        ['aws-appsync-event-ws', `header-${header.toString('base64url')}`]);
    const types = [];

    socket.on('message', (text) => types.push(JSON.parse(text).type));
    await new Promise((resolve) => socket.on('open', resolve));
    for (const [type, body] of [['subscribe', {channel: HOME}],
        ['publish', publish]]) {
        socket.send(JSON.stringify(
            {type, id: type, ...body, authorization: await pairs(body)}));
        await tap.until(() => types.includes(`${type}_success`), type);
    }
    socket.close();
    assert.deepStrictEqual([
        await status(event, 'POST', JSON.stringify(publish)),
        await status(event, 'POST',
            JSON.stringify({...publish, channel: '/default/b'})),
        await status(new URL('/event/stream?last=1&channel=/default/ann/*' +
            '&odd=a%20b%2B(é)!~&empty=', node.url), 'HEAD'),
    ], [200, 403, 200]);
}

async function inPages(node, apps, origin) {
    const env = {...process.env, HOME: node.dir};
    const content = bundle(client,
        ['aws-amplify', 'aws-amplify/data', 'aws-amplify/auth']);

    execFileSync(program, ['dev', 'trust', '--browsers', node.dir], {env});
    const browser = await client('playwright-core').chromium
        .launchPersistentContext(`${node.dir}/profile`,
            {...chromium.options(), env});
    const page = await browser.newPage();
    const visit = async (url, app) => {
        await page.goto(url);
        await page.addScriptTag({content});
        return page.evaluate(use, app);
    };

    for (const app of apps) {
        await tap.run(`aws-amplify in Chromium: ${app.mode}`, async () =>
            assert.deepStrictEqual(await visit(origin, app), app.heard));
    }
    await tap.run('a page of another origin is not let in', async () => {
        await assert.rejects(visit(await serve(blank), apps[0]));
        await tap.until(() => fs.readFileSync(`${node.dir}/audit`)
            .includes('origin is not allowed'), 'why');
    });
    await browser.close();
}

function blank(request, response) {
    response.setHeader('content-type', 'text/html');
    response.end('<!DOCTYPE html>');
}

(async () => {
    const node = new Weir('');
    const [provider, pool, origin] = await Promise.all(
        [startProvider(), startPool(node.dir), serve(blank)]);

    await start(node, provider, pool, origin);
    const apps = [
        {mode: 'apiKey', apiKey: node.issue('--valid=1h', '--publish', HOME,
            '--subscribe', HOME)},
        {mode: 'oidc', token: provider.token}, {mode: 'userPool', pool},
        {mode: 'iam', credentials}, {mode: 'lambda', token: 'ann'},
    ].map((app) => ({...app, url: node.tlsUrl, home: HOME, heard: [
        '<é/\n>', {by: 'post'}, app.mode === 'iam' ? 'AccessDeniedException'
            : 'UnauthorizedException']}));

    for (const app of apps) {
        await tap.run(`aws-amplify: ${app.mode}`, async () => {
            const {stdout} = await promisify(execFile)(process.execPath,
                [path.join(__dirname, 'auth_app.js'), JSON.stringify(app)],
                {env: {...process.env, NODE_EXTRA_CA_CERTS: node.ca},
                    timeout: tap.SETTLE_MS});

            assert.deepStrictEqual(JSON.parse(stdout), app.heard);
        });
    }
    for (const [name, sign] of Object.entries(signers)) {
        await tap.run(`${name} signs`, () => signs(node, sign));
    }
    if (chromium.absent) {
        tap.report(`aws-amplify in Chromium # SKIP ${chromium.absent}`);
    } else {
        await inPages(node, apps, origin);
    }
    await tap.run('every node ends cleanly', stopAll);
    tap.end();
})();
