/* SPDX-License-Identifier: Apache-2.0 */
/* The timer of a shard for its resumable subscriptions. A shard has none while
 * there is no resume state. */
#ifndef NODE_RESUME_RESUME_TABLE_H
#define NODE_RESUME_RESUME_TABLE_H

struct shard;

#define RESUME_TABLE_SWEEP_MS 1000

/* Set and free shard->resumes. Freeing writes nothing, like a crash. */
void resume_table_init(struct shard *shard);
void resume_table_done(struct shard *shard);

/* The settings have changed. */
void resume_table_review(struct shard *shard);

/* Do what is due, and set shard->resume_due_ms. */
void resume_table_tick(struct shard *shard);

#endif
