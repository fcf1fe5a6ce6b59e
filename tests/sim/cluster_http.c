/* SPDX-License-Identifier: Apache-2.0 */
/* A client without a WebSocket, in two ways: an event stream for one of its
 * subscriptions; or requests one behind the other, without waiting for answers,
 * which publish, and ask for pages of history. */
#include "base/check.h"
#include "base/splitmix.h"
#include "tests/sim/cluster_access.h"
#include "tests/sim/cluster_client.h"

#define ASK_ONE_IN 30 /* steps, for each subscription */
#define PAGE_EVENTS_MAX 20
#define STREAM_DEAF_MS 20000 /* a comment comes each 15 s */

static uint64_t below(struct sim_client *c, uint64_t bound)
{
    return splitmix_below(&c->all->way_random, bound);
}

/* What follows a request's target; more fields may follow that. */
static void print_fields(struct sim_client *c)
{
    buffer_text(&c->all->out, " HTTP/1.1\r\nHost: h\r\nx-api-key: ");
    buffer_text(&c->all->out, c->all->world->key);
}

static void print_reader_fields(struct sim_client *c)
{
    buffer_printf(&c->all->out,
                  " HTTP/1.1\r\nHost: h\r\n%s: ",
                  c->user != NULL ? "Authorization" : "x-api-key");
    sim_client_credential(c, &c->all->out);
}

static void send_request(struct sim_client *c, struct bytes body)
{
    buffer_text(&c->all->out, "\r\n\r\n");
    buffer_append(&c->all->out, body);
    sim_client_write(c);
}

bool sim_way_http_response(struct bytes *in,
                           bool *ret_good,
                           struct bytes *ret_body)
{
    struct bytes rest = *in;
    struct bytes head;
    struct bytes before;
    uint64_t len = 0;

    if (!message_split(&rest, "\r\n\r\n", &head)) {
        return false;
    }
    *ret_good = bytes_starts_with(head, bytes_text("HTTP/1.1 200 "));
    if (message_split(&head, "Content-Length: ", &before)) {
        len = check_number(head);
    }
    if (!bytes_take(&rest, len, ret_body)) {
        return false;
    }
    *in = rest;
    return true;
}

static void take_refusal(struct sim_client *c,
                         struct sim_subscription *s,
                         struct bytes body)
{
    struct message m;

    message_read(body, &m);
    sim_client_refused(c, s, &m);
}

static void expect(struct sim_client *c, struct sim_request request)
{
    check(c->request_count < CLIENT_REQUESTS_MAX);
    c->requests[c->request_count++] = request;
}

/* As a browser does: the same address each time, and where it was beside it. */
static void stream_begin(struct sim_client *c)
{
    struct sim_subscription *s =
        &c->subscriptions[below(c, CLIENT_SUBSCRIPTIONS)];
    struct buffer *out = &c->all->out;

    if (s->begin->view == VIEW_PLAIN) {
        sim_client_disconnect(c, false);
        return;
    }
    sim_client_asks(c, s);
    expect(c, (struct sim_request){.subscription = s});
    buffer_printf(out, "GET /event/stream?channel=%s", s->view->pattern);
    sim_filter_print_query(&s->view->filter, out);
    if (s->begin->view == VIEW_PAST || below(c, 2) == 0) {
        buffer_text(out, s->begin->query);
    }
    print_reader_fields(c);
    if (s->cursor_len > 0) {
        buffer_text(out, "\r\nLast-Event-ID: ");
        buffer_append(out, bytes_of(s->cursor, s->cursor_len));
    }
    send_request(c, bytes_of(NULL, 0));
}

static void stream_take_message(struct sim_client *c, struct bytes text)
{
    struct sim_subscription *s = c->requests[0].subscription;
    const struct sim_condition *conditions = s->view->filter.conditions;
    bool filters = conditions[0].values != 0 || conditions[1].values != 0;
    struct bytes rest = text;
    struct bytes before;
    struct bytes id;
    struct message m;

    if (bytes_contain_text(text, "errorType")) {
        take_refusal(c, s, text);
    } else if (!message_split(&rest, "id: ", &before) ||
               !bytes_split(&rest, '\n', &id) ||
               (s->view->on ? rest.len == 0 && !filters : rest.len > 0)) {
        sim_client_wrong(c, "what is that", text);
    } else if (rest.len == 0 && s->view->on) { /* a filter implies progress */
        sim_client_given(c, s, &(struct message){.next = id});
    } else if (rest.len == 0) {
        sim_client_subscribed(c, s, id);
    } else {
        message_read(rest, &m);
        m.cursor = m.gap.to = id; /* which is what a browser comes back with */
        sim_client_given(c, s, &m);
    }
}

static bool stream_take(struct sim_client *c, struct bytes *in)
{
    struct bytes text;
    bool good;

    if (c->state == SIM_CLIENT_BEGINS) {
        if (!sim_way_http_response(in, &good, &text)) {
            return false;
        }
        c->state = SIM_CLIENT_LISTENS;
        if (!good) {
            take_refusal(c, c->requests[0].subscription, text);
        }
    } else if (!message_split(in, "\n\n", &text)) {
        return false;
    } else if (!bytes_equal_text(text, ":")) {
        stream_take_message(c, text);
    }
    return true;
}

