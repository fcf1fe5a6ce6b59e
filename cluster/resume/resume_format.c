/* SPDX-License-Identifier: Apache-2.0 */
/* Records are written with the time and position of their marks, so a file that
 * a crash has cut off before the marks is still valid. */
#include "cluster/resume/resume_format.h"

#include "base/event/event.h"
#include "base/larger.h"
#include "base/rc.h"
#include "base/text.h"
#include "cluster/resume/resume_private.h"

#define FORMAT_PREFIX "=format/"
#define DETACHED UINT64_C(1)
#define STAMP_MS_MAX (UINT64_C(1) << 46)
#define HEX_LEN ((size_t)16)

struct format_entry {
    uint64_t stamp;
    uint64_t node;
    struct bytes key;
    struct bytes value;
};

static void print_entry(struct buffer *out, struct format_entry e)
{
    buffer_u64(out, e.stamp);
    buffer_u64(out, e.node);
    buffer_blob(out, e.key);
    buffer_blob(out, e.value);
}

static void print_note(struct buffer *out, const char *name, uint64_t number)
{
    print_entry(out,
                (struct format_entry){.node = number, .key = bytes_text(name)});
}

static void print_key(struct buffer *out,
                      char kind,
                      const uint64_t *numbers,
                      size_t count)
{
    char key[2 + 4 * HEX_LEN] = {'=', kind};

    check(2 + count * HEX_LEN <= sizeof(key));
    for (size_t i = 0; i < count; i++) {
        text_hex_digits(numbers[i], HEX_LEN, key + 2 + i * HEX_LEN);
    }
    buffer_blob(out, bytes_of(key, 2 + count * HEX_LEN));
}

static void print_record(struct buffer *out,
                         struct resume_version v,
                         const struct vector *at,
                         bool attached)
{
    const struct resume_record *r = &v.record;
    const uint64_t name[] = {
        r->key.principal, r->key.subscription, r->claim, r->owner};
    bool detached = !attached && resume_record_is_open(r);

    buffer_u64(out, v.stamp);
    buffer_u64(out, v.node | (detached ? DETACHED : 0));
    print_key(out, 's', name, 4);
    if (r->state == RESUME_RECORD_REMOVED) {
        buffer_u32(out, 0);
        return;
    }
    buffer_u32(out, (uint32_t)(25 + at->count * sizeof(*at->entries)));
    buffer_u8(out, (uint8_t)(detached ? RESUME_RECORD_LAGS : r->state));
    buffer_u64(out, v.first_claim);
    buffer_u64(out, r->written_ms);
    buffer_u64(out, r->window_ms);
    vector_put_entries(out, at->entries, at->count);
}

static void print_mark(struct buffer *out, const struct resume_mark *mark)
{
    check(mark->at != NULL);
    buffer_u64(out,
               event_sequence_next(0, smaller(mark->written_ms, STAMP_MS_MAX)));
    buffer_u64(out, mark->source->id);
    print_key(out, 'm', &mark->owner, 1);
    buffer_u32(out,
               (uint32_t)(8 + mark->at->count * sizeof(*mark->at->entries)));
    buffer_u64(out, mark->written_ms);
    vector_put_entries(out, mark->at->entries, mark->at->count);
}

static bool take_entry(struct bytes *rest, struct format_entry *ret)
{
    return bytes_take_u64(rest, &ret->stamp) && ret->stamp < INT64_MAX &&
           bytes_take_u64(rest, &ret->node) &&
           bytes_take_blob(rest, &ret->key) &&
           bytes_take_blob(rest, &ret->value);
}

static bool take_hex(struct bytes *rest, uint64_t *ret)
{
    struct bytes digits;

    return bytes_take(rest, HEX_LEN, &digits) && text_hex_u64(digits, ret);
}

