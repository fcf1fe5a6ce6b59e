// SPDX-License-Identifier: Apache-2.0
// A node for development in the place of AWS, for the CDK and the SDK.
'use strict';

const assert = require('assert');
const fs = require('fs');
const http = require('http');
const path = require('path');
const {createRequire} = require('module');
const {json} = require('stream/consumers');
const {promisify} = require('util');
const tap = require('./tap');
const {serve, startPool, startProvider} = require('./providers');
const {Weir, program, stopAll} = require('./weir');

const execFile = promisify(require('child_process').execFile);
const client = createRequire(path.join(process.env.clients, 'x.js'));
const equal = assert.deepStrictEqual;
const node = new Weir();

function credentials() {
    const text = fs.readFileSync(node.file('aws-credentials'), 'utf8');

    return {accessKeyId: text.match(/_id = (.*)/)[1],
        secretAccessKey: text.match(/_key = (.*)/)[1]};
}

// The CDK's linter takes nine tenths of a synthesis and changes no template.
async function runNode(script, argument) {
    return (await execFile(process.execPath,
        [path.join(__dirname, script), JSON.stringify(argument)],
        {env: {...process.env, NODE_EXTRA_CA_CERTS: node.ca,
            CDK_VALIDATION: 'false'},
            timeout: tap.HANG_MS})).stdout;
}

async function weir(...words) {
    return JSON.parse((await execFile(program, [...words, '--json'], {env: {
        WEIR_ADMIN_URL: node.adminUrl, WEIR_API_KEY: node.key}})).stdout);
}

// At the app's own domain; the status, and what the channel has last.
async function publish(key, channel, event) {
    const ask = (method, query, body) => new Promise((resolve, reject) => http
        .request(`${node.url}/event${query}`, {method, headers:
            {'host': 'events.example.org', 'x-api-key': key}}, resolve)
        .on('error', reject).end(body));
    const answer = await ask('POST', '', JSON.stringify(
        {channel, events: [JSON.stringify(event)]}));
    const past = await json(await ask('GET', `?channel=${channel}&last=1`));

    answer.resume();
    return [answer.statusCode, past.events?.[0]?.event];
}

async function cdk() {
    const [provider, pool, backend] = await Promise.all([startProvider(),
        startPool(node.dir), serve(async (request, response) => {
            const {authorizationToken, events} = await json(request);

            response.end(JSON.stringify(events
                ? {events: events.map(({id}) => ({id, payload: 'hooked'}))}
                : {isAuthorized: authorizationToken === 'ann'}));
        })]);
    const out = path.join(node.dir, 'cdk.out');
    const synth = (second) => runNode('provision_app.js',
        {dir: node.dir, issuer: provider.issuer, second});
    const apply = (...more) => weir('apply', out, '--lambda',
        `Authorizer=${backend}`, '--lambda', `Hook=${backend}`, '--resource',
        `PoolD3F588B8=${pool.issuer}`, ...more);
    const actions = ({changes}) => changes.map(
        ({action, type}) => `${action} ${type.split('::')[2]}`).sort();
    let outputs;

    await tap.run('an app of the CDK is applied, and again', async () => {
        await synth(false);
        const first = await apply();

        outputs = first.outputs;
        equal(actions(first), ['Api', 'ApiKey', 'ChannelNamespace',
            'ChannelNamespace', 'ChannelNamespace', 'DataSource', 'DomainName',
            'DomainNameApiAssociation'].map((type) => `create ${type}`));
        equal(outputs.Custom, 'https://events.example.org/event');
        for (const words of ['AWS::Cognito::UserPool is', 'LogConfig is',
            'CertificateArn is', 'AWS::Lambda::Function is']) {
            assert(first.notes.some((note) => note.line > 1 && note.logicalId &&
                note.message.startsWith(`${words} ignored`)), words);
        }
        equal(await apply(), {...first, changes: []});
    });
    for (const app of [{mode: 'apiKey'}, {mode: 'iam', credentials: credentials()},
        {mode: 'userPool', pool}, {mode: 'oidc', token: provider.token},
        {mode: 'lambda', token: 'ann'}]) {
        await tap.run(`aws-amplify uses its outputs: ${app.mode}`, async () =>
            equal(JSON.parse(await runNode('auth_app.js', {...app,
                apiKey: outputs.Key, url: `https://${outputs.Http}`,
                home: '/default/ann/x'})),
            ['<é/\n>', {by: 'post'}, 'Unauthorized']));
    }
    await tap.run('its asset and its function handle events', async () => equal([
        await publish(outputs.Key, '/orders/a', 7),
        await publish(outputs.Key, '/direct/a', 7)], [[200, 14], [200, 'hooked']]));
    await tap.run('it is changed, and keeps its outputs', async () => {
        await synth(true);
        const second = await apply();

        equal(actions(second), ['delete ChannelNamespace', 'delete DataSource',
            'update ChannelNamespace']);
        equal([second.outputs, await publish(outputs.Key, '/orders/a', 7),
            await publish(outputs.Key, '/direct/a', 7)],
        [outputs, [200, 21], [401, undefined]]);
    });
    await tap.run('it is deleted', async () => {
        equal((await apply('--delete')).changes.length, 6);
        equal(await publish(outputs.Key, '/orders/a', 7), [401, undefined]);
    });
}

