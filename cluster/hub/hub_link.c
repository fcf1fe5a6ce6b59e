/* SPDX-License-Identifier: Apache-2.0 */
/* The hub's links, from the first byte of a connection to its last. */
#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "cluster/hub/hub_state.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"

#include <sodium.h>
#include <stdlib.h>

void hub_link_free(struct hub_link *l)
{
    link_free(l->link);
    buffer_done(&l->registry_held);
    free(l);
}

/* The URLs, which are one text by spaces, as HELLO has them. */
static void split_urls(const char *urls, struct peer_hello *hello)
{
    struct bytes rest = bytes_text(urls);
    struct bytes url;

    while (hello->url_count < PEER_URLS_MAX && bytes_split(&rest, ' ', &url)) {
        if (url.len > 0) {
            hello->urls[hello->url_count++] = url;
        }
    }
}

/* Take it out of use; the world still has its socket. */
static void end_link(struct hub *h, struct moment now, struct hub_link *l)
{
    struct hub_event event = {.kind = HUB_STRANGER, .node = l->member};

    if (event.node == 0) {
        event.node = link_peer_node(l->link);
    }
    event.end = link_end(l->link);
    l->ended = true;
    list_remove(&l->node);
    h->link_count--;
    h->ends[event.end]++;
    if (event.end == LINK_END_VERSION && event.node != 0) {
        hub_version_note(h, event.node, false);
    }
    if (l->peer != NULL) {
        event.kind = HUB_UNLINKED;
        if (link_peer_fitness(l->link) == PEER_DISK_FAILED) {
            (void)vector_set(&h->failed_runs, l->member, l->run);
        }
        if (link_is_late(l->link, now.mono_ms)) {
            h->stall_until_ms =
                now.mono_ms + h->options.settings.link.silence_timeout_ms;
        }
        replication_close(h->replication, now.mono_ms, l->peer);
        l->peer = NULL;
        resume_link_close(h->options.resumes, l->resumes);
        hub_share_unlinked(h, now.mono_ms, l->member);
        hub_survey_unlinked(h, l->member);
        h->dirty = true;
        /* It may have what we lack, and be back at once. */
        h->waits_from_ms = now.mono_ms;
    }
    if (!l->trial) {
        hub_events_note(h, &event);
    }
    /* Whoever could be connected to but did not open is not tried at once. */
    if (event.kind == HUB_STRANGER && l->member != 0) {
        hub_connect_failed(h, now, l->member);
    } else if (event.kind == HUB_UNLINKED) {
        hub_connect_ended(h, now, l->member, now.mono_ms - l->opened_ms);
    }
}

static void close_link(struct hub *h, struct moment now, struct hub_link *l)
{
    end_link(h, now, l);
    list_push_back(&h->closing, &l->node);
}

/* Make room: a flood of strangers keeps no node out for longer than it takes to
 * shake hands. */
static void crowd_out(struct hub *h, struct moment now)
{
    list_each_safe(node, &h->links)
    {
        struct hub_link *l = list_entry(node, struct hub_link, node);

        if (l->member == 0) {
            link_crowd_out(l->link);
            close_link(h, now, l);
            return;
        }
    }
}

struct hub_link *hub_link_begin(struct hub *h,
                                struct moment now,
                                void *socket,
                                uint64_t node)
{
    const struct replication_options *log = &h->options.replication;
    const struct hub_settings *settings = &h->options.settings;
    struct peer_hello hello = {.version = settings->version,
                               .version_least = settings->version_least,
                               .node = h->options.identity,
                               .run = h->options.run,
                               .wall_ms = now.wall_ms};
    uint8_t ephemeral[HANDSHAKE_EPHEMERAL_BYTES];
    bool trial = node != 0 && node == h->quarantine.node;
    struct hub_link *l;

    if (node == 0 && now.mono_ms < h->options.links_from_ms) {
        return NULL;
    }
    if (h->link_count == HUB_LINKS_MAX) {
        crowd_out(h, now);
    }
    if (h->link_count == HUB_LINKS_MAX) {
        return NULL;
    }
    split_urls(h->urls, &hello);
    if (!trial) {
        log->have(log->context, &hello.have);
        log->low_water(log->context, &hello.low_water);
    }
    hello.floor = vector_get(&hello.have, VECTOR_FLOOR);
    vector_remove(&hello.have, VECTOR_FLOOR); /* it is each node's own */
    vector_remove(&hello.low_water, VECTOR_FLOOR);
    h->options.entropy(h->options.context, ephemeral, sizeof(ephemeral));
    l = alloc_zero(sizeof(*l));
    l->socket = socket;
    l->member = node;
    l->trial = trial;
    l->told = hello.have;
    l->link = link_new(node != 0 ? HANDSHAKE_INITIATOR : HANDSHAKE_RESPONDER,
                       h->link_key,
                       ephemeral,
                       &settings->link,
                       &hello,
                       now);
    link_set_fitness(l->link, h->fitness); /* later pings may get stuck */
    sodium_memzero(ephemeral, sizeof(ephemeral));
    buffer_init(&l->registry_held, REGISTRY_HELD_BYTES_MAX);
    h->link_count++;
    list_push_back(&h->links, &l->node);
    return l;
}

