/* SPDX-License-Identifier: Apache-2.0 */
/* Format 1 of the file with the resume state. A piece has
 * entries as registry_news() gives them, with numbers in hex:
 *
 *     =format/N                               the version of the others
 *     =s PRINCIPAL SUBSCRIPTION CLAIM OWNER   a record, or its removal
 *         u8 state, u64 first claim, u64 time written, u64 window, position
 *     =m OWNER                                a mark
 *         u64 time written, position
 *     =q OWNER CLAIM                          only in old files; ignored
 *
 * A position is u64 origin and u64 sequence for each entry. The lowest bit of
 * an entry's node says that the record is not attached to its mark.
 *
 * A *note* is an entry with stamp 0, no value, and a number as its node.
 *
 *     ~more     the marks of this piece wait for the records of the next
 *     ~w, ~e    the window of the next removal; the next record's edition
 *     ~view     the members follow, this node too, and replace earlier ones
 *     ~member   a member, then ~stream and ~edition: what the file has of it */
#ifndef CLUSTER_RESUME_RESUME_FORMAT_H
#define CLUSTER_RESUME_RESUME_FORMAT_H

#include "base/buffer.h"

struct resume_store;

#define RESUME_FORMAT 1

/* Give a new store each piece of its file. RC_MALFORMED, RC_TOO_LARGE. */
int resume_format_load(struct resume_store *s, struct bytes piece);

/* There are no more. Returns the file's version, or 0 if it names none. */
uint64_t resume_format_loaded(struct resume_store *s);

/* Begin a save, of all records if the file is written `anew`. Returns whether
 * it has to be. The first save has to, and so does one after a failure. */
bool resume_format_begin(struct resume_store *s, bool anew);

/* Replace the content of `out` by the next piece. False: that is the last. */
bool resume_format_next(struct resume_store *s, struct buffer *out);

/* Those pieces are on disk. */
void resume_format_saved(struct resume_store *s);

#endif
