/* SPDX-License-Identifier: Apache-2.0 */
/* How much of a resource is used, as JSON, metrics and messages.
 * capacity_table.h has the resources.
 *
 * Every entry is a pair of `used` and `limit`, and is a warning from 80 %, so
 * one alert rule covers them all. An expiry counts the seconds of its last 150
 * days, which makes it a warning 30 days before, or those of a shorter
 * lifetime. A retention compares the time that a namespace asks for with the
 * time that it gets. */
#ifndef NODE_MONITOR_HEALTH_CAPACITY_H
#define NODE_MONITOR_HEALTH_CAPACITY_H

#include "base/buffer.h"

/* A list keeps the fullest entries of each row, up to this number. */
#define CAPACITY_NAMES_MAX 16

#define CAPACITY_NAME_BYTES 96
#define CAPACITY_TEXT_BYTES 384

enum capacity_kind {
    CAPACITY_COUNT,
    CAPACITY_BYTES,
    CAPACITY_EXPIRY,
    CAPACITY_RETENTION,
};

struct capacity_inputs;
struct capacity_list;

struct capacity_row {
    const char *resource; /* a public name, like `code` */
    enum capacity_kind kind;
    void (*measure)(const struct capacity_inputs *in,
                    struct capacity_list *list);
    const char *subject; /* of a message; the entry's name follows it */
    const char *remedy;
    const char *setting; /* for the node's log; may be NULL */
    const char *code;    /* of the problem; NULL: capacity_low */
    bool shared;         /* the reports of all nodes make one problem */
    bool fatal;          /* reaching the limit is an error */
    bool evicts;         /* the oldest events make room, so it is never full */
};

struct capacity_entry {
    const struct capacity_row *row;
    char name[CAPACITY_NAME_BYTES]; /* needs no escapes; may be empty */
    uint64_t used;
    uint64_t limit;
    uint64_t expires_ms; /* Unix time, with CAPACITY_EXPIRY */
    uint64_t refused;    /* since the start, where that is counted */
    bool sufficient;     /* the node cannot use up the rest */
};

/* Zeroed, it is empty. */
struct capacity_list {
    const struct capacity_row *row; /* of the entries that are added next */
    struct capacity_entry *entries;
    size_t count;
};

void capacity_list_done(struct capacity_list *list);

/* An entry without a limit is ignored. Of two with one name, the fuller stays.
 */
void capacity_add(struct capacity_list *list, const struct capacity_entry *e);

/* The times are Unix times. `issued_ms` is 0 if it is unknown. */
struct capacity_entry capacity_of_expiry(uint64_t issued_ms,
                                         uint64_t expires_ms,
                                         uint64_t now_ms);

bool capacity_is_low(uint64_t used, uint64_t limit);
bool capacity_warns(const struct capacity_entry *e);

/* A sentence without its period. `node` may be NULL. */
void capacity_describe(const struct capacity_entry *e,
                       const char *node,
                       char ret[CAPACITY_TEXT_BYTES]);

/* Append the member "capacity" to an open object, with the warnings first. */
void capacity_write_json(const struct capacity_list *list, struct buffer *out);

/* One item of that array, without its row. */
struct capacity_entry capacity_read_json(struct bytes item);

void capacity_write_metrics(const struct capacity_list *list,
                            struct buffer *out);

#endif
