/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of logger_events.h that are about sources. */
#ifndef IO_OS_LOGGER_SOURCES_H
#define IO_OS_LOGGER_SOURCES_H

#define LOGGER_SOURCES_MAP(X)                                                  \
    X(SOURCE_BAD_RECORD,                                                       \
      WARN,                                                                    \
      "source.bad_record",                                                     \
      "A record is not a valid event of the namespace and was passed over. "   \
      "The engine still has it. After 100 lines in a minute, one line "        \
      "summarizes many records and names the last.")                           \
    X(SOURCE_FAILED,                                                           \
      ERROR,                                                                   \
      "source.failed",                                                         \
      "This node cannot read a source or one of its partitions, and keeps "    \
      "trying. Other nodes take over if they can. Check the engine, the "      \
      "topic and the node's engine section.")                                  \
    X(SOURCE_GAP,                                                              \
      ERROR,                                                                   \
      "source.gap",                                                            \
      "The engine deleted records before they were read. Subscribers are "     \
      "told of the gap. Give the topic a retention longer than the longest "   \
      "expected outage.")                                                      \
    X(SOURCE_RECOVERED,                                                        \
      INFO,                                                                    \
      "source.recovered",                                                      \
      "A source that had failed can be read again, or a stopped partition "    \
      "has its records back.")                                                 \
    X(SOURCE_STOPPED,                                                          \
      ERROR,                                                                   \
      "source.stopped",                                                        \
      "The engine has lost or replaced records that weir already has, so the " \
      "partition is no longer read. Restore the topic, or raise "              \
      "source.generation in every cluster that reads it.")                     \
    X(SOURCE_WAITING,                                                          \
      INFO,                                                                    \
      "source.waiting",                                                        \
      "The starting node opens its ports once it has read what its sources "   \
      "have now, or has made no progress for five seconds.")

#endif
