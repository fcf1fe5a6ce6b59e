/* SPDX-License-Identifier: Apache-2.0 */
/* SipHash (Aumasson and Bernstein, 2012) is written out here because libsodium
 * has no SipHash-1-3, and its interface costs more than hashing a short key. */
#include "base/hash.h"

#include <endian.h>
#include <sodium.h>

/* Changing it makes every record on disk unreadable. */
#define HASH_CHECKSUM_SEED UINT64_C(0x7765697220636865)

static inline uint64_t rotate(uint64_t word, unsigned bits)
{
    return word << bits | word >> (64 - bits);
}

static inline void mix(uint64_t v[4])
{
    v[0] += v[1];
    v[2] += v[3];
    v[1] = rotate(v[1], 13) ^ v[0];
    v[3] = rotate(v[3], 16) ^ v[2];
    v[0] = rotate(v[0], 32) + v[3];
    v[2] += v[1];
    v[1] = rotate(v[1], 17) ^ v[2];
    v[3] = rotate(v[3], 21) ^ v[0];
    v[2] = rotate(v[2], 32);
}

static inline void absorb(uint64_t v[4], uint64_t word, bool is_2_4)
{
    v[3] ^= word;
    mix(v);
    if (is_2_4) {
        mix(v);
    }
    v[0] ^= word;
}

static inline uint64_t load(const uint8_t *at, size_t size)
{
    uint64_t word = 0;

    memcpy(&word, at, size);
    return le64toh(word);
}

/* The bytes after the last whole word. The loads overlap instead of looping. */
static inline uint64_t tail_of(struct bytes bytes)
{
    const uint8_t *at = bytes.data;
    size_t len = bytes.len % 8;

    if (len == 0) {
        return 0;
    }
    if (bytes.len > 8) {
        return load(at + bytes.len - 8, 8) >> (64 - 8 * len);
    }
    if (len >= 4) {
        return load(at, 4) | load(at + len - 4, 4) << 8 * (len - 4);
    }
    return load(at, 1) | load(at + len / 2, 1) << 8 * (len / 2) |
           load(at + len - 1, 1) << 8 * (len - 1);
}

/* SipHash-2-4 or SipHash-1-3. The key is the seed and its complement. */
static inline __attribute__((always_inline)) uint64_t siphash(
    struct bytes bytes, uint64_t seed, bool is_2_4)
{
    uint64_t v[4] = {seed ^ UINT64_C(0x736f6d6570736575),
                     ~seed ^ UINT64_C(0x646f72616e646f6d),
                     seed ^ UINT64_C(0x6c7967656e657261),
                     ~seed ^ UINT64_C(0x7465646279746573)};

    for (size_t i = 0; i < bytes.len / 8; i++) {
        absorb(v, load(bytes.data + 8 * i, 8), is_2_4);
    }
    absorb(v, tail_of(bytes) | (uint64_t)bytes.len << 56, is_2_4);
    v[2] ^= 0xff;
    mix(v);
    mix(v);
    mix(v);
    if (is_2_4) {
        mix(v);
    }
    return v[0] ^ v[1] ^ v[2] ^ v[3];
}

uint64_t hash_seeded(struct bytes bytes, uint64_t seed)
{
    return siphash(bytes, seed, true);
}

uint64_t hash_table(struct bytes bytes, uint64_t seed)
{
    return siphash(bytes, seed, false);
}

uint64_t hash_checksum(struct bytes bytes)
{
    return hash_seeded(bytes, HASH_CHECKSUM_SEED);
}

uint64_t hash_name(struct bytes bytes)
{
    uint8_t hash[crypto_generichash_BYTES_MIN] = {0};
    struct bytes all = bytes_of(hash, sizeof(hash));
    uint64_t name = 0;

    (void)crypto_generichash(
        hash, sizeof(hash), bytes.data, bytes.len, NULL, 0);
    (void)bytes_take_u64(&all, &name);
    return name;
}
