/* SPDX-License-Identifier: Apache-2.0 */
/* Writes what a peer's shard would write for a user, and the peer's hub sends
 * it on. Such a user looks up no earlier record, and receives nothing. */
#include "tests/bench/million.h"

#include "base/check.h"
#include "base/splitmix.h"
#include "cluster/resume/resume_record.h"
#include "cluster/shared/roster.h"
#include "src/io/os/clock.h"
#include "storage/log/log_seek.h"

static uint64_t owner_of(const struct million_node *n)
{
    uint64_t state = n->index;

    return splitmix_next(&state);
}

static void add_seat(const struct million_node *n,
                     unsigned user,
                     uint64_t tab,
                     uint64_t wall_ms)
{
    static struct buffer channel = {.cap = ROSTER_TEXT_BYTES_MAX};
    static struct buffer text = {.cap = ROSTER_TEXT_BYTES_MAX};
    struct roster_claim claim = {.since_ms = wall_ms, .listed_max = SIZE_MAX};

    buffer_clear(&channel);
    buffer_clear(&text);
    million_users_channel(user, MILLION_CHAT, &channel);
    buffer_printf(&text,
                  "{\"id\":\"%016llx\",\"key\":\"user-%07u\","
                  "\"user\":\"user-%07u\",\"mode\":\"OPENID_CONNECT\","
                  "\"issuer\":\"users\"}",
                  (unsigned long long)tab,
                  user,
                  user);
    claim.channel = buffer_view(&channel);
    claim.text = buffer_view(&text);
    claim.member = bytes_of(text.data, text.len - 1);
    check(roster_enter(n->roster, &claim, SIZE_MAX) != 0);
}

void million_remote_add(struct million_node *n, unsigned user)
{
    static uint64_t random = 1;
    static struct vector at;
    uint64_t wall_ms = clock_now().wall_ms;
    struct resume_record record = {.key.principal = splitmix_next(&random),
                                   .claim = RESUME_RECORD_WEAK - wall_ms,
                                   .owner = owner_of(n),
                                   .written_ms = wall_ms,
                                   .window_ms = MILLION_RESUME_MS,
                                   .state = RESUME_RECORD_FOLLOWS};

    log_seek_vector(n->log, &at);
    for (int i = 0; i < MILLION_SUBSCRIPTIONS; i++) {
        record.key.subscription = splitmix_next(&random);
        resume_record_put(n->resumes, &record, &at);
    }
    add_seat(n, user, splitmix_next(&random), wall_ms);
}

void million_remote_renew(const struct million_node *n)
{
    static struct vector at;

    log_seek_vector(n->log, &at);
    resume_record_put_mark(n->resumes, clock_now().wall_ms, owner_of(n), &at);
}
