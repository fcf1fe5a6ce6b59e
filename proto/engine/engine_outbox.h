/* SPDX-License-Identifier: Apache-2.0 */
/* What the reader of a PostgreSQL outbox must know about its source, and the
 * syntax of the setting source.columns. */
#ifndef PROTO_ENGINE_ENGINE_OUTBOX_H
#define PROTO_ENGINE_ENGINE_OUTBOX_H

#include "base/texts.h"
#include "base/why.h"

/* Zeroed, nothing is known. */
struct engine_outbox {
    const char *name_space; /* without the API's ID */
    const char *channel;    /* the pattern source.channel, or NULL */
    uint8_t segments;       /* that choose a partition; 0: no `publish` */
    bool latest;            /* an empty payload is a removal */
    struct texts columns;   /* FIELD=COLUMN */
};

enum engine_outbox_field {
    ENGINE_OUTBOX_ORDER,
    ENGINE_OUTBOX_CHANNEL,
    ENGINE_OUTBOX_PAYLOAD,
    ENGINE_OUTBOX_KEY,
    ENGINE_OUTBOX_HEADERS,
    ENGINE_OUTBOX_PARTITION,
    ENGINE_OUTBOX_HEADER, /* header:NAME, of which there may be several */
};

/* An item of `columns`, as views into it. */
struct engine_outbox_column {
    enum engine_outbox_field field;
    struct bytes header;
    struct bytes name; /* empty: the field has no column */
};

const char *engine_outbox_field_name(enum engine_outbox_field field);

/* False: `item` is not FIELD=COLUMN. */
bool engine_outbox_parse(const char *item, struct engine_outbox_column *ret);

/* RC_MALFORMED: an item is invalid, or repeats a field. */
int engine_outbox_check(const struct texts *columns, struct why *why);

/* Whether a reader treats the table in the same way for both. */
bool engine_outbox_moves_alike(struct engine_outbox a, struct engine_outbox b);

#endif
