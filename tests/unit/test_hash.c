/* SPDX-License-Identifier: Apache-2.0 */
/* The hashes: keyed, and fixed for ever where they are on disk. */
#include "base/hash.h"
#include "tests/lib/tap.h"

#include <endian.h>
#include <sodium.h>

TAP_CASE(the_seed_changes_the_hash)
{
    struct bytes text = bytes_text("/default/a");

    tap_check(hash_seeded(text, 1) != hash_seeded(text, 2));
    tap_check(hash_seeded(text, 1) == hash_seeded(text, 1));
}

TAP_CASE(every_byte_changes_the_hash)
{
    uint8_t data[64] = {0};
    uint64_t all_zero = hash_checksum(bytes_of(data, sizeof(data)));

    for (size_t i = 0; i < sizeof(data); i++) {
        data[i] = 1;
        tap_check(hash_checksum(bytes_of(data, sizeof(data))) != all_zero);
        data[i] = 0;
    }
}

TAP_CASE(the_length_changes_the_hash)
{
    uint8_t data[64] = {0};
    uint64_t empty = hash_checksum(bytes_of(NULL, 0));

    for (size_t len = 1; len <= sizeof(data); len++) {
        tap_check(hash_checksum(bytes_of(data, len)) != empty);
    }
}

/* Values that are on disks: they may not change from release to release. */
TAP_CASE(the_checksum_is_the_same_in_every_release)
{
    tap_equal(hash_checksum(bytes_of(NULL, 0)), UINT64_C(0x89e72045c4fe3b22));
    tap_equal(hash_checksum(bytes_text("weir")), UINT64_C(0x351e1aec75debb5d));
}

TAP_CASE(the_seeded_hash_is_that_of_libsodium_at_every_length_and_offset)
{
    uint8_t data[308];

    for (size_t i = 0; i < sizeof(data); i++) {
        data[i] = (uint8_t)(i * 167 + 201);
    }
    for (size_t n = 0; n < 8 * 300; n++) {
        struct bytes bytes = bytes_of(data + n % 8, n / 8);
        uint64_t seed = n * UINT64_C(0x9e3779b97f4a7c15);
        const uint64_t key[] = {htole64(seed), htole64(~seed)};
        uint64_t expected;

        crypto_shorthash_siphash24(
            (uint8_t *)&expected, bytes.data, bytes.len, (const uint8_t *)key);
        tap_equal(hash_seeded(bytes, seed), le64toh(expected));
    }
}

/* The values are those of OpenSSL's SIPHASH with c-rounds 1 and d-rounds 3. */
TAP_CASE(the_hash_of_tables_is_siphash_1_3)
{
    tap_equal(hash_table(bytes_text(""), 1), UINT64_C(0x5634d6aafd8c1fef));
    tap_equal(hash_table(bytes_text("/a"), 1), UINT64_C(0x142c5eae96b584ba));
    tap_equal(hash_table(bytes_text("/default"), 1),
              UINT64_C(0x080dcac6889ccec4));
    tap_equal(hash_table(bytes_text("/default/a/b"), 1),
              UINT64_C(0x1030b4156984d2b7));
}

TAP_MAIN()