void hub_link_gone(struct hub *h, struct moment now, struct hub_link *l)
{
    if (l->ended) {
        list_remove(&l->node); /* we were about to close it */
    } else {
        end_link(h, now, l);
    }
    hub_link_free(l);
}

/* Unless the peer has had them. Without room now, they leave with the next
 * output. */
static void send_issuers(struct hub *h, struct hub_link *l)
{
    CLEANUP(buffer_done) struct buffer issuers = {.cap = ISSUER_SET_BYTES_MAX};
    struct peer_frame frame;

    if (l->issuers_told == h->issuers.edition) {
        return;
    }
    frame.kind = PEER_ISSUERS;
    frame.message = NULL;
    issuer_set_write(&h->issuers, &issuers);
    frame.news = buffer_view(&issuers);
    if (link_send(l->link, &frame) == 0) {
        l->issuers_told = h->issuers.edition;
    }
}

void hub_link_goodbye(struct hub *h)
{
    const struct peer_frame frame = {.kind = PEER_GOODBYE,
                                     .goodbye = PEER_GOODBYE_LEAVING};

    list_each(node, &h->links)
    {
        struct hub_link *l = list_entry(node, struct hub_link, node);

        (void)link_send(l->link, &frame);
        link_refuse(l->link);
    }
}

static void refuse(struct hub_link *l, enum peer_fault fault, const char *text)
{
    const struct peer_frame frame = {
        .kind = PEER_ERROR, .error = {.code = fault, .text = bytes_text(text)}};

    (void)link_send(l->link, &frame);
}

/* Which link is being fed, and when. */
struct feed {
    struct hub *hub;
    struct moment now;
    struct hub_link *link;
};

static int take_hello(struct feed *f, const struct peer_hello *hello)
{
    struct hub *h = f->hub;
    struct hub_link *l = f->link;
    struct hub_link *old;

    if (hello->node == h->options.identity) {
        refuse(l, PEER_FAULT_IDENTITY, "another node has the same node ID");
        return RC_DENIED;
    }
    if (!membership_takes(h->membership, hello->node)) {
        refuse(l, PEER_FAULT_FULL, "the cluster has reached its member limit");
        return RC_DENIED;
    }
    if (l->member != 0 && l->member != hello->node) {
        return RC_DENIED; /* somebody else at that address; gossip will say */
    }
    if (!hub_quarantine_hello(h, f->now.mono_ms, l, hello)) {
        return RC_DENIED;
    }
    l->member = 0;
    while ((old = hub_links_find(h, hello->node)) != NULL) {
        close_link(h, f->now, old);
    }
    l->member = hello->node;
    hub_version_note(h, l->member, true);
    l->run = hello->run;
    l->sync.open = true;
    l->floor = hello->floor;
    l->opened_ms = f->now.mono_ms;
    send_issuers(h, l); /* in front of MEMBERS, which a starting peer awaits */
    hub_share_linked(h, l);
    l->peer = replication_open(
        h->replication, f->now.mono_ms, l->link, hello, &l->told);
    hub_events_note(h,
                    &(struct hub_event){.kind = HUB_LINKED, .node = l->member});
    hub_clock_look(h, f->now); /* before clients publish by a wrong one */
    h->dirty = true;
    return 0;
}