const struct sim_way sim_way_stream = {
    .name = "an event stream",
    .deaf_ms = STREAM_DEAF_MS,
    .begin = stream_begin,
    .take = stream_take,
};

static void requests_begin(struct sim_client *c)
{
    c->socket->asks_pages = true;
    sim_client_open(c);
}

static void requests_publish(struct sim_client *c,
                             struct sim_sent *s,
                             const struct client_request_events *events)
{
    struct buffer body;

    buffer_init(&body, CLIENT_OUT_BYTES_MAX);
    client_request_publish_body(
        bytes_text(world_channels[s->channel]), events, &body);
    expect(c, (struct sim_request){.sent = s});
    buffer_text(&c->all->out, "POST /event");
    print_fields(c);
    buffer_text(&c->all->out, "\r\nContent-Length: ");
    buffer_decimal(&c->all->out, body.len);
    send_request(c, buffer_view(&body));
    buffer_done(&body);
}

/* After the faults, a client reads a backlog without pauses or long polls. At
 * its usual pace, that could take longer than a run has to settle. */
static bool hurries(const struct sim_client *c)
{
    bool behind = false;

    for (size_t i = 0; i < CLIENT_SUBSCRIPTIONS; i++) {
        behind |= c->subscriptions[i].behind;
    }
    return behind && c->all->calm;
}

static void ask_page(struct sim_client *c, struct sim_subscription *s)
{
    struct buffer *out = &c->all->out;
    size_t limit = 1 + below(c, PAGE_EVENTS_MAX);

    sim_client_asks(c, s);
    expect(c, (struct sim_request){.subscription = s, .limit = limit});
    buffer_printf(out,
                  "GET /event?channel=%s&limit=%zu&wait=%d",
                  s->view->pattern,
                  limit,
                  below(c, 3) == 0 && !hurries(c));
    sim_filter_print_query(&s->view->filter, out);
    buffer_text(out, s->cursor_len > 0 ? "&after=" : s->begin->query);
    buffer_append(out, bytes_of(s->cursor, s->cursor_len));
    print_reader_fields(c);
    send_request(c, bytes_of(NULL, 0));
}

static void requests_step(struct sim_client *c)
{
    for (size_t i = 0; i < CLIENT_SUBSCRIPTIONS; i++) {
        struct sim_subscription *s = &c->subscriptions[i];

        if (!s->asked && s->begin->view != VIEW_PLAIN &&
            (below(c, ASK_ONE_IN) == 0 || (s->behind && hurries(c)))) {
            ask_page(c, s);
        }
    }
}

/* A page does not say where it begins: who has no cursor yet is judged from the
 * first that it gets. */
static void give(struct sim_client *c,
                 struct sim_subscription *s,
                 const struct message *m,
                 struct bytes cursor)
{
    if (s->view->on) {
        sim_client_given(c, s, m);
    } else {
        uint64_t number = check_number(m->event);

        sim_access_delivered(c, s->view->pattern, number);
        if (number > 0) {
            sim_filter_given(c->all->check, &s->view->filter, c->node, number);
        }
        sim_client_subscribed(c, s, cursor);
    }
}

static void take_page(struct sim_client *c,
                      const struct sim_request *request,
                      struct bytes body)
{
    struct sim_subscription *s = request->subscription;
    struct bytes events;
    struct bytes text;
    struct message end;
    struct message m;

    check(message_split(&body, "]", &events));
    message_read(body, &end);
    s->behind = bytes_contain_text(events, "}");
    if (s->cursor_len > 0) {
        sim_client_subscribed(c, s, bytes_of(s->cursor, s->cursor_len));
    }
    if (bytes_equal_text(end.gap.reason, "erased")) {
        view_erased(s->view, &end.gap); /* it may lie among the events */
    } else if (end.gap.to.len > 0) {
        give(c, s, &end, end.gap.to);
    }
    for (size_t count = 1; message_split_item(&events, '}', &text); count++) {
        message_read(text, &m);
        give(c, s, &m, m.cursor);
        if (count > request->limit) {
            sim_client_wrong(c, "more than it asked for", text);
        }
    }
    give(c, s, &(struct message){.next = end.next}, end.next);
}

static bool requests_take(struct sim_client *c, struct bytes *in)
{
    struct sim_request request = c->requests[0];
    struct message m;
    struct bytes body;
    bool good;

    if (!sim_way_http_response(in, &good, &body)) {
        return false;
    }
    if (c->request_count == 0) {
        sim_client_wrong(c, "an answer to nothing", body);
        return false;
    }
    memmove(c->requests, c->requests + 1, --c->request_count * sizeof(request));
    if (request.sent != NULL) {
        message_read(body, &m);
        sim_client_answered(c, request.sent, good, &m);
    } else if (good) {
        request.subscription->asked = false;
        take_page(c, &request, body);
    } else {
        take_refusal(c, request.subscription, body);
    }
    return true;
}

const struct sim_way sim_way_requests = {
    .name = "requests",
    .deaf_ms = 3 * WORLD_KEEPALIVE_MS,
    .begin = requests_begin,
    .take = requests_take,
    .publish = requests_publish,
    .step = requests_step,
};
