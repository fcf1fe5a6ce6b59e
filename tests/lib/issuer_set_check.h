/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a set of issuers. */
#ifndef TESTS_LIB_ISSUER_SET_CHECK_H
#define TESTS_LIB_ISSUER_SET_CHECK_H

#include "cluster/issuers/issuer_set.h"

/* Ends the process unless the set is whole. */
void issuer_set_check(const struct issuer_set *s);

#endif