static int on_frame(void *context, const struct peer_frame *frame)
{
    struct feed *f = context;
    struct hub *h = f->hub;

    if (frame->kind == PEER_HELLO) {
        return take_hello(f, &frame->hello);
    }
    if (frame->kind == PEER_ISSUERS) {
        return issuer_set_merge(&h->issuers, frame->news);
    }
    if (frame->kind == PEER_REGISTRY || frame->kind == PEER_COMPARE ||
        frame->kind == PEER_COMPARED || frame->kind == PEER_ARCHIVE) {
        return hub_share_frame(h, f->link, frame);
    }
    if (frame->kind == PEER_SYNC || frame->kind == PEER_SYNCED) {
        hub_copies_frame(h, f->link, frame);
        return 0;
    }
    if ((frame->kind == PEER_SURVEY || frame->kind == PEER_PART) &&
        h->options.on_survey != NULL) {
        h->options.on_survey(h->options.context, f->link->member, frame);
        return 0;
    }
    if (frame->kind == PEER_RESUMES) {
        return resume_link_receive(
            h->options.resumes, f->link->resumes, frame->news);
    }
    if (frame->kind == PEER_ROSTER) {
        return roster_merge(h->options.roster, f->link->member, frame->news);
    }
    if (frame->kind == PEER_MEMBERS) {
        (void)membership_table_merge(
            h->membership, f->now.mono_ms, frame->news);
        if (f->link->told_members) {
            f->link->share.heard = true;
            roster_greeted(h->options.roster, f->link->member);
        }
        f->link->told_members = true;
    } else if (frame->kind == PEER_GAP) {
        replication_await(h->replication, !hub_links_with_all(h));
    }
    h->dirty = h->dirty || frame->kind == PEER_SAFE ||
               frame->kind == PEER_HAVE || frame->kind == PEER_NOTED ||
               frame->kind == PEER_GRANT;
    replication_frame(h->replication, f->now.mono_ms, f->link->peer, frame);
    return 0;
}

void hub_link_bytes(struct hub *h,
                    struct moment now,
                    struct hub_link *l,
                    struct bytes bytes)
{
    struct feed feed = {.hub = h, .now = now, .link = l};

    if (l->peer != NULL) {
        replication_heard(l->peer, now.mono_ms);
    }
    if (!l->ended) {
        (void)link_feed(l->link, now, bytes, on_frame, &feed);
    }
}

void hub_link_tick_all(struct hub *h, struct moment now)
{
    list_each(node, &h->links)
    {
        link_tick(list_entry(node, struct hub_link, node)->link, now);
    }
}

bool hub_link_next_output(struct hub *h,
                          struct hub_link **ret_link,
                          void **ret_socket,
                          struct bytes *ret)
{
    list_each(node, &h->links)
    {
        struct hub_link *l = list_entry(node, struct hub_link, node);
        struct bytes output;

        if (l->blocked) {
            continue;
        }
        /* The peer's handshake does not wait while state is gathered. */
        if (l->peer != NULL &&
            (l->hello_left || link_output(l->link).len == 0)) {
            send_issuers(h, l);
            hub_share_send(h, l);
        }
        l->hello_left = l->peer != NULL;
        output = link_output(l->link);
        if (output.len == 0 && l->peer != NULL && l->drained) {
            l->drained = false;
            replication_pump(h->replication, l->peer);
            output = link_output(l->link);
        }
        if (output.len > 0) {
            *ret_link = l;
            *ret_socket = l->socket;
            *ret = output;
            return true;
        }
    }
    return false;
}

void hub_link_sent(struct hub_link *link, size_t taken)
{
    size_t wanted = link_output(link->link).len;

    link_output_sent(link->link, taken);
    link->drained = link->drained || taken > 0;
    link->blocked = taken < wanted;
}

void hub_link_writable(struct hub_link *link)
{
    link->blocked = false;
}

/* A link that has ended is closed once what it had to say is out. */
bool hub_link_next_close(struct hub *h, void **ret_socket)
{
    struct list *entry;
    struct hub_link *l;
    struct moment now = {.mono_ms = h->now_ms};

    list_each_safe(node, &h->links)
    {
        l = list_entry(node, struct hub_link, node);
        if (link_end(l->link) != LINK_OPEN &&
            (l->blocked || link_output(l->link).len == 0)) {
            close_link(h, now, l);
        }
    }
    entry = list_pop_front(&h->closing);
    if (entry == NULL) {
        return false;
    }
    l = list_entry(entry, struct hub_link, node);
    *ret_socket = l->socket;
    hub_link_free(l);
    return true;
}

const struct vector *hub_link_parted_have(const struct hub *h, uint64_t node)
{
    return replication_parted_have(h->replication, node);
}

void hub_link_stat(const struct hub *h,
                   uint64_t node,
                   struct hub_link_stat *ret)
{
    const struct hub_link *l = hub_links_find(h, node);
    const struct gossip_member *m = membership_find(h->membership, node);

    *ret = (struct hub_link_stat){0};
    ret->disk_failed = m != NULL && vector_get(&h->failed_runs, node) == m->run;
    if (l != NULL && l->peer != NULL) {
        ret->open = true;
        ret->late = link_is_late(l->link, h->now_ms);
        ret->unfit = link_peer_fitness(l->link) != PEER_FIT;
        ret->disk_slow = link_peer_fitness(l->link) == PEER_DISK_SLOW;
        ret->lag_ms = link_lag_ms(l->link);
        ret->inflight_bytes = link_inflight_bytes(l->link);
        vector_copy(&ret->have, replication_peer_have(l->peer));
    }
}
