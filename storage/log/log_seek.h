/* SPDX-License-Identifier: Apache-2.0 */
/* From version vectors to places and back, and what the log has of each origin.
 *
 * A cursor names no place: it is a vector (base/event/vector.h), which is good
 * at any node. log_seek() leads from it to the place where reading must begin
 * here, log_seek_vector_at() from a place to the vector of who has read up to
 * there. Both look at marks in memory and read a few records at most. Any
 * thread. */
#ifndef STORAGE_LOG_LOG_SEEK_H
#define STORAGE_LOG_LOG_SEEK_H

#include "base/bytes.h"
#include "base/event/vector.h"
#include "base/why.h"

struct event;
struct log;

/* log_seek() leads to less than so many places before the first event that is
 * not covered, unless that one is damaged. */
#define LOG_SEEK_SLACK 128

/* The place from which on all events stand that `after` does not cover; one
 * past the last place when it covers all. */
uint64_t log_seek(struct log *log, const struct vector *after);

/* The same for the events of one origin after `sequence`. */
uint64_t log_seek_after(struct log *log, uint64_t origin, uint64_t sequence);

/* A place, at least 1, after which no event is covered by `before`. It is at
 * most twice LOG_SEEK_SLACK after the last such event, if that is whole. */
uint64_t log_seek_covered(struct log *log, const struct vector *before);

/* Of each origin the highest sequence at or before `place`, or up to where its
 * events are gone. That includes a break (log_break.h) right after `place`.
 * RC_IO. */
[[nodiscard]] int log_seek_vector_at(struct log *log,
                                     uint64_t place,
                                     struct vector *ret,
                                     struct why *why);

/* The same without what is gone, so it covers no record behind `place`, even in
 * the base (storage/upkeep/log_latest.h). */
[[nodiscard]] int log_seek_passed(struct log *log,
                                  uint64_t place,
                                  struct vector *ret,
                                  struct why *why);

/* Lower each partition in `at` to just before its first event whose time is
 * `ms` or later, or is unknown, and that the log did not take before `ms`. A
 * partition of which that leaves nothing is taken out. RC_IO. */
[[nodiscard]] int log_seek_since(struct log *log,
                                 uint64_t ms,
                                 struct vector *at,
                                 struct why *why);

/* Of each origin the highest sequence that the log ever held, whether its event
 * is there or not. This node's own origin is always listed. */
void log_seek_vector(struct log *log, struct vector *ret);

/* Each origin's last visible event in the base (upkeep/log_latest.h). */
void log_seek_base(struct log *log, struct vector *ret);

/* The same of one origin; 0: the log never had an event of it. Of one that is
 * not known, the floor. */
uint64_t log_seek_last(struct log *log, uint64_t origin);

/* A copy of the origin's last event in the log, with one reference. Its
 * sequence is below log_seek_last() if a skip followed it. RC_NOT_FOUND: there
 * is none, or it is trimmed, evicted, blank or damaged. RC_IO. */
[[nodiscard]] int log_seek_last_event(struct log *log,
                                      uint64_t origin,
                                      struct event **ret,
                                      struct why *why);

/* Of each origin, up to where its events may have left the log: all of them, or
 * those of `channel` or of a prefix, unless that has len 0. Ask after a read
 * what may be missing from it: what leaves is told here before it goes. */
void log_seek_low_water(struct log *log,
                        struct bytes channel,
                        struct vector *ret);

/* Whether the node of `origin` is known, or the origin was until it was pruned.
 * VECTOR_FLOOR is, and so is a configured partition. */
bool log_seek_knows(struct log *log, uint64_t origin);

/* Know a node of which no event has come yet. */
void log_seek_expect(struct log *log, uint64_t node);

/* No peer will send again what the last record was, should it be damaged: count
 * it as an own event with the least sequence that it can have had, so that
 * cursors say who has been told. Records of engines do not count, as their
 * source reads them again. Before the first append. */
void log_seek_alone(struct log *log);

#endif
