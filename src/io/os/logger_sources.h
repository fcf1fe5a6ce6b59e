/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of logger_events.h that are about sources and the event log. */
#ifndef IO_OS_LOGGER_SOURCES_H
#define IO_OS_LOGGER_SOURCES_H

#define LOGGER_SOURCES_MAP(X)                                                  \
    X(CELL_DUPLICATE,                                                          \
      WARN,                                                                    \
      "cell.duplicate",                                                        \
      "Two clusters have the same cell.name, so clients may be sent to the "   \
      "wrong one; or the cluster is partitioned.")                             \
    X(CELL_FAILED,                                                             \
      ERROR,                                                                   \
      "cell.failed",                                                           \
      "This node cannot read or write the control topic, and keeps trying. "   \
      "Changes apply in this cell, and reach the others later.")               \
    X(CELL_RECOVERED,                                                          \
      INFO,                                                                    \
      "cell.recovered",                                                        \
      "The control topic works again.")                                        \
    X(CELL_REJECTED,                                                           \
      WARN,                                                                    \
      "cell.rejected",                                                         \
      "Records of the control topic were not applied. Check that all cells "   \
      "have the same cell.secret, and that nothing else writes to the topic.") \
    X(SOURCE_BAD_RECORD,                                                       \
      WARN,                                                                    \
      "source.bad_record",                                                     \
      "A record is not a valid event of the namespace and was passed over. "   \
      "The engine still has it. After 100 lines in a minute, one line "        \
      "summarizes many records and names the last.")                           \
    X(SOURCE_DIVERGED,                                                         \
      ERROR,                                                                   \
      "source.diverged",                                                       \
      "The engine has lost or replaced records, as in a failover. The "        \
      "partition continues at this offset, and subscribers get a gap.")        \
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
      "The engine has lost or replaced records that weir already has, and "    \
      "source.on_divergence is stop. Restore the topic, change that setting, " \
      "or raise source.generation in every cluster that reads it.")            \
    X(SOURCE_WAITING,                                                          \
      INFO,                                                                    \
      "source.waiting",                                                        \
      "The starting node opens its ports once it has read what its sources "   \
      "have now, or has made no progress for five seconds.")

