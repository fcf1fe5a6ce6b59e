// SPDX-License-Identifier: Apache-2.0
// Backends made of other people's packages, as they come from npm.
//   backends.js powertools SECRET CERTIFICATE KEY   prints its port
//   backends.js receive                             its port, then CloudEvents
//   backends.js send URL KEY                        the status of each
//   backends.js verify TRIALS                       the result of each
const fs = require('node:fs');
const http = require('node:http');
const http2 = require('node:http2');
const { text } = require('node:stream/consumers');
const npm = require('node:module').createRequire(`${process.env.clients}/`);

const listen = (server) => server.listen(0, '127.0.0.1',
  () => console.log(`${server.address().port}`));

// Speaks nothing but HTTP/2, and takes nothing that is not signed.
function powertools(secret, certificate, key) {
  const { AppSyncEventsResolver, UnauthorizedException } =
    npm('@aws-lambda-powertools/event-handler/appsync-events');
  const webhook = new (npm('standardwebhooks').Webhook)(secret);
  const app = new AppSyncEventsResolver(
    { logger: { debug() {}, warn() {}, error() {} } });
  const throws = (error) => () => { throw error; };
  const all = { aggregate: true };

  app.onPublish('/n/each', (payload) =>
    (payload < 0 ? throws(new RangeError('below zero'))() : payload * 2));
  app.onPublish('/n/all', (events) => events.slice(1), all);
  app.onPublish('/n/broken', throws(new Error('no')), all);
  app.onPublish('/n/closed', throws(new UnauthorizedException('no')), all);
  app.onSubscribe('/n/each', () => {});
  app.onSubscribe('/n/broken', throws(new Error('no')));
  app.onSubscribe('/n/closed', throws(new UnauthorizedException('no')));
  listen(http2.createSecureServer(
    { cert: fs.readFileSync(certificate), key: fs.readFileSync(key) },
    async (request, response) => {
      let answer;
      try {
        answer = await app.resolve(
          webhook.verify(await text(request), request.headers), {});
      } catch (error) {
        response.statusCode = 500;
        answer = { errorType: error.name };
      }
      response.end(JSON.stringify(answer ?? null));
    }));
}

function receive() {
  const { HTTP } = npm('cloudevents');
  listen(http.createServer(async (request, response) => {
    const { headers, url } = request;
    const body = await text(request);
    for (const event of [HTTP.toEvent({ headers, body })].flat()) {
      event.validate();
      console.log(JSON.stringify([url, event]));
    }
    response.end();
  }));
}

async function send(url, key) {
  const { HTTP, CloudEvent } = npm('cloudevents');
  for (const mode of ['binary', 'structured']) {
    const { headers, body } = HTTP[mode](new CloudEvent(
      { id: mode, source: '/shop', type: 'sold', till: 'a', data: { n: 1 } }));
    const { status } = await fetch(url,
      { method: 'POST', body, headers: { ...headers, 'x-api-key': key } });
    console.log(`${status}`);
  }
}

function verify(trials) {
  const { Webhook } = npm('standardwebhooks');
  console.log(JSON.stringify(JSON.parse(trials).map(
    ([secret, raw, body, headers]) => {
      try {
        new Webhook(secret, raw ? { format: 'raw' } : {}).verify(body, headers);
        return 'verified';
      } catch (error) {
        return error.message;
      }
    })));
}

process.stdin.on('end', process.exit).resume();
({ powertools, receive, send, verify })[process.argv[2]](...process.argv.slice(3));
