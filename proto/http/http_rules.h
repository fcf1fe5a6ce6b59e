/* SPDX-License-Identifier: Apache-2.0 */
/* What a request's head must obey beyond the grammar that llhttp checks, so
 * that nobody between the client and weir can read it differently (RFC
 * 9112, 11.2).
 *
 * Also holds against an llhttp that was built in its loose mode. */
#ifndef PROTO_HTTP_HTTP_RULES_H
#define PROTO_HTTP_HTTP_RULES_H

#include "proto/http/http_head.h"

#include <llhttp.h>

/* The request line, as llhttp read it. */
struct http_rules_line {
    uint32_t target; /* offsets into the head */
    uint32_t target_end;
    unsigned version_minor; /* 0 or 1 */
    bool plain;   /* http_rules_read_plain() has checked lines and framing */
    bool options; /* the method, which may have the target "*" */
};

struct http_rules {
    int status; /* 0, or what to refuse the request with: 400, 417, 501 */
    const char *reason;
    bool expects_continue;
    struct bytes path;      /* views into the head, or "/" */
    struct bytes authority; /* of an absolute-form target; else len 0 */
    struct bytes query;     /* without '?' */
};

/* What http_rules_read_plain() found beside the fields. */
struct http_rules_plain {
    struct http_rules_line line;
    uint64_t content_length;
    bool post; /* else GET */
    bool close;
};

/* Read the head of an ordinary request without llhttp: a GET or POST of a path
 * in HTTP/1.1 that has come whole, with fields that http_head_scan() reads, and
 * with no other framing than one Content-Length. llhttp would read it the same,
 * as fuzz_http_request checks. This refuses nothing. False: `head` is still
 * empty, and llhttp has to read the request. */
bool http_rules_read_plain(struct http_head *head,
                           struct bytes in,
                           size_t target_bytes_max,
                           struct http_rules_plain *ret);

/* The status for what llhttp itself refused: 505 for a version, 501 for a
 * method that it does not know and that may be one (RFC 9110, 9.1), 400.
 * `raw`: what has come of the head. */
int http_rules_status(llhttp_errno_t error, struct bytes raw);

/* Look at a head that is whole, up to and with its empty line. What is broken
 * first gives the status; the path and query mean something only when none is.
 * They hold as long as the head. */
void http_rules_apply(const struct http_head *head,
                      const struct http_rules_line *line,
                      struct http_rules *ret);

#endif
