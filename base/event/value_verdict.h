/* SPDX-License-Identifier: Apache-2.0 */
/* What a log knows about a value that another node has
 * (cluster/replication/replication_stale.c). The numbers are on the wire, and
 * among the verdicts of several logs the highest counts.
 *
 * A value that its node drops becomes a blank record. That is a removal with
 * the value's own version, so it defeats no later write. */
#ifndef BASE_EVENT_VALUE_VERDICT_H
#define BASE_EVENT_VALUE_VERDICT_H

enum value_verdict {
    VALUE_UNKNOWN, /* it never got the event, or keeps no such values */
    VALUE_ABSENT,  /* it is past the event, and the channel has no value */
    VALUE_KEEP,    /* the channel has a value, or the log may have lost it */
    VALUE_REMOVED, /* it has a removal that wins against the value */
};

#endif
