/* SPDX-License-Identifier: Apache-2.0 */
/* Advances the cursors of quiet subscriptions that ask for it.
 *
 * A cursor otherwise moves only with the reader's own events. Once it is older
 * than the log, a node that never had the events since then must report a gap.
 * The new cursor shares the write of a keep-alive or of a close, so it needs no
 * timer, and nothing is sent while the shard has no new events.
 *
 * A filter implies the option, except with until=end. The events that it hides
 * push each other out of their channel's window, which can take less time than
 * a keep-alive. So such a reader also gets a cursor when its last one is half a
 * window old. */
#ifndef NODE_FANOUT_PROGRESS_H
#define NODE_FANOUT_PROGRESS_H

#include <stdint.h>

struct client;
struct event;
struct shard;
struct subscription;
struct topic;

void progress_send(struct client *client);

/* The longest time between two keep-alives that suits the subscription, which
 * may be UINT64_MAX. */
uint64_t progress_interval_ms(const struct subscription *s);

/* The same for all subscriptions of a client, but at most `ms`. */
uint64_t progress_keepalive_ms(const struct client *client, uint64_t ms);

/* The shard has walked past an event of a topic that has filtered readers. */
void progress_follow(struct shard *shard,
                     struct topic *topic,
                     const struct event *event);

#endif