#define LOGGER_STORAGE_MAP(X)                                                  \
    X(LOG_ACCEPTS,                                                             \
      INFO,                                                                    \
      "log.accepts",                                                           \
      "The log accepts events again after log.refuses.")                       \
    X(LOG_CORRUPT,                                                             \
      WARN,                                                                    \
      "log.corrupt",                                                           \
      "The log has corrupt records. The node skips them and repairs them "     \
      "from other nodes where possible. Run weir log --check and check the "   \
      "disk.")                                                                 \
    X(LOG_DETACHED,                                                            \
      WARN,                                                                    \
      "log.detached",                                                          \
      "The node detached other processes from its log. A backup continues. "   \
      "With error, it could not detach them: end those processes.")            \
    X(LOG_FAILED,                                                              \
      ERROR,                                                                   \
      "log.failed",                                                            \
      "A disk write failed and the node exits. Unacknowledged publishes may "  \
      "or may not be stored. Check the disk before you restart the node.")     \
    X(LOG_HIDDEN,                                                              \
      INFO,                                                                    \
      "log.hidden",                                                            \
      "After startup, some events stay hidden until enough nodes confirm "     \
      "that they have them.")                                                  \
    X(LOG_INCOMPLETE,                                                          \
      WARN,                                                                    \
      "log.incomplete",                                                        \
      "A file of the data directory is missing or older than the others. The " \
      "node starts because it has peers, or because of the file accept-loss.") \
    X(LOG_JOURNAL,                                                             \
      WARN,                                                                    \
      "log.journal",                                                           \
      "The journal could not be created, so commits are slower; or it was "    \
      "missing after a crash, so the newest events may be lost; or it could "  \
      "not be emptied when the node stopped. reason says which.")              \
    X(LOG_LOST,                                                                \
      ERROR,                                                                   \
      "log.lost",                                                              \
      "Events acknowledged with durability = memory did not reach the disk; "  \
      "log.refuses has the reason.")                                           \
    X(LOG_MIGRATED,                                                            \
      INFO,                                                                    \
      "log.migrated",                                                          \
      "The log now has the current format. The release that wrote the old "    \
      "format can no longer open it.")                                         \
    X(LOG_MIGRATING,                                                           \
      INFO,                                                                    \
      "log.migrating",                                                         \
      "The log has an older format, and the node migrates it. log.scanning "   \
      "reports the progress for a large log. Stopping the node now is safe.")  \
    X(LOG_OPENED,                                                              \
      INFO,                                                                    \
      "log.opened",                                                            \
      "The log was opened. The line shows its identity and size.")             \
    X(LOG_CROWDED,                                                             \
      WARN,                                                                    \
      "log.crowded",                                                           \
      "Too many nodes joined and left, so older events are deleted early to "  \
      "make room for new nodes. Keep each node's data directory across "       \
      "restarts.")                                                             \
    X(LOG_PARTITIONS,                                                          \
      WARN,                                                                    \
      "log.partitions",                                                        \
      "The log has no room for further partitions. It deletes the events of "  \
      "removed sources and earlier generations early, and new partitions "     \
      "wait until then.")                                                      \
    X(LOG_PRUNED,                                                              \
      INFO,                                                                    \
      "log.pruned",                                                            \
      "The log dropped its records of nodes or sources that were removed.")    \
    X(LOG_READ,                                                                \
      ERROR,                                                                   \
      "log.read",                                                              \
      "The log could not be read for a subscriber or a peer. Check the disk.") \
    X(LOG_REFUSES,                                                             \
      ERROR,                                                                   \
      "log.refuses",                                                           \
      "The log cannot store events and publishes are refused, usually "        \
      "because the disk is full. Free disk space; log.accepts confirms the "   \
      "recovery.")                                                             \
    X(LOG_REPAIRED, INFO, "log.repaired", "Corrupt records were repaired.")    \
    X(LOG_RETRIES,                                                             \
      WARN,                                                                    \
      "log.retries",                                                           \
      "Idempotency keys of superseded values were forgotten early, because "   \
      "the file retries is full or cannot be written. A late retry can "       \
      "then replace a newer value.")                                           \
    X(LOG_SCANNING,                                                            \
      INFO,                                                                    \
      "log.scanning",                                                          \
      "Progress of reading the log at startup.")                               \
    X(LOG_UNREADABLE,                                                          \
      ERROR,                                                                   \
      "log.unreadable",                                                        \
      "An idempotency key could not be looked up in the log. Check the disk.") \
    X(LOG_SCRUB_FAILED,                                                        \
      ERROR,                                                                   \
      "log.scrub_failed",                                                      \
      "Erased or expired events may still be on this node's disk; reason "     \
      "says why.")                                                             \
    X(LOG_ARCHIVE_FAILED,                                                      \
      ERROR,                                                                   \
      "log.archive_failed",                                                    \
      "The file erasures.mdb could not be read or written; reason says why. "  \
      "New erasures stay in memory meanwhile.")                                \
    X(LOG_REPAIR_FAILED,                                                       \
      ERROR,                                                                   \
      "log.unrepaired",                                                        \
      "Intact records from another node could not be written; reason says "    \
      "why.")                                                                  \
    X(LOG_SHORTENED,                                                           \
      WARN,                                                                    \
      "log.shortened",                                                         \
      "A namespace's window was shortened, which has expired this many "       \
      "events on this node. A longer window does not bring them back.")        \
    X(LOG_UNREPAIRED,                                                          \
      WARN,                                                                    \
      "log.unrepaired",                                                        \
      "Some records are corrupt and no reachable node has an intact copy. "    \
      "The node keeps requesting them; start any nodes that are down. A "      \
      "corrupt value is deleted after log.age_max.")

#endif
