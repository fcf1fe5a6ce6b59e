/* SPDX-License-Identifier: Apache-2.0 */
/* The intake: how many bytes of publishes may be between the shards' doors and
 * their answers in the whole node. It is the one bound on every queue between
 * the threads; what the cluster's other nodes send has another of its kind, so
 * that they are heard however much is published here.
 *
 * Who makes something that waits charges it, who frees it releases it, in
 * whichever thread: any may call anything here at any time.
 *
 * Events that wait for copies do not count against the peers' intake, because
 * only peers can release them. After half a second above that bound, the node
 * reads its peers again. */
#ifndef NODE_COMMON_INTAKE_H
#define NODE_COMMON_INTAKE_H

#include "base/container/share.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

/* A queue counts as shared for this long after a second user has used it. */
#define INTAKE_SHARED_MS 30000

struct intake {
    atomic_size_t bytes;
    atomic_size_t bytes_most;   /* since intake_take_most() */
    atomic_size_t refused;      /* charges, so far */
    atomic_size_t bytes_max;    /* may be set at any time */
    _Atomic uint32_t last_user; /* who published; see receive.h */
    _Atomic uint64_t shared_until_ms;
    struct shares shares;
};

/* False, charging nothing, if that would pass `bytes_max` or the share of
 * `user` (share.h). A bound below the intake's own keeps the rest for those who
 * matter more (unfinished.h). `exempt` bytes of the user do not count against
 * its share. */
bool intake_charge(struct intake *intake,
                   uint32_t user,
                   size_t exempt,
                   size_t bytes,
                   size_t bytes_max);

/* Charge what cannot be refused any more, be it beyond the bound. */
void intake_add(struct intake *intake, size_t bytes);
void intake_add_for(struct intake *intake, uint32_t user, size_t bytes);

/* Take off what was charged; more than that ends the process. */
void intake_release(struct intake *intake, size_t bytes);
void intake_release_for(struct intake *intake, uint32_t user, size_t bytes);

/* Whether so many times the bound, or more, is charged. */
bool intake_over(const struct intake *intake, size_t times);

/* The most that was charged at once since the last call, about: threads that
 * charge at the same moment may hide each other's. For one caller, as it begins
 * anew with each call. */
size_t intake_take_most(struct intake *intake);

#endif
