// SPDX-License-Identifier: Apache-2.0
// Derives a channel segment from a claim.

/**
 * The first 32 fractional bits of a root of each of the first primes.
 * @param {number} count
 * @param {(prime: number) => number} root
 */
function primeRoots(count, root) {
    /** @type {number[]} */
    const primes = [];

    for (let n = 2; primes.length < count; n++) {
        if (primes.every((prime) => n % prime !== 0)) {
            primes.push(n);
        }
    }
    return Uint32Array.from(primes, (prime) => root(prime) % 1 * 2 ** 32);
}

/**
 * FIPS 180-4, as eight words. crypto.subtle is asynchronous, and missing on
 * pages that came over plain HTTP.
 * @param {Uint8Array} bytes
 */
function sha256(bytes) {
    /** @type {(x: number, n: number) => number} */
    const rotate = (x, n) => x >>> n | x << 32 - n;
    const constants = primeRoots(64, Math.cbrt);
    const state = primeRoots(8, Math.sqrt);
    const padded = new Uint8Array(Math.ceil((bytes.length + 9) / 64) * 64);
    const view = new DataView(padded.buffer);
    const w = new Uint32Array(64);

    padded.set(bytes);
    padded[bytes.length] = 0x80;
    view.setUint32(padded.length - 8, bytes.length / 2 ** 29);
    view.setUint32(padded.length - 4, bytes.length * 8);
    for (let at = 0; at < padded.length; at += 64) {
        let [a, b, c, d, e, f, g, h] = state;

        for (let i = 0; i < 64; i++) {
            const [x, y] = [w[i - 15], w[i - 2]];

            w[i] = i < 16 ? view.getUint32(at + 4 * i)
                : w[i - 16] + (rotate(x, 7) ^ rotate(x, 18) ^ x >>> 3) +
                    w[i - 7] + (rotate(y, 17) ^ rotate(y, 19) ^ y >>> 10);
            const t1 = h + (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) +
                (e & f ^ ~e & g) + constants[i] + w[i];
            const t2 = (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) +
                (a & b ^ a & c ^ b & c);

            [a, b, c, d, e, f, g, h] =
                [t1 + t2 | 0, a, b, c, d + t1 | 0, e, f, g];
        }
        [a, b, c, d, e, f, g, h].forEach((word, i) => {
            state[i] += word;
        });
    }
    return [...state];
}

/**
 * The channel segment that ${NAME|segment} stands for in a permission when the
 * token's claim has this value.
 * @param {string | number | bigint} claim
 */
export function channelSegment(claim) {
    const valid = typeof claim === 'string'
        ? claim !== '' && !/[\ud800-\udfff]/u.test(claim)
        : typeof claim === 'bigint' || Number.isSafeInteger(claim);

    if (!valid) {
        throw new TypeError('the claim must be non-empty Unicode text, a ' +
            'safe integer or a bigint');
    }
    return sha256(new TextEncoder().encode(String(claim))).slice(0, 5)
        .map((word) => word.toString(16).padStart(8, '0')).join('');
}
