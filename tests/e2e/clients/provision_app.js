// SPDX-License-Identifier: Apache-2.0
// An app of the CDK, as it would be deployed to AWS: provision_app.js WISHES
'use strict';

const fs = require('fs');
const path = require('path');

const cdk = require('module').createRequire(
    path.join(process.env.clients, 'x.js'))('aws-cdk-lib');
const {aws_appsync: appsync, aws_cognito: cognito, aws_lambda: lambda,
    aws_certificatemanager: certificates} = cdk;
const {dir, issuer, second} = JSON.parse(process.argv[2]);
const type = appsync.AppSyncAuthorizationType;

const app = new cdk.App({outdir: path.join(dir, 'cdk.out')});
const stack = new cdk.Stack(app, 'Shop');
const fn = (id) => new lambda.Function(stack, id, {handler: 'index.handler',
    runtime: lambda.Runtime.NODEJS_22_X, code: lambda.Code.fromInline('//')});
const api = new appsync.EventApi(stack, 'Api', {
    apiName: 'shop',
    logConfig: {fieldLogLevel: appsync.AppSyncFieldLogLevel.INFO},
    domainName: {domainName: 'events.example.org',
        certificate: new certificates.Certificate(stack, 'Certificate',
            {domainName: 'events.example.org'})},
    authorizationConfig: {authProviders: [
        {authorizationType: type.API_KEY},
        {authorizationType: type.IAM},
        {authorizationType: type.USER_POOL,
            cognitoConfig: {userPool: new cognito.UserPool(stack, 'Pool')}},
        {authorizationType: type.OIDC,
            openIdConnectConfig: {oidcProvider: issuer}},
        {authorizationType: type.LAMBDA,
            lambdaAuthorizerConfig: {handler: fn('Authorizer')}},
    ]},
});
const asset = path.join(dir, 'orders.js');

fs.writeFileSync(asset, `export const onPublish = (ctx) => ctx.events.map(
    (e) => ({...e, payload: e.payload * ${second ? 3 : 2}}));`);
api.addChannelNamespace('default', {code: appsync.Code.fromInline(`
    import {util} from '@aws-appsync/utils';
    export function onSubscribe(ctx) {
        if (ctx.info.channel.segments[1] !== 'ann') util.unauthorized();
    }`)});
api.addChannelNamespace('orders', {code: appsync.Code.fromAsset(asset),
    authorizationConfig: {publishAuthModeTypes: [type.API_KEY]}});
if (!second) {
    api.addChannelNamespace('direct', {publishHandlerConfig: {direct: true,
        dataSource: api.addLambdaDataSource('hook', fn('Hook'))}});
}
cdk.Tags.of(stack).add('team', 'checkout');
cdk.Tags.of(stack).add('weir:history', 'true',
    {includeResourceTypes: ['AWS::AppSync::ChannelNamespace']});
for (const [name, value] of Object.entries({Http: api.httpDns,
    Realtime: api.realtimeDns, Key: api.apiKeys.Default.attrApiKey,
    Custom: api.customHttpEndpoint})) {
    new cdk.CfnOutput(stack, name, {value});
}
app.synth();
