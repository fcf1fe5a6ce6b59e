/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the cursors of a replay short. A reader of one channel, or of values,
 * does not see the last event of each replaced node, so its cursor would differ
 * from the table (src/node/scope/origin_table.h) in every origin. */
#ifndef NODE_FANOUT_REPLAY_FOLD_H
#define NODE_FANOUT_REPLAY_FOLD_H

struct log_page_record;
struct replay_page;
struct shard;

/* The page has everything before `record`, and is about to take it. Move its
 * cursor to the end of the table's origins that have no later record. */
void replay_fold_advance(const struct shard *shard,
                         struct replay_page *page,
                         const struct log_page_record *record);

#endif