async function stages() {
    const [one, two] = [1, 2].map((n) => path.join(node.dir, `${n}.out`));
    const flags = ['--lambda', 'Hook=http://127.0.0.1:9', '--resource',
        'Table=orders', '--dynamodb-endpoint', 'http://127.0.0.1:9'];
    const all = ['Dev-Data', 'Dev-Main', 'Dev-More'];

    await tap.run('the stacks of a stage are applied together', async () => {
        await runNode('provision_stacks.js', {dir: node.dir});
        const plan = await weir('apply', one, '--plan');
        const {stacks, changes, notes, outputs} =
            await weir('apply', one, ...flags);
        const url = `${node.url}/apis/${outputs.Id}/event`;
        const headers = {'x-api-key': outputs.Key};

        equal([stacks, changes.length, plan.changes.length], [all, 6, 6]);
        equal(notes.filter((note) => note.action), []);
        for (const [channel, event] of [['/double/a', 8], ['/more/a', 4]]) {
            await (await fetch(url, {method: 'POST', headers,
                body: JSON.stringify({channel, events: ['4']})})).json();
            equal((await (await fetch(`${url}?channel=${channel}`, {headers}))
                .json()).events.map((e) => e.event), [event]);
        }
        equal((await weir('apply', one, ...flags)).changes, []);
    });
    await tap.run('--stack selects among stages', async () => {
        await assert.rejects(weir('apply', two), /: Dev.Main Prod.Main\n/);
        equal((await weir('diff', two, '--stack', 'Prod/Main')).stacks,
            ['Prod-Data', 'Prod-Main']);
    });
    await tap.run('--stack keeps the flags of the other stacks', async () => {
        const {stacks, changes} =
            await weir('apply', two, '--stack', 'Dev-More');

        equal([stacks, changes], [['Dev-More'], []]);
    });
    await tap.run('the stacks are deleted in reverse order', async () => {
        const {stacks, changes} = await weir('apply', one, '--delete');

        equal([stacks.reverse(), changes.length], [all, 6]);
    });
}

