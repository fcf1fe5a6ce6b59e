/* SPDX-License-Identifier: Apache-2.0 */
/* What is asked of whoever typed a word that there is not. */
#include "base/input/meant.h"

#include "tests/lib/tap.h"

#include <stdio.h>

/* The question when these words are there, separated by spaces. */
static const char *ask(const char *typed, const char *words)
{
    static char question[MEANT_QUESTION_BYTES_MAX];
    struct bytes rest = bytes_text(words);
    struct bytes word;
    struct meant m;

    meant_begin(&m, bytes_text(typed));
    while (bytes_split(&rest, ' ', &word)) {
        meant_offer(&m, word);
    }
    meant_question(&m, "-", question);
    return question;
}

static void expect(const char *typed, const char *words, const char *meant)
{
    char question[128];

    snprintf(question, sizeof(question), "; did you mean '-%s'?", meant);
    tap_equal_text(bytes_text(ask(typed, words)), question);
}

static void expect_none(const char *typed, const char *words)
{
    tap_equal_text(bytes_text(ask(typed, words)), "");
}

TAP_CASE(meant_is_the_word_with_the_fewest_differences)
{
    expect("srve", "init serve pub sub", "serve");
    expect("pbu", "sub pub", "pub");
    expect("stauts", "status", "status");
    expect("serrve", "serve", "serve");
    expect("servo", "serve", "serve");
    expect("limits.body_bytes",
           "limits.head_bytes_max limits.body_bytes_max limits.bytes",
           "limits.body_bytes_max");
}

TAP_CASE(meant_is_nothing_when_two_words_are_as_near)
{
    expect_none("zub", "sub pub");
    expect_none("zub", "pub sub serve");
    expect("zub", "sub sub", "sub");
    expect("pub1", "sub pub zub", "pub");
}

TAP_CASE(meant_is_nothing_that_is_far)
{
    expect_none("", "a ab");
    expect_none("ab", "ac");
    expect("abc", "abd", "abd");
    expect_none("speed", "shards listen");
    expect("abcdefghijklmnopqr", "abcdefghijklmn", "abcdefghijklmn");
    expect_none("abcdefghijklmnopqr", "fghijklmnopqr");
    expect_none("serve", "");
}

TAP_CASE(meant_is_never_a_word_over_the_limit)
{
    char at[MEANT_WORD_BYTES_MAX + 1] = {0};
    char over[MEANT_WORD_BYTES_MAX + 2] = {0};

    memset(at, 'a', sizeof(at) - 1);
    memset(over, 'a', sizeof(over) - 1);
    expect(at + 1, at, at);
    expect_none(at, over);
    expect_none(over, at);
}

TAP_CASE(letter_case_and_separators_are_no_differences)
{
    expect("AGE-MAX", "age_max bytes_max", "age_max");
}

TAP_CASE(parts_may_be_swapped_abbreviated_or_spelled_out)
{
    expect("max_age", "bytes_max age_max events_max", "age_max");
    expect("max_age", "log.bytes_max log.age_max", "log.age_max");
    expect("tls.cert", "tls.key tls.certificate", "tls.certificate");
    expect("publish", "sub pub", "pub");
    expect("issu", "issuer issue", "issue");
    expect_none("max", "age_max bytes_max");
}

static const char *near_miss(const char *typed)
{
    static const char *const names[] = {
        "Id", "Weir", "MinValue", "MaxValue", "weir_publish", NULL};
    const char *name = meant_near_miss(bytes_text(typed), names);

    return name != NULL ? name : "";
}

TAP_CASE(a_near_miss_allows_more_typos_in_a_longer_name)
{
    static const char *const pairs[][2] = {
        {"ID", "Id"},
        {"Ids", ""},
        {"wier", "Weir"},
        {"Tier", ""},
        {"maxvalue", "MaxValue"},
        {"WEIR-PUBLISH", "weir_publish"},
        {"wier_pubish", "weir_publish"},
        {"wier_pubsh", ""},
        {"Weir", ""},
        {"", ""},
    };

    for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++) {
        tap_equal_text(bytes_text(near_miss(pairs[i][0])), pairs[i][1]);
    }
}

TAP_MAIN()
