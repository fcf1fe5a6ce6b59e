/* SPDX-License-Identifier: Apache-2.0 */
/* The system's files say whether a resolver is configured, and one lookup
 * confirms it: container images often list a module that they lack. */
#include "src/io/net/localhost.h"

#include "base/bytes.h"

#include <netdb.h>
#include <stdio.h>

#define SUFFIX ".localhost"
#define RESOLVED_STUB "127.0.0.53"
#define LINE_BYTES_MAX 512

bool localhost_subdomain(const char *host)
{
    struct bytes name = bytes_text(host);

    name.len -= bytes_ends_with(name, bytes_text("."));
    return name.len > strlen(SUFFIX) &&
           bytes_equal_nocase(bytes_from(name, name.len - strlen(SUFFIX)),
                              SUFFIX);
}

/* Whether a line that starts with `keyword` has `word` before any comment. */
static bool file_lists(const char *path, const char *keyword, const char *word)
{
    FILE *file = fopen(path, "re");
    char line[LINE_BYTES_MAX];
    bool found = false;

    if (file == NULL) {
        return false;
    }
    while (!found && fgets(line, sizeof(line), file) != NULL) {
        line[strcspn(line, "#")] = '\0';
        found = strncmp(line, keyword, strlen(keyword)) == 0 &&
                strstr(line, word) != NULL;
    }
    (void)fclose(file);
    return found;
}

bool localhost_resolves(const char *host)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found;

    if (!file_lists("/etc/nsswitch.conf", "hosts:", "myhostname") &&
        !file_lists("/etc/nsswitch.conf", "hosts:", "resolve") &&
        !file_lists("/etc/resolv.conf", "nameserver", RESOLVED_STUB)) {
        return false;
    }
    if (getaddrinfo(host, NULL, &hints, &found) != 0) {
        return false;
    }
    freeaddrinfo(found);
    return true;
}
