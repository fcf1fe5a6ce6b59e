/* SPDX-License-Identifier: Apache-2.0 */
/* resume_by = user on one shard, with a clock that the test moves. */
#include "src/node/resume/resume_user.h"

#include "cluster/resume/resume_link.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/namespace.h"
#include "src/node/resume/resume_state.h"
#include "tests/lib/auth_world.h"
#include "tests/lib/resume_talk.h"
#include "tests/lib/user_token.h"

#define OTHER_ID "7c9e6679-7425-40de-944b-e07fc1f90ae7"
#define WAIT_MS ((RESUME_USER_WAIT_ROUNDS + 1) * ROUND_MS)

static struct auth_world a;
static struct namespace_rules *rules;

static struct shard_world *new_world(void)
{
    static const char text[] =
        "auth { subscribe = [API_KEY, OPENID_CONNECT]\n"
        "oidc \"p\" { issuer = " USER_TOKEN_ISSUER "; subscribe = [\"*\"]\n"
        "secrets = [" USER_TOKEN_SECRET "] } }";
    struct shard_world_options options = shard_world_defaults();
    CLEANUP(catalog_done) struct catalog catalog = {0};
    struct shard_world *w;
    struct config_node node;

    if (a.config == NULL) {
        tap_check(sodium_init() >= 0);
        settings_init(&a.settings);
        tap_equal(
            settings_file_parse(&a.settings, "", bytes_text(text), NULL, NULL),
            0);
        tap_equal(settings_load(&a.settings, &catalog, NULL), 0);
        node = settings_load_node(&a.settings);
        catalog_imply(&catalog);
        a.config = config_compile(&catalog, &node, NULL);
    }
    options.auth = a.config->apis->auth;
    w = shard_world_new(&options);
    shard_world_namespace(
        w,
        &w->namespaces,
        "kept",
        &(struct namespace_rules){.history = true,
                                  .resume_ms = WINDOW_MS,
                                  .resume_by = NAMESPACE_RESUME_BY_USER});
    rules = &w->namespace_rules[w->namespace_count - 1];
    return w;
}

#define USER_CASE(name) SHARD_CASE_IN(new_world(), name)

static struct shard_peer *join_as(struct shard_world *w,
                                  const char *user,
                                  const char *id,
                                  const char *channel)
{
    CLEANUP(buffer_done) struct buffer token = {.cap = 512};
    struct shard_peer *p = shard_world_websocket(w);

    user_token(user, &token);
    shard_peer_say(p,
                   "{\"type\":\"subscribe\",\"id\":\"%s\",\"channel\":\"%s\","
                   "\"authorization\":{\"authorization\":\"%.*s\"}}",
                   id,
                   channel,
                   (int)token.len,
                   (const char *)token.data);
    return joined(p);
}

static struct shard_peer *ann(struct shard_world *w, const char *id)
{
    return join_as(w, "ann", id, CHANNEL);
}

USER_CASE(a_new_id_takes_the_place_once)
{
    struct shard_peer *p;

    cut(ann(w, ID));
    publish(w, "1");
    p = ann(w, OTHER_ID);
    heard(p, SUBSCRIBED(OTHER_ID) DATA(OTHER_ID, "1"));
    listen_for(p, 2 * ROUND_MS);
    cut(p);
    publish(w, "2");
    p = ann(w, "1");
    heard(p, SUBSCRIBED("1") DATA("1", "2"));
    shard_peer_unsubscribe(p, "1");
    publish(w, "3");
    heard(ann(w, "1"), SUBSCRIBED("1"));
    tap_equal(w->metrics.resumes, 2);
}

USER_CASE(other_users_channels_and_api_keys_take_no_place)
{
    cut(ann(w, "1"));
    cut(join(w, "1"));
    cut(join(w, ID));
    publish(w, "1");
    heard(join_as(w, "bob", "1", CHANNEL), SUBSCRIBED("1"));
    heard(join_as(w, "ann", "1", "/kept/*"), SUBSCRIBED("1"));
    heard(join(w, "1"), SUBSCRIBED("1"));
    heard(join(w, OTHER_ID), SUBSCRIBED(OTHER_ID));
    heard(ann(w, "2"), SUBSCRIBED("2") DATA("2", "1"));
}

USER_CASE(by_default_a_new_id_starts_with_new_events)
{
    rules->resume_by = NAMESPACE_RESUME_BY_ID;
    cut(ann(w, ID));
    publish(w, "1");
    heard(ann(w, OTHER_ID), SUBSCRIBED(OTHER_ID));
}

USER_CASE(an_open_tab_keeps_its_place_even_with_the_same_id)
{
    struct shard_peer *first = ann(w, "1");
    struct shard_peer *second;

    publish(w, "1");
    listen_for(first, 3 * ROUND_MS);
    second = ann(w, "1");
    heard(second, SUBSCRIBED("1"));
    listen_for(first, WAIT_MS);
    cut(first);
    publish(w, "2");
    heard(second, DATA("1", "2"));
    listen_for(second, 3 * ROUND_MS);
    heard(ann(w, "1"), SUBSCRIBED("1") DATA("1", "2"));
}