static bool take_record(struct resume_store *s, struct format_entry e)
{
    struct resume_version v = {.record.written_ms = event_sequence_ms(e.stamp),
                               .record.window_ms = s->file.window_ms,
                               .stamp = e.stamp,
                               .node = e.node & ~DETACHED};
    struct resume_record *r = &v.record;
    struct bytes name = bytes_from(e.key, 2);
    uint8_t state = RESUME_RECORD_REMOVED;
    struct resume_copy *c;
    struct vector at;

    if (!take_hex(&name, &r->key.principal) ||
        !take_hex(&name, &r->key.subscription) || !take_hex(&name, &r->claim) ||
        !take_hex(&name, &r->owner) ||
        (bytes_take_u8(&e.value, &state) &&
         (state == RESUME_RECORD_REMOVED || state > RESUME_RECORD_ENDED ||
          !bytes_take_u64(&e.value, &v.first_claim) ||
          !bytes_take_u64(&e.value, &r->written_ms) ||
          !bytes_take_u64(&e.value, &r->window_ms))) ||
        !resume_copy_parse_position(e.value, &at)) {
        return false;
    }
    r->state = state;
    c = resume_merge(
        s, v, &at, v.node == e.node ? resume_view_peer(s, v.node) : NULL);
    c->push_edition = s->file.push_edition;
    s->edition = larger(s->edition, c->push_edition);
    s->file.push_edition = s->file.window_ms = 0;
    return true;
}

static bool take_mark(struct resume_store *s, struct format_entry e)
{
    struct bytes name = bytes_from(e.key, 2);
    uint64_t written_ms;
    uint64_t owner;
    struct vector at;

    if (!take_hex(&name, &owner) || !bytes_take_u64(&e.value, &written_ms) ||
        !resume_copy_parse_position(e.value, &at)) {
        return false;
    }
    resume_copy_set_mark(
        s,
        resume_copy_mark(resume_view_peer(s, e.node), owner, true),
        written_ms,
        &at);
    return true;
}

static void take_note(struct resume_store *s, struct format_entry e)
{
    if (bytes_equal_text(e.key, "~e")) {
        s->file.push_edition = e.node;
    } else if (bytes_equal_text(e.key, "~w")) {
        s->file.window_ms = e.node;
    } else if (bytes_equal_text(e.key, "~view")) {
        list_each(node, &s->peers)
        {
            resume_peer_at(node)->member = resume_peer_at(node) == s->self;
        }
        s->file.foreign = e.node != s->self->id;
    } else if (bytes_equal_text(e.key, "~member") && !s->file.foreign) {
        s->file.peer = resume_view_peer(s, e.node);
        s->file.peer->member = true;
    } else if (bytes_equal_text(e.key, "~stream") && s->file.peer != NULL) {
        s->file.peer->stream = e.node;
    } else if (bytes_equal_text(e.key, "~edition") && s->file.peer != NULL) {
        s->file.peer->edition = e.node;
    }
}

/* The file keeps what this release does not understand. */
static void take_other(struct resume_store *s, struct format_entry e)
{
    struct bytes rest = e.key;
    uint64_t format;

    if (e.stamp == 0) {
        take_note(s, e);
    } else if (text_take_prefix(&rest, FORMAT_PREFIX) &&
               text_decimal(rest, &format)) {
        s->file.format = larger(s->file.format, format);
    } else if (!bytes_starts_with(e.key, bytes_text("=q")) &&
               !bytes_equal_text(e.key, ".manifest")) {
        print_entry(&s->file.unknown, e);
    }
}

int resume_format_load(struct resume_store *s, struct bytes piece)
{
    struct format_entry e;
    bool holding = false;

    s->file.loading = true;
    while (piece.len > 0) {
        if (!take_entry(&piece, &e)) {
            return RC_MALFORMED;
        }
        if (e.stamp != 0 && bytes_starts_with(e.key, bytes_text("=s")) &&
            take_record(s, e)) {
            continue;
        }
        holding |= bytes_equal_text(e.key, "~more");
        if (bytes_starts_with(e.key, bytes_text("=m"))) {
            print_entry(&s->file.held, e);
        } else {
            take_other(s, e);
        }
    }
    if (holding || s->file.held.overflowed) {
        return s->file.held.overflowed ? RC_TOO_LARGE : 0;
    }
    for (piece = buffer_view(&s->file.held); take_entry(&piece, &e);) {
        if (!take_mark(s, e)) {
            take_other(s, e);
        }
    }
    buffer_done(&s->file.held);
    return 0;
}

