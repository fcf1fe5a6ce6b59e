/* SPDX-License-Identifier: Apache-2.0 */
/* Reloads and rechecks that concern more readers than one step visits. */
#include "base/step.h"
#include "src/node/auth/recheck_log.h"
#include "src/node/config/handler.h"
#include "tests/lib/shard_world.h"

enum { READERS = STEP_VISITS_MIN + 50 };

struct crowd {
    struct shard_world *w;
    struct namespace_table namespaces;
    struct shard_rules rules;
    struct config_snapshot config;
    struct recheck_log log;
    struct shard_peer *readers[READERS];
};

static void begin(struct crowd *c)
{
    *c = (struct crowd){.w = shard_world_new(NULL)};
    for (size_t i = 0; i < READERS; i++) {
        c->readers[i] = shard_world_websocket(c->w);
        shard_peer_say(c->readers[i],
                       "{\"type\":\"connection_init\",\"pace\":true}");
        shard_peer_subscribe(c->readers[i], "s", "/other/a");
        shard_world_settle(c->w);
        (void)shard_peer_lines(c->readers[i]);
    }
}

static void end(struct crowd *c)
{
    shard_world_free(c->w);
    namespace_table_done(&c->namespaces);
    recheck_log_done(&c->log);
}

/* Afterwards, the world has only this namespace. The shard compares the new
 * snapshot with the old one, which therefore stays as it is. */
static void reload(struct crowd *c,
                   const char *name,
                   const struct namespace_rules *namespace)
{
    shard_world_namespace(c->w, &c->namespaces, name, namespace);
    c->rules = shard_world_rules(c->w);
    c->rules.namespaces = &c->namespaces;
    c->config = (struct config_snapshot){.apis = &c->rules, .api_count = 1};
    shard_world_step(
        c->w,
        &(struct shard_input){.kind = SHARD_INPUT_RULES, .config = &c->config});
}

static void add_handler(struct crowd *c)
{
    struct handler *handler = handler_new(bytes_text("other"), 1 << 20);

    handler->hooks[HANDLER_SUBSCRIBE] = (struct handler_hook){
        .kind = HANDLER_DIRECT,
        .backend =
            backend_new("other",
                        "on_subscribe",
                        &(struct backend_options){.url = "http://backend",
                                                  .concurrency_max = 64})};
    reload(c,
           "other",
           &(struct namespace_rules){.history = true, .handler = handler});
    handler_unref(handler);
}

static void recheck(struct crowd *c, const char *pattern)
{
    char key[REGISTRY_KEY_BYTES_MAX];

    recheck_log_put(&c->log,
                    c->w->registry,
                    7,
                    c->w->now.wall_ms,
                    &(struct recheck){.pattern = bytes_text(pattern)},
                    key);
}

/* The shard gets the event, and has no tick yet. */
static void publish(struct crowd *c)
{
    shard_world_publish(c->w, "/other/a", "1");
    shard_world_settle(c->w);
}

static void tick(struct crowd *c, int count)
{
    while (count-- > 0) {
        shard_world_step(c->w, &(struct shard_input){.kind = SHARD_INPUT_TICK});
        shard_world_settle(c->w);
    }
}

/* Give this status to the handler's calls, until it gets no more. */
static void respond(struct crowd *c, int status)
{
    for (bool called = true; called;) {
        struct list calls;
        struct list *node;

        tick(c, 2);
        list_init(&calls);
        shard_take_calls(c->w->shard, &calls);
        called = !list_empty(&calls);
        while ((node = list_pop_front(&calls)) != NULL) {
            struct call *call = list_entry(node, struct call, node);

            call->status = status;
            shard_world_step(
                c->w,
                &(struct shard_input){.kind = SHARD_INPUT_CALL, .call = call});
        }
    }
}

/* The first message of each reader has that type. */
static void each_gets(struct crowd *c, const char *type)
{
    for (size_t i = 0; i < READERS; i++) {
        const char *lines = shard_peer_lines(c->readers[i]);

        tap_check(strstr(lines, type) == lines + strlen("{\"type\":"));
    }
}