USER_CASE(each_of_two_lost_tabs_gets_what_either_missed)
{
    struct shard_peer *later = ann(w, "b");

    cut(ann(w, "a"));
    publish(w, "1");
    listen_for(later, 2 * ROUND_MS);
    cut(later);
    publish(w, "2");
    later = ann(w, "c");
    heard(later, SUBSCRIBED("c") DATA("c", "1") DATA("c", "2"));
    listen_for(later, WAIT_MS);
    heard(ann(w, "d"), SUBSCRIBED("d") DATA("d", "1") DATA("d", "2"));
    listen_for(later, 2 * ROUND_MS + 100);
    tap_equal(w->metrics.resumes, 2);
}

/* Cut it, and ask as if its lookup had not finished. */
static void cut_in_lookup(struct shard_peer *p)
{
    struct list *first = p->client->resume->entries.next;

    resume_user_ask(p->client->shard,
                    list_entry(first, struct resume_entry, node)->record.key,
                    0,
                    true);
    cut(p);
}

USER_CASE(two_tabs_that_end_in_their_lookups_leave_a_place)
{
    struct shard_peer *first = ann(w, "a");
    struct shard_peer *second = ann(w, "b");

    listen_for(first, WAIT_MS);
    publish(w, "1");
    listen_for(second, 2 * ROUND_MS);
    cut_in_lookup(first);
    cut_in_lookup(second);
    publish(w, "2");
    shard_world_wait(w, 2 * ROUND_MS);
    heard(ann(w, "c"), SUBSCRIBED("c") DATA("c", "1") DATA("c", "2"));
}

USER_CASE(a_connection_that_broke_unnoticed_is_resumed_and_then_forgotten)
{
    struct shard_peer *broken = ann(w, "a");
    struct shard_peer *p;

    publish(w, "1");
    p = ann(w, "b");
    heard(p, SUBSCRIBED("b") DATA("b", "1"));
    listen_for(p, WAIT_MS);
    tap_equal(w->metrics.resumes, 1);
    cut(broken);
    cut(p);
    publish(w, "2");
    heard(ann(w, "c"), SUBSCRIBED("c") DATA("c", "2"));
}

USER_CASE(a_break_on_a_quiet_channel_causes_no_later_repeats)
{
    struct shard_peer *p;

    (void)ann(w, "a");
    p = ann(w, "b");
    listen_for(p, WAIT_MS);
    publish(w, "1");
    listen_for(p, 2 * ROUND_MS);
    cut(p);
    heard(ann(w, "c"), SUBSCRIBED("c"));
}

/* Three short connections, of which those with a bit in `noticed` are cut and
 * the others fall silent, and then a stable one. */
static void stumble(struct shard_world *w, unsigned noticed, uint64_t away_ms)
{
    struct shard_peer *p;

    for (unsigned i = 0; i < 3; i++) {
        p = ann(w, "phone");
        publish(w, "0");
        listen_for(p, 100 + i * ROUND_MS);
        if (noticed >> i & 1) {
            cut(p);
        }
        for (uint64_t ms = 0; ms < away_ms; ms += 1000) {
            shard_world_wait(w, 1000);
        }
    }
    publish(w, "1");
    p = ann(w, "phone");
    heard_of(p, DATA("phone", "1"));
    listen_for(p, WAIT_MS);
    cut(p);
}

USER_CASE(no_series_of_short_connections_leaves_a_place_behind)
{
    for (unsigned i = 0; i < 16; i++) {
        struct shard_peer *p;

        stumble(w, i, i < 8 ? 0 : WAIT_MS);
        publish(w, "2");
        p = ann(w, "phone");
        heard(p, SUBSCRIBED("phone") DATA("phone", "2"));
        listen_for(p, 2 * ROUND_MS);
        cut(p);
    }
}

USER_CASE(no_series_of_short_connections_takes_the_place_of_another_device)
{
    struct shard_peer *phone = ann(w, "phone");
    struct shard_peer *laptop;

    rules->resume_ms = NAMESPACE_RESUME_MS_MAX;
    laptop = ann(w, "laptop");
    listen_for(phone, WAIT_MS);
    cut(laptop);
    publish(w, "7");
    listen_for(phone, 2 * ROUND_MS);
    for (unsigned i = 0; i < 16; i++) {
        stumble(w, i, i < 8 ? 0 : WAIT_MS);
    }
    heard_of(ann(w, "laptop"), SUBSCRIBED("laptop") DATA("laptop", "7"));
}

USER_CASE(a_user_keeps_one_place_through_unsubscribes)
{
    rules->resume_after_unsubscribe = true;
    cut(ann(w, "a"));
    for (int i = 0; i < 3; i++) {
        struct shard_peer *p;

        publish(w, "1");
        p = ann(w, "a");
        heard(p, SUBSCRIBED("a") DATA("a", "1"));
        listen_for(p, 2 * ROUND_MS);
        shard_peer_unsubscribe(p, "a");
        receives(p, UNSUBSCRIBED("a"));
    }
}

