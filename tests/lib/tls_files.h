/* SPDX-License-Identifier: Apache-2.0 */
/* An authority, another one, and a server's certificate and key by the first,
 * valid from 1970 to far, as files. */
#ifndef TESTS_LIB_TLS_FILES_H
#define TESTS_LIB_TLS_FILES_H

#include "src/io/os/file.h"
#include "src/io/tls/certificate.h"
#include "tests/lib/tap.h"

struct tls_files {
    char ca[FILE_PATH_BYTES_MAX];
    char other_ca[FILE_PATH_BYTES_MAX];
    char certificate[FILE_PATH_BYTES_MAX];
    char key[FILE_PATH_BYTES_MAX];
};

static inline void tls_files_save(const char *name,
                                  struct buffer *content,
                                  char *ret_path)
{
    tap_equal(file_join(tap_temp_dir(), name, ret_path, NULL), 0);
    tap_equal(file_write(ret_path, 0600, buffer_view(content), NULL), 0);
}

/* Made by the first call, for the hosts that it names. */
static inline void tls_files_make(struct tls_files *f,
                                  const char *const *hosts,
                                  size_t host_count)
{
    struct certificate_request request = {.name = "authority",
                                          .hosts = hosts,
                                          .host_count = host_count,
                                          .from_s = 0,
                                          .until_s = UINT64_C(4000000000)};
    struct certificate ca = {0};
    struct certificate other = {0};
    struct certificate server = {0};

    if (f->ca[0] != 0) {
        return;
    }
    certificate_make_authority(&request, &ca);
    request.name = "other authority";
    certificate_make_authority(&request, &other);
    request.name = "server";
    tap_equal(certificate_issue(&request, &ca, &server, NULL), 0);
    tls_files_save("other.pem", &other.pem, f->other_ca);
    tls_files_save("server.pem", &server.pem, f->certificate);
    tls_files_save("server-key.pem", &server.key_pem, f->key);
    tls_files_save("ca.pem", &ca.pem, f->ca);
    certificate_done(&ca);
    certificate_done(&other);
    certificate_done(&server);
}

#endif
