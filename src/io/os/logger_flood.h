/* SPDX-License-Identifier: Apache-2.0 */
/* Lines that strangers can bring about as often as they like. One is written
 * when it begins; what follows is counted, and said once a minute and when it
 * is over. Whatever a stranger can cause, unseen by a key or a secret, is told
 * this way or not at all.
 *
 * Thread safe: what is told of a kind is told for the whole process. */
#ifndef IO_OS_LOGGER_FLOOD_H
#define IO_OS_LOGGER_FLOOD_H

#include <stdbool.h>
#include <stdint.h>

#define LOGGER_FLOOD_INTERVAL_MS 60000 /* between two lines of a kind */
#define LOGGER_FLOOD_CALM_MS 10000     /* without another: it is over */

enum logger_flood_kind {
    LOGGER_FLOOD_DESCRIPTORS, /* connections for which there are none */
    LOGGER_FLOOD_CONNECTIONS, /* connections over the limit */
    LOGGER_FLOOD_KEYS,        /* requests whose keys are bad */
    LOGGER_FLOOD_CHANNELS,    /* that are not for a channel */
    LOGGER_FLOOD_LOG_READ,    /* reads that fail, which clients ask for */
    LOGGER_FLOOD_STRANGERS,   /* those who knock at the cluster's port */
    LOGGER_FLOOD_STRANGER,    /* one of them */
    LOGGER_FLOOD_VERSION,     /* nodes of a weir that we cannot talk to */
    LOGGER_FLOOD_HANDLERS,    /* invocations without a verdict */
    LOGGER_FLOOD_WORKERS,     /* workers that code has ended */
    LOGGER_FLOOD_UNTOLD,      /* connection events that are lost */
    LOGGER_FLOOD_PRESENCE,    /* presence events that are not stored */
    LOGGER_FLOOD_SINK_GAPS,   /* events that sinks came too late for */
    LOGGER_FLOOD_PARKED,      /* events that backends refuse */
    LOGGER_FLOOD_REPEATED,    /* events of sinks that an engine has */
    LOGGER_FLOOD_REUSED,      /* publishes that get a used number */
    LOGGER_FLOOD_REGISTRY,    /* writes of its file that fail */
    LOGGER_FLOOD_ARCHIVE,     /* failed reads and writes of erasures.mdb */
    LOGGER_FLOOD_AUTH,        /* providers and authorizers that fail */
    LOGGER_FLOOD_AUDIT,       /* writes of the audit log that do */
    LOGGER_FLOOD_RESUME_LOST, /* resumes that missed events */
    LOGGER_FLOOD_RESUME_FULL, /* subscriptions over the resume limits */
    LOGGER_FLOOD_RESUME_FILE, /* failed writes of the resume file */
    LOGGER_FLOOD_AWS,         /* failed requests for AWS credentials */
    LOGGER_FLOOD_STALE,       /* failures to drop removed values */
    LOGGER_FLOOD_RETRIES,     /* idempotency keys that are forgotten early */
    LOGGER_FLOOD_DEV,         /* uses of namespaces that need --dev */
    LOGGER_FLOOD_PACED,       /* delays of publishes */
    LOGGER_FLOOD_USERS,       /* users who approach a limit */
    LOGGER_FLOOD_COUNT,
};

/* `count` more of a kind. When a line is due, it is `format` as for
 * logger_line(), and behind it times=, how many there were since the last. */
void logger_flood(enum logger_flood_kind kind,
                  uint64_t count,
                  const char *format,
                  ...) __attribute__((format(printf, 3, 4)));

#define LOGGER_FLOOD_NAMED_MAX 512 /* pairs of a name and a reason */
#define LOGGER_FLOOD_REASONS_MAX 4 /* of one name */

/* One more of a kind, as the fields name= and reason=. Each pair is limited on
 * its own, so one failure does not hide another. Further reasons count with
 * one of their name's, and further names with the kind as a whole. */
void logger_flood_named(enum logger_flood_kind kind,
                        const char *name,
                        const char *reason);

/* Whether more of a kind may come. Once none has for long enough, it writes a
 * line that it is over, and is false. Nobody else looks: whoever counts calls
 * it now and then, until it is false. */
bool logger_flood_goes_on(enum logger_flood_kind kind);

/* What decides, for one kind, by the time that it is told; no lock and no line.
 * Zeroed: none has come. */
struct logger_flood_state {
    uint64_t untold; /* since the last line */
    uint64_t all;    /* since it began */
    uint64_t told_ms;
    uint64_t last_ms;
    bool active;
};

/* Count `count` more. Whether a line is due, for which the caller then takes
 * `untold`. */
bool logger_flood_add(struct logger_flood_state *s,
                      uint64_t now_ms,
                      uint64_t count);

/* Whether it has just ended: true once, and the next that comes begins anew. */
bool logger_flood_calm(struct logger_flood_state *s, uint64_t now_ms);

#endif
