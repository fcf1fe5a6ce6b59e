/* SPDX-License-Identifier: Apache-2.0 */
/* A TCP connection on a libuv loop, plain or with TLS: bytes go straight
 * between the kernel and its owner, and nothing but ciphertext is queued here.
 * The server's clients, the links between nodes and what weir itself connects
 * to are streams.
 *
 * The owner has the struct within its own, and a table of functions that are
 * told what happens. They are called by the loop, never from within a function
 * of this file; they may call any of these, stream_close() included. All
 * streams of a thread are read through one buffer. */
#ifndef IO_NET_STREAM_H
#define IO_NET_STREAM_H

#include "base/buffer.h"
#include "proto/proxy/ip.h"
#include "src/io/net/poller.h"
#include "src/io/tls/tls.h"

#include <sys/socket.h>
#include <uv.h>

/* What is encrypted and not yet taken by the kernel; above it, the stream takes
 * no more. */
#define STREAM_CIPHER_BYTES_MAX (96 * 1024)

/* The most that is read of a stream before others have their turn. */
#define STREAM_READ_BYTES_MAX (256 * 1024)

struct stream;

struct stream_events {
    size_t read_bytes; /* at once; up to STREAM_READ_BYTES_MAX */

    /* What stream_connect() began is done; with TLS, the server has proved who
     * it is. Not for accepted ones: may be NULL. */
    void (*opened)(struct stream *s);

    /* Its proxy says whose it is, see stream_expect_preface(). */
    void (*relayed)(struct stream *s, const struct ip *source);

    /* Borrowed for the call. */
    void (*received)(struct stream *s, struct bytes bytes);

    /* Whether to read on, asked when there is something to read. Once false,
     * nothing is read until stream_read(). NULL: always. An owner that sets
     * `shelved` first saves two system calls, and must call stream_read_now()
     * when it clears that. */
    bool (*wants_read)(struct stream *s);

    /* stream_send() had not taken all, and takes bytes again. */
    void (*writable)(struct stream *s);

    /* Nothing more will be received. RC_CLOSED: the peer has said all it had to
     * say, and may still read; RC_IO may follow. RC_IO: the connection is
     * broken, or could not be made; `error` says why. RC_MALFORMED: its TLS is,
     * see tls_reason(). It is still to be closed. */
    void (*ended)(struct stream *s, int rc);

    /* After stream_close(): the memory is the owner's again. */
    void (*closed)(struct stream *s);
};

struct stream {
    struct poller_entry entry; /* has the descriptor */
    const struct stream_events *events;
    struct tls *tls;      /* NULL: plain */
    int error;            /* errno of what broke it; 0: it is whole */
    uint16_t preface_min; /* bytes that it has; 0: none is to come */
    bool connecting : 1;  /* no answer from the peer yet */
    bool opening : 1;     /* `opened` is to come */
    bool reading : 1;
    bool edge : 1;     /* it is polled with POLLER_EDGE */
    bool blocked : 1;  /* `writable` is to come */
    bool withheld : 1; /* the owner's next byte is already encrypted */
    bool shutting : 1; /* our half, once the cipher is out */
    bool peer_done : 1;
    bool dead : 1; /* `ended` has said so */
    bool closed : 1;
    bool shelved : 1; /* the owner's: it waits to be read */
    bool begun : 1;   /* the owner's: it has been read */
    bool surplus : 1; /* the owner's: it is over the connection limit */
};

static inline uv_loop_t *stream_loop(const struct stream *s)
{
    return poller_loop(&s->entry);
}

/* Take over a connected descriptor; reading begins with stream_read(). False:
 * the system has no room to watch it, and it is closed. */
bool stream_accept(struct stream *s,
                   uv_loop_t *loop,
                   int fd,
                   const struct stream_events *events);

/* The same for a descriptor that already has TCP_NODELAY. */
bool stream_adopt(struct stream *s,
                  uv_loop_t *loop,
                  int fd,
                  const struct stream_events *events);

/* Begin to connect, and to read once that is done. 0, or the errno of what
 * failed at once: then there is no stream, and no event follows. */
int stream_connect(struct stream *s,
                   uv_loop_t *loop,
                   const struct sockaddr *to,
                   socklen_t to_len,
                   const struct stream_events *events);

/* Read a proxy's preface (proxy_preface.h) before all else; without one, the
 * connection is broken. */
void stream_expect_preface(struct stream *s);

/* Speak TLS, before anything was sent or received; see tls_new(). */
void stream_encrypt(struct stream *s,
                    struct tls_context *context,
                    const char *host);

/* Send, once it is open. Returns how many bytes were taken. If that is all of
 * them, the kernel has them, also with TLS. Otherwise `writable` follows, and
 * the next call must begin with the rest. What is given to a broken connection
 * is taken, and lost; `ended` follows. */
size_t stream_send(struct stream *s, struct bytes bytes);

/* Whether to read from now on. */
void stream_read(struct stream *s, bool read);

/* Read from now on, and once right away. Unlike the other functions, this calls
 * the owner's functions, so they must not call it. */
void stream_read_now(struct stream *s);

/* Shut our half once all that was taken has left: the peer reads to the end. */
void stream_shut(struct stream *s);

/* Close without waiting for anything. Only `closed` follows, from the loop. */
void stream_close(struct stream *s);

#endif
