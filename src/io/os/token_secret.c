/* SPDX-License-Identifier: Apache-2.0 */
/* Kept as other secrets are. */
#include "src/io/os/token_secret.h"

#include "src/io/os/file.h"
#include "src/io/os/logger.h"
#include "src/io/os/secret_file.h"

#include <sodium.h>

#define PREFIX "weirtoken1_"

static int parse(struct bytes text, uint8_t ret[TOKEN_SECRET_BYTES])
{
    return secret_file_parse(text, PREFIX, ret, TOKEN_SECRET_BYTES);
}

void token_secret_find(const uint8_t *cluster_secret,
                       const char *data_dir,
                       uint8_t ret[TOKEN_SECRET_BYTES])
{
    char path[FILE_PATH_BYTES_MAX];
    struct why why = {0};
    int rc;

    if (cluster_secret != NULL) {
        cluster_secret_derive(cluster_secret, "weir token 1", ret);
        return;
    }
    randombytes_buf(ret, TOKEN_SECRET_BYTES);
    rc = file_join(data_dir, TOKEN_SECRET_FILE, path, &why);
    if (rc == 0) {
        rc = secret_file_read(path, parse, ret, &why);
    }
    if (rc == RC_NOT_FOUND) {
        rc = secret_file_create(
            path, 0600, PREFIX, bytes_of(ret, TOKEN_SECRET_BYTES), &why);
    } else if (rc == RC_MALFORMED) {
        rc = why_set(
            &why, rc, "'%s' does not contain a token secret: remove it", path);
    }
    if (rc != 0) {
        logger_line(LOGGER_TOKENS_NOT_KEPT,
                    "reason=\"%s\" action=\"stream tokens become invalid when "
                    "the node restarts\"",
                    why.text);
    }
}