TAP_CASE(a_reload_takes_steps_and_no_ended_reader_gets_an_event)
{
    struct crowd c;

    begin(&c);
    reload(&c, "default", NULL);
    publish(&c);
    tap_equal(c.w->metrics.subscriptions_open, READERS - STEP_VISITS_MIN);
    tap_check(shard_deadline_ms(c.w->shard) <= c.w->now.mono_ms);
    tick(&c, 1);
    each_gets(&c, "\"subscribe_error\"");
    end(&c);
}

TAP_CASE(a_second_reload_saves_no_reader_that_the_first_one_ends)
{
    struct namespace_table later = {0};
    struct config_snapshot second;
    struct shard_rules rules;
    struct crowd c;

    begin(&c);
    reload(&c, "default", NULL);
    rules = shard_world_rules(c.w);
    shard_world_namespace(c.w, &later, "other", NULL);
    rules.namespaces = &later;
    second = (struct config_snapshot){.apis = &rules, .api_count = 1};
    shard_world_step(
        c.w,
        &(struct shard_input){.kind = SHARD_INPUT_RULES, .config = &second});
    publish(&c);
    tick(&c, 2);
    each_gets(&c, "\"subscribe_error\"");
    end(&c);
    namespace_table_done(&later);
}

TAP_CASE(an_event_that_waits_for_a_review_arrives)
{
    struct crowd c;

    begin(&c);
    reload(&c, "other", NULL);
    publish(&c);
    tick(&c, 1);
    each_gets(&c, "\"data\"");
    end(&c);
}

static void recheck_takes_steps(const char *pattern)
{
    struct crowd c;

    begin(&c);
    add_handler(&c);
    respond(&c, 200);
    recheck(&c, pattern);
    publish(&c);
    tap_equal(c.w->metrics.subscriptions_suspended, STEP_VISITS_MIN);
    tap_equal(c.w->metrics.replays_begun, READERS + STEP_VISITS_MIN);
    respond(&c, 403);
    each_gets(&c, "\"subscribe_error\"");
    end(&c);
}

TAP_CASE(a_recheck_takes_steps_and_no_reader_gets_an_event_meanwhile)
{
    recheck_takes_steps("/other/*");
    recheck_takes_steps("/other/a");
}

TAP_CASE(a_recheck_during_a_reload_covers_the_readers_that_it_reviews_later)
{
    struct crowd c;

    begin(&c);
    add_handler(&c);
    recheck(&c, "/other/*");
    publish(&c);
    respond(&c, 403);
    each_gets(&c, "\"subscribe_error\"");
    end(&c);
}

TAP_CASE(a_new_handler_takes_steps_and_an_allowed_reader_misses_nothing)
{
    struct crowd c;

    begin(&c);
    add_handler(&c);
    publish(&c);
    tap_equal(c.w->metrics.subscriptions_suspended, STEP_VISITS_MIN);
    respond(&c, 200);
    tap_equal(c.w->metrics.handler_invocations, READERS);
    each_gets(&c, "\"data\"");
    end(&c);
}

TAP_CASE(a_new_handlers_failures_are_denials_only_in_a_recheck)
{
    struct crowd c;

    begin(&c);
    add_handler(&c);
    publish(&c);
    respond(&c, 403);
    c.w->now.mono_ms += 301000;
    respond(&c, 403);
    tap_equal(c.w->metrics.subscriptions_suspended, READERS);
    each_gets(&c, "\"ka\"");
    recheck(&c, "/other/*");
    c.w->now.mono_ms += 2000;
    respond(&c, 403);
    each_gets(&c, "\"subscribe_error\"");
    end(&c);
}

TAP_CASE(a_recheck_skips_no_reader_when_others_leave_between_its_steps)
{
    struct crowd c;

    begin(&c);
    add_handler(&c);
    respond(&c, 200);
    recheck(&c, "/other/*");
    publish(&c);
    for (size_t i = 0; i < READERS; i += 2) {
        shard_peer_end(c.readers[i], true);
    }
    shard_world_settle(c.w);
    tick(&c, 1);
    tap_equal(c.w->metrics.subscriptions_suspended, READERS / 2);
    tap_equal(c.w->metrics.subscriptions_open, READERS / 2);
    respond(&c, 200);
    end(&c);
}

TAP_MAIN()
