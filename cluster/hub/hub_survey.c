/* SPDX-License-Identifier: Apache-2.0 */
/* Surveys over the links. They do not wait for a peer's backlog of events, and
 * they never take the room that acknowledgements need. */
#include "base/check.h"
#include "cluster/hub/hub_state.h"

static enum peer_outcome send_to(struct hub *h,
                                 uint64_t node,
                                 enum peer_kind kind,
                                 const struct peer_survey *survey)
{
    const struct hub_link *l = hub_links_find(h, node);

    if (l == NULL || !link_is_open(l->link)) {
        return PEER_OUTCOME_UNLINKED;
    }
    (void)hub_share_rules(h, node); /* the survey may be about a new one */
    if (!link_takes_news(l->link)) {
        return PEER_OUTCOME_BUSY;
    }
    check(link_send(l->link,
                    &(struct peer_frame){.kind = kind, .survey = *survey}) ==
          0);
    return PEER_OUTCOME_AWAITED;
}

size_t hub_survey_ask(struct hub *h,
                      const struct peer_survey *survey,
                      struct hub_asked ret[MEMBERSHIP_TABLE_MAX])
{
    const struct gossip_member *m;
    size_t count = 0;

    for (size_t i = 0; (m = membership_at(h->membership, i)) != NULL; i++) {
        if (m->id == h->options.identity || m->state == GOSSIP_FORGOTTEN) {
            continue;
        }
        ret[count].node = m->id;
        if (m->state == GOSSIP_DEAD) {
            ret[count].outcome = PEER_OUTCOME_DEAD;
        } else if (m->state == GOSSIP_LEFT) {
            ret[count].outcome = PEER_OUTCOME_LEFT;
        } else {
            ret[count].outcome = send_to(h, m->id, PEER_SURVEY, survey);
        }
        count++;
    }
    return count;
}

void hub_survey_respond(struct hub *h,
                        uint64_t node,
                        const struct peer_survey *part)
{
    (void)send_to(h, node, PEER_PART, part);
}

void hub_survey_unlinked(struct hub *h, uint64_t node)
{
    const struct peer_frame lost = {.kind = PEER_PART,
                                    .survey.outcome = PEER_OUTCOME_UNLINKED};

    if (h->options.on_survey != NULL) {
        h->options.on_survey(h->options.context, node, &lost);
    }
}
