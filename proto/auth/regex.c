/* SPDX-License-Identifier: Apache-2.0 */
/* Interpreted: a node needs no memory that is both written and run. */
#include "proto/auth/regex.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/rc.h"

#include <pcre2.h>
#include <stdlib.h>
#include <string.h>

#define STEPS_MAX 20000

struct regex {
    pcre2_code *code;
    pcre2_match_context *limits;
};

int regex_new(const char *pattern, struct regex **ret, struct why *why)
{
    uint32_t options = PCRE2_ANCHORED | PCRE2_DOLLAR_ENDONLY |
                       (pattern[0] == '^' ? 0 : PCRE2_ENDANCHORED);
    PCRE2_UCHAR reason[128];
    PCRE2_SIZE at;
    int error;
    pcre2_code *code = pcre2_compile(
        (PCRE2_SPTR)pattern, strlen(pattern), options, &error, &at, NULL);

    if (code == NULL) {
        (void)pcre2_get_error_message(error, reason, sizeof(reason));
        return why_set(why,
                       RC_MALFORMED,
                       "invalid regular expression: %s, at character %zu",
                       (const char *)reason,
                       at);
    }
    *ret = alloc_raw(sizeof(**ret));
    **ret = (struct regex){code, pcre2_match_context_create(NULL)};
    check((*ret)->limits != NULL);
    (void)pcre2_set_match_limit((*ret)->limits, STEPS_MAX);
    return 0;
}

void regex_free(struct regex *r)
{
    if (r != NULL) {
        pcre2_code_free(r->code);
        pcre2_match_context_free(r->limits);
        free(r);
    }
}

char *regex_escape_dots(const char *pattern)
{
    char *ret = alloc_zero(alloc_size(1, strlen(pattern), 2));
    struct regex *names;
    bool has_name;

    /* Between \Q and \E, a backslash would be taken literally. */
    check(regex_new("^(?!.*\\\\Q).*(:\\\\?/|\\w\\.[\\w-]+\\.\\w)",
                    &names,
                    NULL) == 0);
    has_name = regex_matches(names, bytes_text(pattern));
    regex_free(names);
    for (char *out = ret; *pattern != '\0'; *out++ = *pattern++) {
        if (pattern[0] == '\\' && pattern[1] != '\0') {
            *out++ = *pattern++;
        } else if (has_name && pattern[0] == '.' && pattern[1] != '\0' &&
                   strchr("*+?{.\\)|$/:-", pattern[1]) == NULL) {
            *out++ = '\\';
        }
    }
    return ret;
}

bool regex_matches(const struct regex *r, struct bytes text)
{
    pcre2_match_data *match;
    int rc;

    if (r == NULL) {
        return true;
    }
    match = pcre2_match_data_create(1, NULL);
    rc = pcre2_match(r->code, text.data, text.len, 0, 0, match, r->limits);
    pcre2_match_data_free(match);
    return rc >= 0;
}
