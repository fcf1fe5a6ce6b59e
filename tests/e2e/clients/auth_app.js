// SPDX-License-Identifier: Apache-2.0
// An application on aws-amplify in one mode, for Node and for a page: what it
// hears of its own two publishes, and what it is told where it may not.
'use strict';

async function use({url, mode, home, apiKey, token, credentials, pool}) {
    const load = globalThis.load ?? require;
    const {Amplify} = load('aws-amplify');
    const {events} = load('aws-amplify/data');
    const {decodeJWT, signIn} = load('aws-amplify/auth');
    const options = mode === 'lambda' ? {authToken: token} : {};
    const API = {Events: {endpoint: `${url}/event`, region: 'us-east-1',
        defaultAuthMode: mode, apiKey}};
    const heard = [];

    if (pool) {
        Amplify.configure({API, Auth: {Cognito: pool.config}});
        await signIn({...pool.user,
            options: {authFlowType: 'USER_PASSWORD_AUTH'}});
    } else {
        Amplify.configure({API}, {Auth: {
            tokenProvider: {getTokens: async () =>
                (mode === 'oidc' ? {accessToken: decodeJWT(token)} : null)},
            credentialsProvider: {
                getCredentialsAndIdentityId: async () => ({credentials})},
        }});
    }
    const own = await events.connect(home, options);

    await own.subscribe({next: ({event}) => heard.push(event),
        error: (error) => heard.push(error)}, options).ready;
    await own.publish('<é/\n>', options);
    await events.post(home, {by: 'post'}, options);
    while (heard.length < 2) {
        await new Promise((resolve) => setTimeout(resolve, 10));
    }
    const other = await events.connect('/default/other/x', options);

    heard.push(await other.subscribe({next() {}, error() {}}, options).ready
        .catch((error) => error.message.match(/\w+Exception|Unauthorized/)[0]));
    return heard;
}

module.exports = {use};

if (require.main === module) {
    globalThis.load = require('module').createRequire(
        `${process.env.clients}/x.js`);
    globalThis.WebSocket = load('ws');
    use(JSON.parse(process.argv[2])).then((heard) => process.stdout.write(
        JSON.stringify(heard), () => process.exit(0)));
}
