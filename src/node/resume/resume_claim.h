/* SPDX-License-Identifier: Apache-2.0 */
/* Which record a subscribe continues, and under which key it writes its own.
 *
 * With `weir-resume` or the same id, a new subscription takes over the position
 * even if the old connection is still open. If the new one ends first and the
 * old one still responds to pings, the old one can be resumed again.
 *
 * A client that returns too late is logged as resume.lost until twice `resume`
 * has passed, or `resume` plus a minute if that is more. After that it looks
 * like a new client. */
#ifndef NODE_RESUME_RESUME_CLAIM_H
#define NODE_RESUME_RESUME_CLAIM_H

#include "src/node/resume/resume_state.h"

/* A record can end this long after a recheck, such as that of a dead node. */
#define RESUME_CLAIM_DENIAL_MS_MAX 600000

struct authorization;
struct channel_name;
struct client_msg;
struct grant;

/* The principal of a grant's keys, and whether that is a single user. */
uint64_t resume_claim_principal(const struct client *c, const struct grant *g);
bool resume_claim_names_user(const struct grant *g);

/* The key of a barrier (resume_denial.h). */
struct resume_key resume_claim_barrier(uint64_t principal,
                                       const struct channel_name *pattern);

/* For a subscribe that asks for no cursors and no replay. False: it is not
 * resumable. */
bool resume_claim_init(struct resume_claim *ret,
                       const struct client *c,
                       const struct authorization *auth,
                       const struct client_msg *msg,
                       const struct channel_name *pattern);

/* Fetch the records that resume_claim_find() reads, and ask if they are here.
 */
void resume_claim_look_up(struct resume_claim *claim, struct shard *shard);
bool resume_claim_is_ready(const struct resume_claim *claim,
                           const struct shard *shard);

/* Set the rest of the claim. Returns true if the subscription must get the
 * events after `ret_at`. Unless the claim `may_be_new`, it then continues an
 * earlier subscription. */
bool resume_claim_find(struct resume_claim *claim,
                       const struct client *c,
                       struct vector *ret_at);

#endif
