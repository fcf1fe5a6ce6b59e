/* SPDX-License-Identifier: Apache-2.0 */
/* Whose API keys a cluster believes: one set, of which every node has a copy.
 * Copies are merged in any order and however often, and come out the same.
 *
 * Each issuer has a count of its changes: named by an operator (1), withdrawn
 * (2), named again (3), and so on. It is believed while that is odd, and of two
 * counts the higher holds. So only who knows of a withdrawal can take it back:
 * an old configuration on an empty disk cannot, nor can an old copy of a disk.
 *
 * Plain memory; zeroed: empty.
 *
 * Trusting whatever the live peers name would be simpler, but it would lose an
 * issuer with its node, and revive withdrawn ones. The cost of one set is that
 * a mistaken withdrawal affects all nodes.
 *
 * Rare exceptions to the guarantees (doc/reference/edge-cases.md):
 *
 * - Restoring another node's backup can withdraw an issuer, if only that node's
 *   configuration file named it. List the same issuers on every node. */
#ifndef CLUSTER_ISSUERS_ISSUER_SET_H
#define CLUSTER_ISSUERS_ISSUER_SET_H

#include "base/buffer.h"
#include "base/rc.h"

#define ISSUER_SET_KEY_BYTES 32 /* an Ed25519 public key */

/* Past these the issuer that was named last is left out, or the withdrawal that
 * is the oldest forgotten. */
#define ISSUER_SET_BELIEVED_MAX 256
#define ISSUER_SET_WITHDRAWN_MAX 1024
#define ISSUER_SET_MAX (ISSUER_SET_BELIEVED_MAX + ISSUER_SET_WITHDRAWN_MAX)

/* An issuer as bytes: its key, and two u64, little-endian. */
#define ISSUER_SET_RECORD_BYTES (ISSUER_SET_KEY_BYTES + 16)
#define ISSUER_SET_BYTES_MAX (ISSUER_SET_MAX * ISSUER_SET_RECORD_BYTES)

struct issuer_set_entry {
    uint8_t key[ISSUER_SET_KEY_BYTES];
    uint64_t changes; /* odd: believed; even: withdrawn */
    uint64_t order;   /* of the last change, above all that its maker knew */
};

struct issuer_set {
    uint64_t edition; /* another after each change; of this copy alone */
    size_t count;
    struct issuer_set_entry entries[ISSUER_SET_MAX]; /* by key, ascending */
};

enum issuer_set_state {
    ISSUER_SET_UNKNOWN,
    ISSUER_SET_BELIEVED,
    ISSUER_SET_WITHDRAWN,
};

enum issuer_set_state issuer_set_state(const struct issuer_set *s,
                                       const uint8_t key[ISSUER_SET_KEY_BYTES]);

/* What the operator of a node has done, by what its configuration named when it
 * last ran, and names now: keys, one behind the other. An issuer that is new
 * there is believed, one that is gone is withdrawn; all others stay what they
 * are. Only one that the set does not know is believed although it was named
 * before: its place may have been needed.
 *
 * `wall_ms` orders the changes after those that this copy has not received yet,
 * so that a new node's issuer does not displace an older one from a full set.
 */
void issuer_set_configure(struct issuer_set *s,
                          uint64_t wall_ms,
                          struct bytes before,
                          struct bytes now);

/* Append the set, to be merged elsewhere or kept: ISSUER_SET_BYTES_MAX. */
void issuer_set_write(const struct issuer_set *s, struct buffer *out);

/* Learn what another copy says. RC_MALFORMED, and nothing is learnt. */
int issuer_set_merge(struct issuer_set *s, struct bytes other);

/* Append the keys of all that are believed, one behind the other. */
void issuer_set_believed(const struct issuer_set *s, struct buffer *out);

#endif
