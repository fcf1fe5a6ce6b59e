/* SPDX-License-Identifier: Apache-2.0 */
/* The changes of mode, and what holds in each. */
#include "src/node/replay/replay_position.h"

#include "base/check.h"

_Static_assert(sizeof(struct replay_position) ==
                   4 * sizeof(uint64_t) + sizeof(struct replay_wait) +
                       sizeof(struct replay_back) +
                       sizeof(struct replay_latest),
               "padding would enter the key of a group");

void replay_position_turn(struct replay_position *position)
{
    struct replay_position *p = position;

    check(replay_mode_is_back(p->mode));
    if (p->mode == REPLAY_MODE_LAST && p->back.probes > 0) {
        p->mode = REPLAY_MODE_PROBE;
        p->place = p->back.last = p->back.bytes = 0;
    } else {
        p->mode = REPLAY_MODE_FORWARD;
        p->place = p->back.first_place;
        p->back = (struct replay_back){0};
    }
}

void replay_position_check(const struct replay_position *position)
{
    const struct replay_position *p = position;
    const struct replay_latest *l = &p->latest;
    bool back = replay_mode_is_back(p->mode);

    check(p->mode <= REPLAY_MODE_VALUES && p->only_retained <= 1);
    check(p->place > 0 || p->mode == REPLAY_MODE_PROBE);
    check((p->back.last > 0) == (p->mode == REPLAY_MODE_LAST));
    check((p->back.first_place > 0) == back);
    check(p->back.bytes == 0 || p->mode == REPLAY_MODE_LAST);
    check(p->back.probes > 0 ? back : p->mode != REPLAY_MODE_PROBE);
    if (p->mode == REPLAY_MODE_VALUES) {
        check(p->until_place == 0);
        check(p->wait.from == 0 || !l->from_cursor);
    } else {
        check((l->removals_from | l->forgotten | l->from_cursor) == 0);
        check((l->ended | l->told_ms | l->incomplete) == 0);
    }
}
