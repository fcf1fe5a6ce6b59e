/* SPDX-License-Identifier: Apache-2.0 */
/* API keys that commands make beside what they are for. */
#ifndef CLI_SETUP_KEY_FILE_H
#define CLI_SETUP_KEY_FILE_H

#include "base/why.h"
#include "proto/key/api_key.h"

/* Sign `key` with the issuer whose secret is in the file `issuer`, and write it
 * into the file `path`, for its owner only. With `all` it may publish to, and
 * subscribe to, every channel, whatever else it grants. Any error, with a
 * sentence. */
int key_file_make(const char *path,
                  const char *issuer,
                  bool all,
                  struct api_key *key,
                  struct why *why);

#endif
