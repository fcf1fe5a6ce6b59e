/* SPDX-License-Identifier: Apache-2.0 */
/* Removed entries are marked, and stay until they are half of all. */
#include "storage/log/log_base.h"

#include "base/alloc.h"
#include "base/event/rank.h"

#include <stdlib.h>

/* An entry has its place times two, plus this if it is removed. */
#define REMOVED 1

void log_base_done(struct log_base *b)
{
    free(b->entries);
    *b = (struct log_base){0};
}

static void resize(struct log_base *b)
{
    b->capacity = b->count + b->count / 2 + 16;
    b->entries =
        alloc_array_resize(b->entries, b->capacity, sizeof(b->entries[0]));
}

/* Only a repaired record is not the newest. */
void log_base_add(struct log_base *b, uint64_t sequence, uint64_t place)
{
    size_t at = b->count;

    if (b->count == b->capacity) {
        resize(b);
    }
    for (b->count++; at > 0 && b->entries[at - 1].sequence > sequence; at--) {
        b->entries[at] = b->entries[at - 1];
    }
    b->entries[at] = (struct log_base_entry){sequence, place * 2};
}

void log_base_remove(struct log_base *b, uint64_t sequence)
{
    size_t at = RANK_OF(b->entries, b->count, sequence, sequence);
    size_t left = 0;

    if (at == b->count || b->entries[at].sequence != sequence ||
        (b->entries[at].place & REMOVED) != 0) {
        return;
    }
    b->entries[at].place |= REMOVED;
    if (++b->removed <= b->count / 2) {
        return;
    }
    for (at = 0; at < b->count; at++) {
        if ((b->entries[at].place & REMOVED) == 0) {
            b->entries[left++] = b->entries[at];
        }
    }
    b->count = left;
    b->removed = 0;
    resize(b);
}

void log_base_rewind(struct log_base *b, uint64_t sequence)
{
    while (b->count > 0 && b->entries[b->count - 1].sequence >= sequence) {
        b->removed -= b->entries[--b->count].place & REMOVED;
    }
}

uint64_t log_base_last(const struct log_base *b, uint64_t sequence)
{
    size_t at = RANK_OF(b->entries, b->count, sequence, sequence + 1);

    return at > 0 ? b->entries[at - 1].sequence : 0;
}

uint64_t log_base_seek(const struct log_base *b, uint64_t sequence)
{
    if (b->count == 0 || sequence >= b->entries[b->count - 1].sequence) {
        return UINT64_MAX;
    }
    return b->entries[RANK_OF(b->entries, b->count, sequence, sequence + 1)]
               .place /
           2;
}

static struct log_base_entry entry_at(const struct log_base *b, size_t at)
{
    return at < b->count ? (struct log_base_entry){b->entries[at].sequence,
                                                   b->entries[at].place / 2}
                         : (struct log_base_entry){0};
}

struct log_base_entry log_base_next(const struct log_base *b, uint64_t sequence)
{
    size_t at = RANK_OF(b->entries, b->count, sequence, sequence + 1);

    while (at < b->count && (b->entries[at].place & REMOVED) != 0) {
        at++;
    }
    return entry_at(b, at);
}

void log_base_around(const struct log_base *b,
                     uint64_t place,
                     struct log_base_entry ret[2])
{
    size_t at = RANK_OF(b->entries, b->count, place, (place + 1) * 2);

    ret[0] = entry_at(b, at > 0 ? at - 1 : b->count);
    ret[1] = entry_at(b, at);
}

uint64_t log_base_sequence(const struct log_base *b, uint64_t place)
{
    size_t at = RANK_OF(b->entries, b->count, place, (place + 1) * 2);

    return at > 0 ? b->entries[at - 1].sequence : 0;
}
