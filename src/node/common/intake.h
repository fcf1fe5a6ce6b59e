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

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

struct intake {
    atomic_size_t bytes;
    atomic_size_t bytes_most; /* since intake_take_most() */
    atomic_size_t refused;    /* charges, so far */
    atomic_size_t bytes_max;  /* may be set at any time */
};

/* False, charging nothing, when `bytes_max` would be passed. */
bool intake_charge(struct intake *intake, size_t bytes);

/* The same with another bound than the intake's: a lower one keeps the rest for
 * those who matter more (unfinished.h). */
bool intake_charge_within(struct intake *intake,
                          size_t bytes,
                          size_t bytes_max);

/* Charge what cannot be refused any more, be it beyond the bound. */
void intake_add(struct intake *intake, size_t bytes);

/* Take off what was charged; more than that ends the process. */
void intake_release(struct intake *intake, size_t bytes);

/* Whether so many times the bound, or more, is charged. */
bool intake_over(const struct intake *intake, size_t times);

/* The most that was charged at once since the last call, about: threads that
 * charge at the same moment may hide each other's. For one caller, as it begins
 * anew with each call. */
size_t intake_take_most(struct intake *intake);

#endif
