/* SPDX-License-Identifier: Apache-2.0 */
/* Both texts are copied piece by piece, so their layout stays as it is. */
#include "src/config/settings/config_merge.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "src/config/settings/config_text.h"

#include <stdio.h>

#define NAME_BYTES_MAX 512

/* A setting, or an outermost section with a title. */
struct piece {
    char name[NAME_BYTES_MAX]; /* with the names and titles of its sections */
    const uint8_t *start;
    const uint8_t *body; /* after the opening brace; NULL for a setting */
    const uint8_t *end;
    bool moved;
};

static void extend(char *name, const char *separator, struct bytes part)
{
    size_t len = strlen(name);

    (void)snprintf(name + len,
                   NAME_BYTES_MAX - len,
                   "%s%.*s",
                   separator,
                   (int)part.len,
                   part.data);
}

/* Append the pieces of `text` to `ret`, in the order in which they end. */
static int split(struct bytes text,
                 const char *name,
                 struct buffer *ret,
                 struct why *why)
{
    struct piece open[CONFIG_TEXT_DEPTH_MAX + 2] = {{.name = ""}};
    struct config_text_item item;
    struct config_text reader;
    unsigned depth = 0;
    int rc;

    config_text_init(&reader, text);
    while ((rc = config_text_next(&reader, &item, why)) == 0 &&
           item.kind != CONFIG_TEXT_END) {
        struct piece *p = &open[depth + (item.kind != CONFIG_TEXT_SECTION_END)];

        if (item.kind != CONFIG_TEXT_SECTION_END) {
            *p = open[depth];
            extend(p->name, ".", item.name);
            p->start = item.name.data;
            p->body = item.has_title ? reader.rest.data : NULL;
        }
        if (item.has_title) {
            extend(p->name, " ", item.title);
        }
        p->end = reader.rest.data;
        depth = reader.depth;
        if (item.kind == CONFIG_TEXT_SETTING ||
            (item.kind == CONFIG_TEXT_SECTION_END && p->body != NULL &&
             strchr(open[depth].name, ' ') == NULL)) {
            buffer_append(ret, bytes_of(p, sizeof(*p)));
        }
    }
    return rc == 0 ? 0 : why_wrap(why, rc, "%s:%u", name, reader.line);
}

/* NULL: the list has fewer pieces. */
static struct piece *piece_at(const struct buffer *list, size_t i)
{
    return i < list->len / sizeof(struct piece)
               ? (struct piece *)(void *)list->data + i
               : NULL;
}

static void copy(struct buffer *out, const uint8_t *from, const uint8_t *to)
{
    buffer_append(out, bytes_of(from, (size_t)(to - from)));
}

int config_merge(struct buffer *text,
                 struct bytes more,
                 const char *name,
                 struct why *why)
{
    CLEANUP(buffer_done) struct buffer old = {.cap = SIZE_MAX / 4};
    CLEANUP(buffer_done) struct buffer new = {.cap = SIZE_MAX / 4};
    struct buffer out = {.cap = text->cap};
    const uint8_t *at = text->data;
    struct piece *o;
    struct piece *n;
    int rc = split(more, name, &new, why);

    if (rc != 0 || more.len == 0) {
        return rc;
    }
    check(split(buffer_view(text), "", &old, NULL) == 0);
    for (size_t i = 0; (o = piece_at(&old, i)) != NULL; i++) {
        for (size_t k = 0; at < o->end && (n = piece_at(&new, k)); k++) {
            if (strcmp(o->name, n->name) != 0) {
                continue;
            }
            copy(&out, at, o->body == NULL ? o->start : o->end - 1);
            at = o->end;
            n->moved = o->body != NULL;
            if (n->moved) { /* with its closing brace */
                buffer_text(&out, "\n");
                copy(&out, n->body, n->end);
            }
        }
    }
    copy(&out, at, text->data + text->len);
    buffer_text(&out, "\n");
    at = more.data;
    for (size_t k = 0; (n = piece_at(&new, k)) != NULL; k++) {
        if (n->moved) {
            copy(&out, at, n->start);
            at = n->end;
        }
    }
    copy(&out, at, more.data + more.len);
    buffer_done(text);
    *text = out;
    return 0;
}
