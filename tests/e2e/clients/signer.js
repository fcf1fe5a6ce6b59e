// SPDX-License-Identifier: Apache-2.0
// Keys and tokens for lib/auth.py, by jose: a line of JSON in, one out. What no
// library would sign, `raw`, is signed by ES256 as it stands.
'use strict';

const crypto = require('crypto');
const path = require('path');
const readline = require('readline');
const {createRequire} = require('module');

const jose = createRequire(path.join(process.env.clients, 'x.js'))('jose');
const pairs = {};

// A CryptoKey signs with one algorithm only, and a KeyObject with any that fits.
async function generatePair(alg) {
    const privateKey = crypto.KeyObject.from(
        (await jose.generateKeyPair(alg, {extractable: true})).privateKey);

    return {privateKey, publicKey: crypto.createPublicKey(privateKey)};
}

async function answer({kid, alg, bits, claims, header, raw, secret}) {
    if (secret) {
        return new jose.SignJWT(claims).setProtectedHeader({alg})
            .sign(Buffer.from(secret, 'hex'));
    }
    pairs[kid] ??= bits
        ? crypto.generateKeyPairSync('rsa', {modulusLength: bits})
        : await generatePair(alg);
    const {publicKey, privateKey: key} = pairs[kid];

    if (raw) {
        return `${raw}.${crypto.sign('sha256', Buffer.from(raw),
            {key, dsaEncoding: 'ieee-p1363'}).toString('base64url')}`;
    }
    if (claims) {
        return new jose.SignJWT(claims).setProtectedHeader(header).sign(key);
    }
    return {...await jose.exportJWK(publicKey), kid};
}

(async () => {
    for await (const line of readline.createInterface({input: process.stdin})) {
        console.log(JSON.stringify(await answer(JSON.parse(line))));
    }
})();