async function sdk() {
    const all = client('@aws-sdk/client-appsync');
    const options = {endpoint: node.adminUrl, region: 'eu-west-1', maxAttempts: 1};
    const aws = new all.AppSync({...options, credentials: credentials()});
    const refused = (name, status, asked) => assert.rejects(asked, (error) => {
        equal([error.name, error.$metadata.httpStatusCode], [name, status]);
        assert(error instanceof all[name] && error.message.length > 12, error);
        return true;
    });
    const bad = (asked) => refused('BadRequestException', 400, asked);
    const missing = (asked) => refused('NotFoundException', 404, asked);
    const listed = async (paginate, input, member) => {
        const pages = [];

        for await (const page of paginate({client: aws, pageSize: 25}, input)) {
            pages.push(page[member].length);
        }
        return pages;
    };
    const byKey = [{authType: 'API_KEY'}];
    const byIam = [{authType: 'AWS_IAM'}];
    const eventConfig = {authProviders: byKey, connectionAuthModes: byKey,
        defaultPublishAuthModes: byKey, defaultSubscribeAuthModes: byKey};
    const nowS = Math.floor(Date.now() / 1000);
    const {api} = await aws.createApi({name: 'a b', ownerContact: 'Team',
        eventConfig, tags: {a: 'b'}});
    const {apiId} = api;

    await tap.run('the SDK: APIs', async () => {
        assert.match(apiId, /^[a-z0-9]{26}$/);
        assert(Math.abs(api.created / 1000 - nowS) < 600);
        equal([api.eventConfig, api.tags, api.apiArn.split(':')[5]],
            [eventConfig, {a: 'b'}, `apis/${apiId}`]);
        equal((await aws.getApi({apiId})).api, api);
        const {ownerContact, ...rest} = api;

        equal((await aws.updateApi({apiId, name: 'c', eventConfig})).api,
            {...rest, name: 'c'});
        for (let n = 0; n < 25; n++) {
            await aws.createApi({name: 'many', eventConfig});
        }
        equal(await listed(all.paginateListApis, {}, 'apis'), [25, 2]);
        await bad(aws.listApis({maxResults: 26}));
        await bad(aws.listApis({nextToken: 'none'}));
        await bad(aws.createApi({name: 'a', ownerContact: 'a@b', eventConfig}));
        await bad(aws.updateApi({apiId, name: 'a',
            eventConfig: {...eventConfig, connectionAuthModes: byIam}}));
        await bad(aws.createApi({name: 'a',
            eventConfig: {...eventConfig, connectionAuthModes: []}}));
        await missing(aws.getApi({apiId: 'none'}));
        await missing(aws.updateApi({apiId: 'none', name: 'a', eventConfig}));
        await refused('UnauthorizedException', 401, new all.AppSync({...options,
            credentials: {...credentials(), secretAccessKey: 'x'}}).listApis({}));
    });
    await tap.run('the SDK: data sources', async () => {
        const source = {apiId, name: 'fn', type: 'AWS_LAMBDA',
            lambdaConfig: {lambdaFunctionArn: 'arn:aws:lambda:r:1:function:f'}};
        const {dataSource} = await aws.createDataSource(source);

        equal([dataSource.lambdaConfig, dataSource.dataSourceArn],
            [source.lambdaConfig, `${api.apiArn}/datasources/fn`]);
        equal((await aws.getDataSource(source)).dataSource, dataSource);
        equal((await aws.updateDataSource({...source, description: 'd'}))
            .dataSource, {...dataSource, description: 'd'});
        await aws.createDataSource({apiId, name: 'none', type: 'NONE'});
        equal(await listed(all.paginateListDataSources, {apiId}, 'dataSources'),
            [2]);
        await aws.deleteDataSource({apiId, name: 'none'});
        await bad(aws.createDataSource(source));
        await bad(aws.createDataSource({apiId, name: 'a', type: 'HTTP'}));
        await bad(aws.createDataSource({apiId, name: 'a', type: 'AMAZON_DYNAMODB'}));
        await missing(aws.getDataSource({apiId, name: 'none'}));
        await missing(aws.updateDataSource({...source, name: 'none'}));
        await missing(aws.deleteDataSource({apiId, name: 'none'}));
        await missing(aws.listDataSources({apiId: 'none'}));
    });
    await tap.run('the SDK: a DynamoDB data source', async () => {
        const source = {apiId, name: 'table', type: 'AMAZON_DYNAMODB',
            dynamodbConfig: {tableName: 'Notes', awsRegion: 'eu-west-1',
                useCallerCredentials: false, versioned: false}};
        const {dataSource} = await aws.createDataSource(source);

        equal(dataSource.dynamodbConfig, source.dynamodbConfig);
        equal((await aws.getDataSource(source)).dataSource, dataSource);
        await aws.deleteDataSource(source);
    });
    await tap.run('the SDK: channel namespaces', async () => {
        const space = {apiId, name: 'a-1', publishAuthModes: byKey,
            codeHandlers: 'export function onSubscribe() {}',
            handlerConfigs: {onPublish: {behavior: 'DIRECT', integration: {
                dataSourceName: 'fn', lambdaConfig: {invokeType: 'EVENT'}}}}};
        const {channelNamespace} = await aws.createChannelNamespace(space);
        const {created, lastModified, channelNamespaceArn, ...rest} =
            channelNamespace;

        equal([rest, channelNamespaceArn, lastModified], [{...space, tags: {}},
            `${api.apiArn}/channelNamespace/a-1`, created]);
        equal((await aws.getChannelNamespace(space)).channelNamespace,
            channelNamespace);
        await refused('ConflictException', 409, aws.createChannelNamespace(space));
        await bad(aws.deleteDataSource({apiId, name: 'fn'}));
        await assert.rejects(aws.updateChannelNamespace({...space,
            codeHandlers: '\nexport function onPublish( {'}), (error) =>
            error.reason === 'CODE_ERROR' &&
                error.detail.codeErrors[0].location.line === 2);
        equal((await aws.updateChannelNamespace({apiId, name: 'a-1'}))
            .channelNamespace.handlerConfigs, undefined);
        for (let n = 0; n < 50; n++) {
            await aws.createChannelNamespace({apiId, name: `n${n}`});
        }
        await aws.deleteChannelNamespace({apiId, name: 'n0'});
        equal(await listed(all.paginateListChannelNamespaces, {apiId},
            'channelNamespaces'), [25, 25]);
        await bad(aws.createChannelNamespace({apiId, name: '-a'}));
        await bad(aws.createChannelNamespace({apiId, name: 'a',
            subscribeAuthModes: byIam}));
        await bad(aws.createChannelNamespace({apiId, name: 'a',
            codeHandlers: space.codeHandlers.padEnd(32769)}));
        for (const verb of ['get', 'update', 'delete']) {
            await missing(aws[`${verb}ChannelNamespace`]({apiId, name: 'n0'}));
        }
        await missing(aws.createChannelNamespace({apiId: 'none', name: 'a'}));
    });
    await tap.run('the SDK: keys', async () => {
        const {apiKey} = await aws.createApiKey({apiId, description: 'd'});
        const {id} = apiKey;
        const expires = nowS - nowS % 3600 + 30 * 86400;

        assert(Math.abs(apiKey.expires + 1800 - nowS - 7 * 86400) < 2400);
        equal([apiKey.expires % 3600, apiKey.deletes - apiKey.expires],
            [0, 60 * 86400]);
        equal((await aws.updateApiKey({apiId, id, expires: expires + 5})).apiKey,
            {id, description: 'd', expires, deletes: expires + 60 * 86400});
        for (const days of [0.9, 367]) {
            await refused('ApiKeyValidityOutOfBoundsException', 400,
                aws.createApiKey({apiId, expires: nowS + days * 86400}));
        }
        for (let n = 1; n < 50; n++) {
            await aws.createApiKey({apiId});
        }
        await refused('ApiKeyLimitExceededException', 400,
            aws.createApiKey({apiId}));
        await aws.deleteApiKey({apiId, id});
        equal(await listed(all.paginateListApiKeys, {apiId}, 'apiKeys'), [25, 24]);
        await missing(aws.updateApiKey({apiId, id}));
        await missing(aws.deleteApiKey({apiId, id}));
    });
    await tap.run('the SDK: tags, and the end of an API', async () => {
        for (const resourceArn of [api.apiArn,
            `${api.apiArn}/channelNamespace/n1`]) {
            await aws.tagResource({resourceArn, tags: {'a': '1', 'b c/d': '2', 'e': ''}});
            await aws.untagResource({resourceArn, tagKeys: ['b c/d', 'x']});
            equal((await aws.listTagsForResource({resourceArn})).tags,
                {a: '1', e: ''});
            await bad(aws.tagResource({resourceArn, tags: {'aws:a': 'b'}}));
        }
        await aws.deleteApi({apiId});
        await missing(aws.deleteApi({apiId}));
        await missing(aws.listApiKeys({apiId}));
        await missing(aws.listTagsForResource({resourceArn: api.apiArn}));
    });
}

(async () => {
    node.options = ['--admin-listen', '127.0.0.1:0'];
    await node.start();
    await cdk();
    await stages();
    await sdk();
    await tap.run('every node ends cleanly', stopAll);
    tap.end();
})();
