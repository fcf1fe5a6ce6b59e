// SPDX-License-Identifier: Apache-2.0
// Real identity providers, each with one user, and servers beside a node.
'use strict';

const http = require('http');
const path = require('path');
const {spawn} = require('child_process');
const {createRequire} = require('module');
const tap = require('./tap');
const {freePort} = require('./ports');

const client = createRequire(path.join(process.env.clients, 'x.js'));

async function serve(handle) {
    const server = http.createServer(handle);

    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
    return `http://127.0.0.1:${server.address().port}`;
}

async function startProvider() {
    const {default: Provider} = await import(client.resolve('oidc-provider'));
    const issuer = await serve((...both) => provider.callback()(...both));
    const user = {client_id: 'ann', client_secret: 'secret'};
    const provider = new Provider(issuer, {
        clients: [{...user, grant_types: ['client_credentials'],
            redirect_uris: [], response_types: [],
            token_endpoint_auth_method: 'client_secret_post'}],
        ttl: {ClientCredentials: 3600},
        features: {
            clientCredentials: {enabled: true},
            resourceIndicators: {defaultResource: () => 'urn:weir',
                getResourceServerInfo: () =>
                    ({scope: '', accessTokenFormat: 'jwt'})},
        },
    });
    const answer = await fetch(`${issuer}/token`, {method: 'POST',
        body: new URLSearchParams({...user, grant_type: 'client_credentials'})});

    return {issuer, token: (await answer.json()).access_token};
}

async function startPool(cwd) {
    const port = await freePort();
    const url = `http://127.0.0.1:${port}`;
    const user = {username: 'ann@example.org', password: 'Secret-123'};
    const child = spawn(process.execPath,
        [client.resolve('cognito-local/lib/bin/start.js')],
        {cwd, stdio: ['ignore', 'ignore', 'inherit'],
            env: {HOST: '127.0.0.1', PORT: port}});
    const ask = async (what, body) => (await fetch(url, {method: 'POST',
        headers: {'content-type': 'application/x-amz-json-1.1',
            'x-amz-target': `AWSCognitoIdentityProviderService.${what}`},
        body: JSON.stringify(body)})).json().catch(() => null);

    process.on('exit', () => child.kill('SIGKILL'));
    await tap.until(() => fetch(`${url}/health`).catch(() => null), 'the pool');
    const UserPoolId = (await ask('CreateUserPool', {PoolName: 'p'})).UserPool.Id;
    const {ClientId} = (await ask('CreateUserPoolClient',
        {UserPoolId, ClientName: 'web'})).UserPoolClient;
    const {Username} = (await ask('AdminCreateUser', {UserPoolId,
        Username: user.username, MessageAction: 'SUPPRESS'})).User;

    await ask('AdminSetUserPassword',
        {UserPoolId, Username, Password: user.password, Permanent: true});
    await ask('CreateGroup', {UserPoolId, GroupName: 'ann'});
    await ask('AdminAddUserToGroup', {UserPoolId, Username, GroupName: 'ann'});
    return {user, issuer: `${url}/${UserPoolId}`, config: {
        userPoolId: UserPoolId, userPoolClientId: ClientId,
        userPoolEndpoint: url}};
}

module.exports = {serve, startPool, startProvider};
