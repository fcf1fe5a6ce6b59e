/* SPDX-License-Identifier: Apache-2.0 */
/* Namespaces are there when they were added, and only then. */
#include "src/node/config/namespace.h"
#include "tests/lib/tap.h"

#include <stdio.h>
#include <string.h>

static bool has(const struct namespace_table *t, const char *name)
{
    return namespace_table_find(t, bytes_text(name)) != NULL;
}

static struct namespace_rules named(const char *name, uint64_t replay_ms)
{
    return (struct namespace_rules){.replay_ms = replay_ms,
                                    .window.name_space = bytes_text(name)};
}

TAP_CASE(a_table_begins_empty)
{
    struct namespace_table t = {0};

    tap_check(!has(&t, "default"));
    namespace_table_done(&t);
}

TAP_CASE(a_namespace_that_was_added_is_there)
{
    const struct namespace_rules rules = named("default", 0);
    struct namespace_table t = {0};

    namespace_table_add(&t, &rules);
    tap_check(namespace_table_find(&t, bytes_text("default")) == &rules);
    tap_check(!has(&t, "defaul"));
    tap_check(!has(&t, "defaults"));
    tap_check(!has(&t, "Default"));
    tap_check(!has(&t, ""));
    namespace_table_done(&t);
}

TAP_CASE(all_others_are_there_once_that_is_said)
{
    const struct namespace_rules listed = named("a", 30);
    const struct namespace_rules others = {.replay_ms = 31};
    struct namespace_table t = {0};

    namespace_table_add_all(&t, &others);
    namespace_table_add(&t, &listed);
    tap_equal(namespace_table_find(&t, bytes_text("a"))->replay_ms, 30);
    tap_equal(namespace_table_find(&t, bytes_text("b"))->replay_ms, 31);
    tap_check(!has(&t, "")); /* as a star alone has it */
    namespace_table_done(&t);
}

TAP_CASE(only_a_quorum_needs_copies)
{
    struct namespace_rules rules = {.copies = 3};

    tap_equal(namespace_copies(&rules), 3);
    rules.durability = NAMESPACE_DISK;
    tap_equal(namespace_copies(&rules), 1);
    rules.durability = NAMESPACE_MEMORY;
    tap_equal(namespace_copies(&rules), 1);
}

TAP_CASE(every_namespace_is_found_whatever_the_order_of_adding)
{
    static struct namespace_rules rules[NAMESPACE_COUNT_MAX];
    static char names[NAMESPACE_COUNT_MAX][16];
    struct namespace_table t = {0};

    for (unsigned i = 0; i < NAMESPACE_COUNT_MAX; i++) {
        (void)snprintf(
            names[i], sizeof(names[i]), "n%u", i * 37 % NAMESPACE_COUNT_MAX);
        rules[i] = named(names[i], i);
        namespace_table_add(&t, &rules[i]);
    }
    for (size_t i = 0; i < NAMESPACE_COUNT_MAX; i++) {
        tap_check(namespace_table_find(&t, bytes_text(names[i])) == &rules[i]);
    }
    tap_check(!has(&t, "n1024"));
    namespace_table_done(&t);
}

TAP_MAIN()