/* The owners of this node's last run have ended. */
uint64_t resume_format_loaded(struct resume_store *s)
{
    s->edition = larger(s->edition, s->self->edition);
    resume_copy_detach(s, s->self, true);
    list_each_safe(node, &s->peers)
    {
        if (!resume_peer_at(node)->member) {
            resume_view_remove(s, resume_peer_at(node));
        }
    }
    resume_view_update(s);
    s->file.loading = false;
    s->file.unsaved = RESUME_STORE_SAVED;
    return s->file.format;
}

bool resume_format_begin(struct resume_store *s, bool anew)
{
    resume_lock(s);
    anew |= s->file.outdated || s->file.saved == 0 || s->file.saving;
    s->file.saving = true;
    if (anew) {
        resume_copy_rewind(s, &s->file.place);
        s->file.outdated = false;
        s->file.passed = s->edition;
        s->file.synced = 0;
    }
    resume_unlock(s);
    return anew;
}

static void save_record(struct resume_store *s,
                        const struct resume_copy *c,
                        struct buffer *out)
{
    struct vector at;
    struct resume_version v = resume_copy_read(c, &at);

    s->file.passed = larger(s->file.passed, c->change.edition);
    if (v.record.state == RESUME_RECORD_REMOVED) {
        print_note(out, "~w", v.record.window_ms);
    }
    if (c->push_edition != 0) {
        print_note(out, "~e", c->push_edition);
    }
    print_record(out, v, &at, c->mark != NULL && c->mark->source->id == v.node);
}

static void save_peer(struct resume_store *s,
                      const struct resume_peer *p,
                      struct buffer *out)
{
    list_each(node, &p->marks)
    {
        const struct resume_mark *m =
            list_entry(node, struct resume_mark, node);

        if (m->edition > s->file.synced && m->attached > 0) {
            print_mark(out, m);
        }
    }
    if (p->member) {
        print_note(out, "~member", p->id);
        print_note(out, "~stream", p == s->self ? s->stream : p->stream);
        print_note(out, "~edition", p == s->self ? s->edition : p->edition);
    }
}

/* A save omits the marks while the file may list a detached record as attached.
 * After a restart, that record would follow its owner's new mark. */
static void save_end(struct resume_store *s, struct buffer *out)
{
    check(s->file.saving);
    if (s->file.synced == 0) {
        _Static_assert(RESUME_FORMAT == 1, "the key names the version");
        print_entry(out,
                    (struct format_entry){.stamp = 1,
                                          .key = bytes_text(FORMAT_PREFIX "1"),
                                          .value = bytes_text("weir resume")});
        buffer_append(out, buffer_view(&s->file.unknown));
    }
    s->file.unsaved = RESUME_STORE_SAVED;
    if (s->file.outdated || !list_empty(&s->former.marks)) {
        resume_wake_file(s, RESUME_STORE_CHANGED);
    } else {
        print_note(out, "~view", s->self->id);
        list_each(node, &s->peers)
        {
            save_peer(s, resume_peer_at(node), out);
        }
    }
    s->file.synced = s->edition;
}

bool resume_format_next(struct resume_store *s, struct buffer *out)
{
    const struct resume_copy *c;

    buffer_clear(out);
    resume_lock(s);
    do {
        c = resume_copy_pass(s, &s->file.place);
        if (c != NULL) {
            save_record(s, c, out);
        } else {
            save_end(s, out);
        }
    } while (c != NULL && out->len < RESUME_PIECE_BYTES);
    resume_unlock(s);
    return c != NULL;
}

void resume_format_saved(struct resume_store *s)
{
    resume_lock(s);
    check(s->file.saving);
    s->file.saved = s->file.synced;
    s->file.saving = false;
    resume_unlock(s);
}
