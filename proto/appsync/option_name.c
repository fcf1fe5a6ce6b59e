/* SPDX-License-Identifier: Apache-2.0 */
/* Most options are short words, so another word is often one letter away. */
#include "proto/appsync/option_name.h"

#include "base/input/meant.h"

#include <stdio.h>

/* Drop what an encoder has added: `amp;after` comes from a URL that was escaped
 * for HTML, and `filter[region]` from a nested value. */
static struct bytes stem_of(struct bytes typed)
{
    struct bytes stem = {0};

    if (bytes_starts_with(typed, bytes_text("amp;"))) {
        typed = bytes_from(typed, strlen("amp;"));
    }
    (void)bytes_split(&typed, '[', &stem);
    return stem;
}

/* A typo rarely changes the first letter, unlike `match` or `_token`. */
static bool resembles(struct bytes stem, const char *name)
{
    return stem.len > 0 && (stem.data[0] | 0x20) == (name[0] | 0x20) &&
           meant_is_near(stem, name) && !bytes_equal_text(stem, "lat") &&
           !bytes_equal_text(stem, "list") && !bytes_equal_text(stem, "line");
}

bool option_name_is_wrong(struct bytes typed,
                          const struct option_name *names,
                          struct problem_words *ret)
{
    const struct option_name *found = names;

    while (found->name != NULL && !bytes_equal_text(typed, found->name)) {
        found++;
    }
    if (found->name == NULL) {
        struct bytes stem = stem_of(typed);

        for (found = names; found->name && !resembles(stem, found->name);) {
            found++;
        }
    } else if (found->advice == NULL) {
        return false;
    }
    if (found->name == NULL) {
        return false;
    }
    *ret = (struct problem_words){0};
    if (found->advice != NULL) {
        (void)snprintf(ret->message,
                       sizeof(ret->message),
                       "'%s' is not an option here: %s",
                       found->name,
                       found->advice);
    } else {
        (void)snprintf(ret->message,
                       sizeof(ret->message),
                       "Unknown option; did you mean '%s'?",
                       found->name);
    }
    return true;
}
