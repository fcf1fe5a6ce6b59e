// SPDX-License-Identifier: Apache-2.0
// handler_oracle.js FILE CTX: what the handler returns as a module of Node's,
// with a `util` made of Node's own library.
const fs = require('node:fs');

const end = (answer) => {
  console.log(JSON.stringify(answer));
  process.exit();
};
const asUrl = (code) => `data:text/javascript,${encodeURIComponent(code)}`;

globalThis.runtime = { earlyReturn: (events) => end({ events }) };
globalThis.util = {
  error: (error, errorType) => end({ error, errorType }),
  unauthorized: () => end({ errorType: 'UnauthorizedException' }),
  base64Encode: (text) => Buffer.from(text).toString('base64'),
  base64Decode: (text) => Buffer.from(text, 'base64').toString(),
  urlEncode: (text) => `${new URLSearchParams({ '': text })}`.slice(1),
  urlDecode: (text) => new URLSearchParams(`=${text}`).get(''),
};
import(asUrl(fs.readFileSync(process.argv[2], 'utf8').replace(
  '@aws-appsync/utils', asUrl('export const { util, runtime } = globalThis'))))
  .then(({ onPublish }) =>
    end({ events: onPublish(JSON.parse(process.argv[3])) }));
