/* SPDX-License-Identifier: Apache-2.0 */
/* What becomes of $ in the values of a configuration file. */
#include "src/config/load/config_variable.h"

#include "tests/lib/tap.h"

#include <stdlib.h>

static int replace(const char *value, struct buffer *texts, struct why *why)
{
    struct bytes values[] = {BYTES_LITERAL("<"), bytes_text(value)};
    int rc;

    setenv("A", "one", 1);
    setenv("EMPTY", "", 1);
    setenv("NESTED", "${A}", 1);
    setenv("LINES", "a\nb", 1);
    setenv("LATIN", "\xe4", 1);
    unsetenv("UNSET");
    buffer_init(texts, CONFIG_VARIABLE_BYTES_MAX);
    rc = config_variable_replace(values, 2, texts, why);
    if (rc == 0) {
        tap_equal_text(values[0], "<");
        tap_equal(values[1].len + 1, texts->len);
    }
    return rc;
}

static void expect(const char *value, const char *replaced)
{
    struct buffer texts;

    tap_equal(replace(value, &texts, NULL), 0);
    tap_equal_text(bytes_from(buffer_view(&texts), 1), replaced);
    buffer_done(&texts);
}

static void expect_refused(const char *value, int rc, const char *words)
{
    struct buffer texts;
    struct why why = {""};

    tap_equal(replace(value, &texts, &why), rc);
    tap_check(strstr(why.text, words) != NULL);
    buffer_done(&texts);
}

TAP_CASE(config_variable_is_replaced_wherever_it_stands)
{
    expect("", "");
    expect("plain", "plain");
    expect("${A}", "one");
    expect("x${A}${A}y", "xoneoney");
    expect("-${EMPTY}-", "--");
}

TAP_CASE(config_variable_leaves_what_is_empty)
{
    struct buffer texts; /* has no memory yet */
    struct bytes value = bytes_text("");

    buffer_init(&texts, CONFIG_VARIABLE_BYTES_MAX);
    tap_equal(config_variable_replace(&value, 1, &texts, NULL), 0);
    tap_equal(value.len, 0);
    buffer_done(&texts);
}

TAP_CASE(config_variable_is_not_looked_for_in_what_was_put_in)
{
    expect("${NESTED}", "${A}");
}

TAP_CASE(config_variable_leaves_other_signs)
{
    expect("$", "$");
    expect("$A {A} $$ }", "$A {A} $$ }");
    expect("$${A}", "${A}");
    expect("$${", "${");
    expect("$$${A}", "$${A}");
}

TAP_CASE(config_variable_refuses_what_is_not_there)
{
    expect_refused("${UNSET}", RC_NOT_FOUND, "variable UNSET is not set");
    expect_refused("${}", RC_MALFORMED, "needs the name");
    expect_refused("${A", RC_MALFORMED, "no closing '}'");
    expect_refused("x${", RC_MALFORMED, "no closing '}'");
}

TAP_CASE(config_variable_refuses_values_that_no_file_could_hold)
{
    expect_refused(
        "${LINES}", RC_MALFORMED, "LINES contains a control character");
    expect_refused(
        "${LATIN}", RC_MALFORMED, "LATIN contains a control character");
}

TAP_CASE(config_variable_bounds_what_comes_of_it)
{
    static char value[1024 * 1024 + 1];
    struct bytes values[3];
    struct buffer texts;

    memset(value, 'x', sizeof(value) - 1);
    setenv("LONG", value, 1);
    for (size_t i = 0; i < 3; i++) {
        values[i] = bytes_text("${LONG}");
    }
    buffer_init(&texts, CONFIG_VARIABLE_BYTES_MAX);
    tap_equal(config_variable_replace(values, 2, &texts, NULL), 0);
    tap_equal(values[1].len, sizeof(value) - 1);
    buffer_clear(&texts);
    for (size_t i = 0; i < 3; i++) {
        values[i] = bytes_text("${LONG}");
    }
    tap_equal(config_variable_replace(values, 3, &texts, NULL), RC_TOO_LARGE);
    buffer_done(&texts);
}

TAP_MAIN()
