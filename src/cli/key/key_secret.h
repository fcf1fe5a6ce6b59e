/* SPDX-License-Identifier: Apache-2.0 */
/* A cluster secret for `weir key secret` and `weir key issuer`. Nodes that get
 * the same random string derive the same files from it, and so need to share
 * none. The derivation must never change, or such nodes could not be upgraded
 * one by one. */
#ifndef CLI_KEY_KEY_SECRET_H
#define CLI_KEY_KEY_SECRET_H

#include "base/why.h"
#include "proto/peer/cluster_secret.h"

/* The cluster secret in the file `from`, or else the BLAKE2b-256 of the random
 * string there. If `from` is NULL, the secret is random. */
int key_secret_get(const char *from,
                   uint8_t ret[CLUSTER_SECRET_BYTES],
                   struct why *why);

#endif
