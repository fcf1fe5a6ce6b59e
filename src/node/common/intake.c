/* SPDX-License-Identifier: Apache-2.0 */
/* Counting what is on its way. */
#include "src/node/common/intake.h"

#include "base/check.h"

static size_t load(const atomic_size_t *value)
{
    return atomic_load_explicit(value, memory_order_relaxed);
}

bool intake_charge(struct intake *intake,
                   uint32_t user,
                   size_t exempt,
                   size_t bytes,
                   size_t bytes_max)
{
    size_t before =
        atomic_fetch_add_explicit(&intake->bytes, bytes, memory_order_relaxed);
    size_t own = user != 0 && before + bytes > bytes_max / 2
                     ? share_held(&intake->shares, user) - exempt
                     : 0;

    if (!share_allows(own, before + bytes, bytes_max)) {
        intake_release(intake, bytes);
        atomic_fetch_add_explicit(&intake->refused, 1, memory_order_relaxed);
        return false;
    }
    if (before + bytes > load(&intake->bytes_most)) {
        atomic_store_explicit(
            &intake->bytes_most, before + bytes, memory_order_relaxed);
    }
    share_add(&intake->shares, user, bytes);
    return true;
}

void intake_release(struct intake *intake, size_t bytes)
{
    size_t before =
        atomic_fetch_sub_explicit(&intake->bytes, bytes, memory_order_relaxed);

    check(before >= bytes);
}

void intake_add(struct intake *intake, size_t bytes)
{
    atomic_fetch_add_explicit(&intake->bytes, bytes, memory_order_relaxed);
}

void intake_add_for(struct intake *intake, uint32_t user, size_t bytes)
{
    intake_add(intake, bytes);
    share_add(&intake->shares, user, bytes);
}

void intake_release_for(struct intake *intake, uint32_t user, size_t bytes)
{
    intake_release(intake, bytes);
    share_release(&intake->shares, user, bytes);
}

size_t intake_take_most(struct intake *intake)
{
    size_t most = load(&intake->bytes_most);

    atomic_store_explicit(
        &intake->bytes_most, load(&intake->bytes), memory_order_relaxed);
    return most;
}

bool intake_over(const struct intake *intake, size_t times)
{
    return load(&intake->bytes) >= times * load(&intake->bytes_max);
}
