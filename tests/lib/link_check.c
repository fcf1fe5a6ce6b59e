/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the private state of a link. */
#include "tests/lib/link_check.h"

#include "base/check.h"
#include "cluster/link/link_state.h"

void link_check_inflight(const struct inflight *i)
{
    size_t bytes = 0;

    check(i->mark_count <= INFLIGHT_MARKS_MAX);
    for (size_t n = 0; n < i->mark_count; n++) {
        bytes += i->marks[n].bytes;
    }
    check(bytes == i->bytes);
}

void link_check(const struct link *l)
{
    check(l->output_sent <= l->output.len);
    check(!l->frames.overflowed && !l->output.overflowed);
    check(!l->opened.overflowed);
    check(l->sealed || (!l->proven && l->version == 0));
    link_check_inflight(&l->inflight);
}
