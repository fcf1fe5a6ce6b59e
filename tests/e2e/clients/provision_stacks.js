// SPDX-License-Identifier: Apache-2.0
// A CDK app of several stacks in stages: provision_stacks.js '{"dir":DIR}'
// It writes DIR/1.out with one stage, and DIR/2.out with two.
'use strict';

const fs = require('fs');
const path = require('path');

const cdk = require('module').createRequire(
    path.join(process.env.clients, 'x.js'))('aws-cdk-lib');
const {aws_appsync: appsync, aws_dynamodb: dynamodb, aws_lambda: lambda} = cdk;
const {dir} = JSON.parse(process.argv[2]);
const code = path.join(dir, 'double.js');
const schema = path.join(dir, 'schema.graphql');

function addStacks(stage) {
    // Weak references use Fn::GetStackOutput, and strong ones exports.
    stage.node.setContext('@aws-cdk/core:defaultCrossStackReferences',
        stage.stageName === 'Dev' ? 'weak' : 'strong');
    const data = new cdk.Stack(stage, 'Data');
    const main = new cdk.Stack(stage, 'Main');
    const api = new appsync.EventApi(new cdk.NestedStack(main, 'Events'), 'Api',
        {apiName: 'staged'});
    const table = new dynamodb.Table(data, 'Table',
        {partitionKey: {name: 'id', type: dynamodb.AttributeType.STRING}});

    api.addDynamoDbDataSource('table', table);
    api.addLambdaDataSource('hook', new lambda.Function(data, 'Hook', {
        functionName: 'named', handler: 'index.handler',
        runtime: lambda.Runtime.NODEJS_22_X, code: lambda.Code.fromInline('//'),
    }).addAlias('live'));
    api.addChannelNamespace('double', {code: appsync.Code.fromAsset(code)});
    cdk.Tags.of(stage).add('weir:history', 'true',
        {includeResourceTypes: ['AWS::AppSync::ChannelNamespace']});
    new appsync.GraphqlApi(main, 'Graph',
        {name: 'graph', definition: appsync.Definition.fromFile(schema)})
        .addDynamoDbDataSource('table', table);
    new appsync.ChannelNamespace(new cdk.Stack(stage, 'More'), 'more', {api});
    new cdk.aws_sqs.Queue(new cdk.Stack(stage, 'Unrelated'), 'Queue');
    new cdk.CfnOutput(main, 'Id', {value: api.apiId});
    new cdk.CfnOutput(main, 'Key', {value: api.apiKeys.Default.attrApiKey});
}

fs.writeFileSync(schema, 'type Query { a: Int }');
fs.writeFileSync(code, `export const onPublish = (ctx) =>
    ctx.events.map(({id, payload}) => ({id, payload: 2 * payload}));`);
for (const stages of [['Dev'], ['Dev', 'Prod']]) {
    const app = new cdk.App({outdir: path.join(dir, `${stages.length}.out`)});

    stages.forEach((name) => addStacks(new cdk.Stage(app, name)));
    app.synth();
}