USER_CASE(a_reconnect_before_the_break_is_noticed_spares_an_absent_device)
{
    struct shard_peer *phone = ann(w, "phone");

    cut(ann(w, "laptop"));
    publish(w, "1");
    listen_for(phone, 3 * ROUND_MS);
    listen_for(ann(w, "phone"), WAIT_MS);
    heard(ann(w, "laptop"), SUBSCRIBED("laptop") DATA("laptop", "1"));
}

USER_CASE(a_lost_place_is_taken_as_soon_as_the_open_tab_has_responded)
{
    struct shard_peer *open = ann(w, "a");
    struct shard_peer *p;

    cut(ann(w, "b"));
    publish(w, "1");
    p = ann(w, "c");
    heard(p, SUBSCRIBED("c") DATA("c", "1"));
    listen_for(open, 2 * ROUND_MS + 100);
    tap_equal(w->metrics.resumes, 1);
    listen_for(p, 2 * ROUND_MS);
    cut(p);
    heard(ann(w, "d"), SUBSCRIBED("d"));
}

USER_CASE(a_slow_tab_whose_place_was_taken_gets_one_again)
{
    struct shard_peer *slow = ann(w, "a");
    struct shard_peer *p;

    publish(w, "1");
    p = ann(w, "b");
    listen_for(p, WAIT_MS);
    shard_peer_unsubscribe(p, "b");
    listen_for(slow, 100);
    cut(slow);
    publish(w, "2");
    heard(ann(w, "c"), SUBSCRIBED("c") DATA("c", "2"));
}

USER_CASE(a_random_id_still_resumes_after_another_has_taken_its_place)
{
    cut(ann(w, ID));
    publish(w, "1");
    listen_for(ann(w, OTHER_ID), WAIT_MS);
    heard(ann(w, ID), SUBSCRIBED(ID) DATA(ID, "1"));
}

USER_CASE(a_random_id_resumes_across_a_change_of_the_setting)
{
    cut(ann(w, ID));
    publish(w, "1");
    rules->resume_by = NAMESPACE_RESUME_BY_ID;
    cut(ann(w, ID));
    rules->resume_by = NAMESPACE_RESUME_BY_USER;
    heard(ann(w, ID), SUBSCRIBED(ID) DATA(ID, "1"));
    tap_equal(resume_store_stat(w->resumes).records, 1);
}

USER_CASE(a_second_tab_gets_the_replay_of_the_namespace)
{
    rules->replay_ms = 60000;
    publish(w, "1");
    listen_for(ann(w, "a"), 3 * ROUND_MS);
    heard(ann(w, "b"), SUBSCRIBED("b") DATA("b", "1"));
}

USER_CASE(a_user_who_comes_too_late_is_counted)
{
    cut(ann(w, "a"));
    publish(w, "1");
    shard_world_wait(w, WINDOW_MS + 1);
    heard(ann(w, "b"), SUBSCRIBED("b"));
    tap_equal(w->metrics.resumes_lost, 1);
    tap_equal(resume_store_stat(w->resumes).records, 1);
}

USER_CASE(beyond_the_limit_of_one_channel_only_a_random_id_resumes)
{
    for (int i = 0; i < RESUME_ENTRY_SIBLINGS_MAX; i++) {
        (void)ann(w, "1");
    }
    tap_equal(w->metrics.resumes_refused, 0);
    cut(ann(w, "1"));
    tap_equal(w->metrics.resumes_refused, 1);
    cut(ann(w, ID));
    publish(w, "1");
    heard(ann(w, ID), SUBSCRIBED(ID) DATA(ID, "1"));
}

USER_CASE(takeovers_keep_to_the_limit_of_the_principal)
{
    w->options.limits.resume_principal_max = 3;
    cut(ann(w, "a"));
    publish(w, "1");
    for (int i = 0; i < 10; i++) {
        struct shard_peer *p = ann(w, "a");

        heard(p, SUBSCRIBED("a") DATA("a", "1"));
        cut(p);
    }
    tap_check(resume_store_stat(w->resumes).records <= 3);
}

USER_CASE(a_tab_that_joins_during_a_long_lookup_costs_the_first_no_event)
{
    struct resume_peer *home = resume_link_open(w->resumes, 16);
    struct shard_peer *first;

    w->shard->options.clustered = true;
    (void)resume_link_open(w->resumes, 24); /* neither peer responds */
    first = ann(w, "a");
    shard_world_wait(w, 1000);
    heard(first, SUBSCRIBED("a"));
    publish(w, "1");
    (void)ann(w, "b");
    shard_world_wait(w, 800);
    resume_link_close(w->resumes, home);
    shard_world_wait(w, 1000);
    receives(first, DATA("a", "1") "ping\n");
}

TAP_MAIN()
