/* SPDX-License-Identifier: Apache-2.0 */
/* Settings that come from a template or an SDK, and so from afar. */
#include "src/config/settings/settings_json.h"

#include "base/cleanup.h"
#include "src/config/compile/compile_auth.h"
#include "src/config/settings/settings.h"
#include "tests/lib/tap.h"

static int read_api(const char *json, struct settings *s)
{
    struct why why;

    return settings_json_read(
        &settings_table_api, "", bytes_text(json), &s->api, &why);
}

static struct settings_namespace *add(struct settings *s, const char *name)
{
    struct settings_namespace *n = NULL;
    struct why why;

    tap_equal(settings_add_namespace(s, bytes_text(name), &n, &why), 0);
    return n;
}

TAP_CASE(a_section_is_an_object_or_a_dotted_name)
{
    CLEANUP(settings_done) struct settings s;

    settings_init(&s);
    tap_equal(read_api("{\"limits\":{\"subscriptions_max\":7}}", &s), 0);
    tap_equal(read_api("{\"limits.key_events_per_second\":\"9\"}", &s), 0);
    tap_equal(s.api.limits.subscriptions_max, 7);
    tap_equal(s.api.limits.key.events_per_s, 9);
}

TAP_CASE(nothing_that_is_a_nodes_own_or_names_a_file_is_taken)
{
    static const char *const bad[] = {
        "{\"listen\":\"127.0.0.1:1\"}",
        "{\"admin\":{\"dns\":\"a\"}}",
        "{\"auth.lambda.secret_files\":[\"/etc/passwd\"]}",
        "{\"auth.oidc\":{\"a\":{\"issuer\":\"a\",\"jwks\":\"/etc/passwd\"}}}",
        "{\"auth.oidc\":{\"a\":{\"secret_files\":[\"secret\"]}}}",
        "{\"auth.oidc\":{\"a\":{\"role\":[\"editor\"]}}}",
        "{\"limits.subscriptions_max\":-1}",
        "{\"limits.subscriptions_max\":[[1]]}",
        "{\"nothing\":1}",
        "[]"};

    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        CLEANUP(settings_done) struct settings s;

        settings_init(&s);
        tap_equal_text(
            bytes_text(read_api(bad[i], &s) == RC_MALFORMED ? "" : bad[i]), "");
    }
}

TAP_CASE(what_tags_have_said_is_printed_and_read_back)
{
    const struct settings_table *table = &settings_titled_namespace;
    CLEANUP(buffer_done) struct buffer out = {.cap = 1000};
    CLEANUP(settings_done) struct settings s;
    struct settings_namespace *n;
    struct why why;

    settings_init(&s);
    n = add(&s, "a");
    settings_json_print(table, n, &out);
    tap_equal_text(buffer_view(&out), "{}");
    tap_equal(
        settings_json_spec(
            table,
            bytes_text("{\"tags\":{\"team\":\"x\",\"weir:age_max\":\"90s\"}}"),
            n,
            &why),
        0);
    out.len = 0;
    settings_json_print(table, n, &out);
    n = add(&s, "b");
    tap_equal(settings_json_read(table, "", buffer_view(&out), n, &why), 0);
    tap_equal(n->rules.window.age_max_ms, 90000);
    tap_equal(
        settings_json_spec(
            table, bytes_text("{\"tags\":{\"weir:age\":\"1s\"}}"), n, &why),
        RC_MALFORMED);
}

/* Stored resume records are named by it, in every release. */
TAP_CASE(a_provider_without_roles_or_tenants_keeps_its_source)
{
    CLEANUP(settings_done) struct settings s;
    struct why why;

    settings_init(&s);
    tap_equal(
        read_api("{\"auth.oidc\":{\"a\":{\"issuer\":\"https://a.invalid\","
                 "\"subscribe\":[\"/u/${sub}\"]}}}",
                 &s),
        0);
    tap_equal(compile_auth_provider(s.api.rules->providers, "", &why), 0);
    tap_equal(s.api.rules->providers[0].source, UINT64_C(0xfaa9de5fe59ddc67));
}

TAP_CASE(an_account_without_monitor_or_erase_keeps_its_source)
{
    char id[] = "BILLING";
    struct auth_account account = {.id = id, .secret = bytes_text("secret")};
    struct auth_accounts all = {&account, 1};
    const uint64_t of_release_0_7 = UINT64_C(0xb3f18511fefee7f3);

    compile_auth_accounts(&all);
    tap_equal(account.source, of_release_0_7);
    account.monitor = true;
    compile_auth_accounts(&all);
    tap_check(account.source != of_release_0_7);
    account.monitor = false;
    account.patterns[RIGHT_ERASE] = (struct texts){(char *[]){id}, 1};
    compile_auth_accounts(&all);
    tap_check(account.source != of_release_0_7);
}

TAP_MAIN()
