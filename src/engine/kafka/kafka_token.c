/* SPDX-License-Identifier: Apache-2.0 */
/* The token is opaque to weir. Its stated lifetime only makes the library ask
 * again; the broker judges when it expires. */
#include "src/engine/kafka/kafka_token.h"

#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/text.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define TOKEN_BYTES_MAX ((size_t)64 << 10)
#define LIFETIME_S 4

/* The library needs a callback, but yields an event instead of calling it. */
static void on_refresh(rd_kafka_t *handle, const char *config, void *context)
{
    (void)handle, (void)config, (void)context;
}

void kafka_token_install(rd_kafka_conf_t *conf)
{
    rd_kafka_conf_set_oauthbearer_token_refresh_cb(conf, on_refresh);
}

/* Returns NULL, or what is wrong. A FIFO must not block the program. */
static const char *read_text(const char *path,
                             struct buffer *ret,
                             struct why *cause)
{
    CLEANUP(buffer_wipe)
    struct buffer saved = {.cap = PLAIN_TEXT_SAVED_BYTES_MAX(ret->cap) + 1};
    uint8_t *room = buffer_reserve(&saved, saved.cap);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t len = fd >= 0 ? read(fd, room, saved.cap) : -1;
    const char *problem = len < 0 ? strerrordesc_np(errno) : NULL;
    int rc;

    if (fd >= 0) {
        close(fd);
    }
    if (len < 0) {
        return problem;
    }

    /* A program may have written the token with its terminating NUL. */
    saved.len = (size_t)len;
    if (plain_text_encoding(buffer_view(&saved)) == NULL) {
        while (saved.len > 0 && room[saved.len - 1] <= ' ') {
            saved.len--;
        }
    }
    rc = (size_t)len == saved.cap
             ? RC_TOO_LARGE
             : plain_text_decode(buffer_view(&saved), ret, cause);
    if (rc == RC_TOO_LARGE) {
        return "it is larger than 64 KB";
    }
    return rc != 0 ? cause->text : NULL;
}

static const char *read_token(const char *path, char *ret, struct why *cause)
{
    CLEANUP(buffer_wipe) struct buffer text = {.cap = TOKEN_BYTES_MAX};
    const char *problem = read_text(path, &text, cause);
    struct bytes token = plain_text_trim(buffer_view(&text));

    if (problem != NULL || token.len == 0) {
        return problem != NULL ? problem : "it is empty";
    }
    memcpy(ret, token.data, token.len);
    ret[token.len] = '\0';
    return text_is_word(token, "-._~+/=")
               ? NULL
               : "it must hold one bearer token, and nothing else";
}

int kafka_token_renew(rd_kafka_t *handle, const char *path, struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer room;
    char ignored[WHY_BYTES_MAX];
    const char *problem;
    struct why cause;
    char *token;

    buffer_init(&room, TOKEN_BYTES_MAX + 1);
    token = (char *)buffer_reserve(&room, TOKEN_BYTES_MAX + 1);
    problem = read_token(path, token, &cause);
    if (problem == NULL && rd_kafka_oauthbearer_set_token(
                               handle,
                               token,
                               ((int64_t)time(NULL) + LIFETIME_S) * 1000,
                               "weir",
                               NULL,
                               0,
                               ignored,
                               sizeof(ignored)) != 0) {
        problem = "librdkafka rejects the token";
    }
    if (problem == NULL) {
        return 0;
    }
    (void)why_set(
        why, RC_IO, "cannot use the token_file '%s': %s", path, problem);

    /* Otherwise the library would never ask again. */
    (void)rd_kafka_oauthbearer_set_token_failure(handle, KAFKA_TOKEN_FAILED);
    return RC_IO;
}
