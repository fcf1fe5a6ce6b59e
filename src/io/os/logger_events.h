/* SPDX-License-Identifier: Apache-2.0 */
/* All that a node logs. People raise alarms on these names, so they are for
 * ever; an event that no longer occurs goes, and its name is not given to
 * another. doc/log-events.md is made from this table: `make pages`. */
#ifndef IO_OS_LOGGER_EVENTS_H
#define IO_OS_LOGGER_EVENTS_H

/* X(id, level, name, what it means and what to do about it) */
#define LOGGER_EVENT_MAP(X)                                                    \
    X(ACCEPT_FAILED,                                                           \
      ERROR,                                                                   \
      "accept.failed",                                                         \
      "Connections were turned away: the system has no descriptor or memory "  \
      "for them. Raise the limit on open files (ulimit -n, LimitNOFILE), or "  \
      "lower limits.connections_max.")                                         \
    X(ACCEPT_REFUSED,                                                          \
      WARN,                                                                    \
      "accept.refused",                                                        \
      "Connections were turned away: there are limits.connections_max of "     \
      "them. Raise it, or find out who opens so many.")                        \
    X(AUDIT_FAILED,                                                            \
      ERROR,                                                                   \
      "audit.failed",                                                          \
      "The audit log cannot be written, or opened again. Clients are served "  \
      "on; lines wait, and those without room are counted as lost.")           \
    X(AUTH_FAILED,                                                             \
      WARN,                                                                    \
      "auth.failed",                                                           \
      "The keys of that provider could not be fetched, and the old ones "      \
      "stay; or the authorizer gave no verdict, and a client was refused.")    \
    X(CATALOG_CHANGED,                                                         \
      INFO,                                                                    \
      "catalog.changed",                                                       \
      "APIs, namespaces or keys are others now, by this node or another. All " \
      "nodes that have heard of it say the same sum.")                         \
    X(CATALOG_DELETED,                                                         \
      WARN,                                                                    \
      "catalog.deleted",                                                       \
      "This node has deleted a namespace or sink for the whole cluster. The "  \
      "other nodes log only catalog.changed.")                                 \
    X(CATALOG_FAULT,                                                           \
      ERROR,                                                                   \
      "catalog.fault",                                                         \
      "A resource is kept, but not in force here: it needs what was deleted "  \
      "on the other side of a partition, or a newer weir has made it. "        \
      "Change or delete it.")                                                  \
    X(CLUSTER_ACCEPTS,                                                         \
      INFO,                                                                    \
      "cluster.accepts",                                                       \
      "As many nodes are in reach as events need copies (cluster.copies).")    \
    X(CLUSTER_ALONE,                                                           \
      WARN,                                                                    \
      "cluster.alone",                                                         \
      "No other node has answered since the start; this one serves alone, "    \
      "and goes on looking. See that cluster.join, the secret and the "        \
      "network are right.")                                                    \
    X(CLUSTER_CLOCK,                                                           \
      ERROR,                                                                   \
      "cluster.clock",                                                         \
      "This node's clock is further from the other nodes' than "               \
      "cluster.clock_difference_max: publishes are refused here. Set it, and " \
      "see that the machine asks for the time (NTP); cluster.clock_set says "  \
      "that it is right.")                                                     \
    X(CLUSTER_CLOCK_SET,                                                       \
      INFO,                                                                    \
      "cluster.clock_set",                                                     \
      "This node's clock is that of the other nodes again.")                   \
    X(CLUSTER_DUPLICATE,                                                       \
      ERROR,                                                                   \
      "cluster.duplicate",                                                     \
      "Another node has this one's identity and has been up for longer: this " \
      "one ends. A copy of a data directory was started; give the new node "   \
      "an empty one.")                                                         \
    X(CLUSTER_EVENTS,                                                          \
      WARN,                                                                    \
      "cluster.events",                                                        \
      "A record from another node was not whole. It is asked for again; when " \
      "this repeats, look at that node's memory and disk.")                    \
    X(CLUSTER_FORKED,                                                          \
      ERROR,                                                                   \
      "cluster.forked",                                                        \
      "A node was set back to an older copy of its data and took events "      \
      "before it met those that had what it lost. Some of its events are "     \
      "missing here, and subscribers are told so. To have them, end this "     \
      "node and start it with an empty directory.")                            \
    X(CLUSTER_FULL,                                                            \
      WARN,                                                                    \
      "cluster.full",                                                          \
      "As many nodes are in the cluster as there may be, and one more was "    \
      "not taken: it says so as well, and is not ready. Those that have "      \
      "ended do not count. End one, and the other joins by itself.")           \
    X(CLUSTER_GAP,                                                             \
      WARN,                                                                    \
      "cluster.gap",                                                           \
      "No node in reach has certain events any more: this one was away for "   \
      "longer than they are kept. Subscribers are told of the gap.")           \
    X(CLUSTER_LINKED,                                                          \
      INFO,                                                                    \
      "cluster.linked",                                                        \
      "There is a connection to another node.")                                \
    X(CLUSTER_MEMBER,                                                          \
      INFO,                                                                    \
      "cluster.member",                                                        \
      "What is believed of another node has changed, such as from alive to "   \
      "suspect.")                                                              \
    X(CLUSTER_NAMELESS,                                                        \
      WARN,                                                                    \
      "cluster.nameless",                                                      \
      "The name in cluster.advertise, by which the others reach this node, "   \
      "is not known. It is looked up again each second, and the node does "    \
      "not serve before it is.")                                               \
    X(CLUSTER_ORIGINS,                                                         \
      WARN,                                                                    \
      "cluster.origins",                                                       \
      "So many nodes have come and gone within an hour that events of "        \
      "further ones are not taken. Let nodes keep their data directories "     \
      "when they restart.")                                                    \
    X(CLUSTER_REFUSES,                                                         \
      WARN,                                                                    \
      "cluster.refuses",                                                       \
      "Fewer nodes are in reach than events need copies (cluster.copies): "    \
      "such publishes are refused. See in weir status which are missing; "     \
      "cluster.accepts says that there are enough again.")                     \
    X(CLUSTER_SEED,                                                            \
      WARN,                                                                    \
      "cluster.seed",                                                          \
      "An address of cluster.join could not be looked up. It is tried again "  \
      "now and then.")                                                         \
    X(CLUSTER_STRANGER,                                                        \
      DEBUG,                                                                   \
      "cluster.stranger",                                                      \
      "A connection from somebody who is no node of this cluster has ended.")  \
    X(CLUSTER_STRANGERS,                                                       \
      WARN,                                                                    \
      "cluster.strangers",                                                     \
      "Somebody without this cluster's secret sends to its port: a node with " \
      "another secret, or no node. Mend that node's secret, or keep "          \
      "strangers away from the port.")                                         \
    X(CLUSTER_TABLE,                                                           \
      ERROR,                                                                   \
      "cluster.table",                                                         \
      "The list of the cluster's nodes could not be written to the data "      \
      "directory. It is tried again; see its reason for what the disk said.")  \
    X(CLUSTER_UNLINKED,                                                        \
      INFO,                                                                    \
      "cluster.unlinked",                                                      \
      "The connection to another node has ended; its reason says how.")        \
    X(CLUSTER_VERSION,                                                         \
      WARN,                                                                    \
      "cluster.version",                                                       \
      "A peer has no protocol version in common with this node, so they do "   \
      "not link. A node that lacks links for its copies because of that is "   \
      "not ready. Upgrade the older nodes; see doc/upgrading.md.")             \
    X(CONFIG_DELETION_PENDING,                                                 \
      WARN,                                                                    \
      "config.deletion_pending",                                               \
      "A saved configuration file no longer declares a namespace or sink, "    \
      "and the node has kept it. To delete it, send SIGHUP, run weir reload "  \
      "or restart the node. To keep it, declare it in the file.")              \
    X(CONFIG_DOUBTFUL,                                                         \
      WARN,                                                                    \
      "config.doubtful",                                                       \
      "A setting is allowed, but surely not what is wanted, such as an "       \
      "origin "                                                                \
      "that no page has. The line names it and says why; weir serve --check "  \
      "says the same.")                                                        \
    X(CONFIG_OVERRULED,                                                        \
      WARN,                                                                    \
      "config.overruled",                                                      \
      "The cluster has another value of something that this node's file "      \
      "says, and the cluster's is in force. weir diff FILE shows it, and "     \
      "weir apply FILE makes it the file's; or take it out of the file.")      \
    X(CONFIG_REFUSED,                                                          \
      ERROR,                                                                   \
      "config.refused",                                                        \
      "The configuration that was read again cannot be used, and all of the "  \
      "old one stays in force. Mend what the line says, and send SIGHUP once " \
      "more.")                                                                 \
    X(CONFIG_RELOADED,                                                         \
      INFO,                                                                    \
      "config.reloaded",                                                       \
      "The configuration was read again, and is in force.")                    \
    X(CONFIG_RESTART,                                                          \
      WARN,                                                                    \
      "config.restart",                                                        \
      "The line names settings that have changed and are read only when the "  \
      "node starts: until then they stay as they were.")                       \
    X(CONNECTIONS_UNTOLD,                                                      \
      WARN,                                                                    \
      "connections.untold",                                                    \
      "Events of /weir/connections were not taken by the log, for the "        \
      "reason that a publish would be refused for. The next one says how "     \
      "many.")                                                                 \
    X(DEV_CA_NOT_REPLACED,                                                     \
      ERROR,                                                                   \
      "dev.ca_not_replaced",                                                   \
      "A development node serves with a new certificate authority, but could " \
      "not rename its files. Check the permissions of DIR/dev and restart.")   \
    X(DEV_CA_REPLACED,                                                         \
      WARN,                                                                    \
      "dev.ca_replaced",                                                       \
      "A development node has replaced DIR/dev/ca.pem. Run weir dev trust "    \
      "DIR, and restart browsers and programs that read the file.")            \
    X(HANDLER_CONSOLE,                                                         \
      INFO,                                                                    \
      "handler.console",                                                       \
      "The code of a namespace has written this to its console.")              \
    X(HANDLER_FAILED,                                                          \
      WARN,                                                                    \
      "handler.failed",                                                        \
      "The handler of a namespace has given no answer that is of use; its "    \
      "setting fail says what became of the request. See to its backend, or "  \
      "its code.")                                                             \
    X(HANDLER_UNAVAILABLE,                                                     \
      ERROR,                                                                   \
      "handler.unavailable",                                                   \
      "A namespace has JavaScript handlers, but weir-js is neither beside "    \
      "weir nor in PATH. The node is not ready until weir-js is installed "    \
      "or the handlers are removed.")                                          \
    X(HANDLER_WORKER,                                                          \
      WARN,                                                                    \
      "handler.worker",                                                        \
      "A worker for JavaScript has passed a limit, hung or ended, and is "     \
      "replaced. Only the invocation fails that was the cause.")               \
    X(KEYS_ISSUERS,                                                            \
      WARN,                                                                    \
      "keys.issuers",                                                          \
      "The cluster believes as many issuers of API keys as it can hold, and "  \
      "one that this node's configuration names is not among them: its keys "  \
      "are refused. Withdraw issuers that are not needed, then start the "     \
      "node again.")                                                           \
    X(KEYS_NOT_KEPT,                                                           \
      ERROR,                                                                   \
      "keys.not_kept",                                                         \
      "Whose API keys the cluster believes could not be written to the data "  \
      "directory. A node in a cluster tries again; see its reason for what "   \
      "the disk said.")                                                        \
    X(KEYS_REFUSED,                                                            \
      INFO,                                                                    \
      "keys.refused",                                                          \
      "A request was refused for its key: none, a bad one, or one that does "  \
      "not allow what was asked for. Once a minute at most, with how many "    \
      "there were (times).")                                                   \
    X(KEYS_WITHDRAWN,                                                          \
      WARN,                                                                    \
      "keys.withdrawn",                                                        \
      "An issuer of API keys that this node's configuration names was "        \
      "withdrawn in the cluster: its keys are refused everywhere. Take it "    \
      "out of the configuration. If it is to be believed again, start the "    \
      "node without it, and then once more with it.")                          \
    X(LIMIT_HOLDS,                                                             \
      WARN,                                                                    \
      "limit.holds",                                                           \
      "A limit is met. Of the log's two, the oldest events leave before "      \
      "their time from now on; at the others, clients are told to try again "  \
      "later. Raise the setting that it names, or find out who uses so much.") \
    X(LIMIT_NEAR,                                                              \
      WARN,                                                                    \
      "limit.near",                                                            \
      "Four fifths of what a limit allows are used. Raise the setting that "   \
      "is named before it is met.")                                            \
    X(LOG_ACCEPTS,                                                             \
      INFO,                                                                    \
      "log.accepts",                                                           \
      "The log takes events again, after log.refuses.")                        \
    X(LOG_CORRUPT,                                                             \
      WARN,                                                                    \
      "log.corrupt",                                                           \
      "Records in the log are damaged; they are passed over, and made whole "  \
      "from other nodes where those have them. See weir log --check, and "     \
      "look at the disk.")                                                     \
    X(LOG_FAILED,                                                              \
      ERROR,                                                                   \
      "log.failed",                                                            \
      "Writing to the disk failed, and the node ends: what is there is known " \
      "only after a new start. Publishes without an answer may or may not be " \
      "stored. Look at the disk before that start.")                           \
    X(LOG_HIDDEN,                                                              \
      INFO,                                                                    \
      "log.hidden",                                                            \
      "After a start, events wait until it is known that enough nodes have "   \
      "them.")                                                                 \
    X(LOG_LOST,                                                                \
      ERROR,                                                                   \
      "log.lost",                                                              \
      "Events that were answered from memory, as their namespace's "           \
      "durability allows, did not reach the disk. log.refuses says why.")      \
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
      "The log is open: which it is and what it holds.")                       \
    X(LOG_CROWDED,                                                             \
      WARN,                                                                    \
      "log.crowded",                                                           \
      "So many nodes have come and gone that older events are let go before "  \
      "their time, to have room for those of new nodes. Let nodes keep their " \
      "data directories when they restart.")                                   \
    X(LOG_PRUNED,                                                              \
      INFO,                                                                    \
      "log.pruned",                                                            \
      "Nodes that are gone for good were forgotten.")                          \
    X(LOG_READ,                                                                \
      ERROR,                                                                   \
      "log.read",                                                              \
      "The log could not be read for a subscriber or another node. Look at "   \
      "the disk.")                                                             \
    X(LOG_REFUSES,                                                             \
      ERROR,                                                                   \
      "log.refuses",                                                           \
      "The log takes no events, and publishers are told so: most often the "   \
      "disk is full. Make room; log.accepts says that it was enough.")         \
    X(LOG_REPAIRED, INFO, "log.repaired", "Damaged records were made whole.")  \
    X(LOG_SCANNING,                                                            \
      INFO,                                                                    \
      "log.scanning",                                                          \
      "The log is read at the start, and this is how far it has come.")        \
    X(LOG_UNREADABLE,                                                          \
      ERROR,                                                                   \
      "log.unreadable",                                                        \
      "Whether an event with this idempotency key was stored could not be "    \
      "read. Look at the disk.")                                               \
    X(LOG_REPAIR_FAILED,                                                       \
      ERROR,                                                                   \
      "log.unrepaired",                                                        \
      "Whole records came from another node and could not be written. The "    \
      "reason says why.")                                                      \
    X(LOG_UNREPAIRED,                                                          \
      WARN,                                                                    \
      "log.unrepaired",                                                        \
      "Records are damaged here, and no node in reach has them whole. They "   \
      "are asked for again: start the nodes that are away.")                   \
    X(NODE_SANDBOX,                                                            \
      INFO,                                                                    \
      "node.sandbox",                                                          \
      "As whom the node runs and what confines it, see doc/security.md. With " \
      "uid=0 it still owns root's files: set sandbox.user.")                   \
    X(NODE_STARTED,                                                            \
      INFO,                                                                    \
      "node.started",                                                          \
      "Clients are served from now on: the version, where the node listens, "  \
      "and what it may use.")                                                  \
    X(NODE_STOPPED, INFO, "node.stopped", "The node has ended in order.")      \
    X(NODE_STOPPING,                                                           \
      INFO,                                                                    \
      "node.stopping",                                                         \
      "The node was told to end, and sends its clients away.")                 \
    X(SINK_BEGUN, INFO, "sink.begun", "This node works a sink from now on.")   \
    X(SINK_FAILED,                                                             \
      WARN,                                                                    \
      "sink.failed",                                                           \
      "The backend of a sink has not taken a request, which is sent again. "   \
      "Events wait in the log meanwhile: mend it within their window.")        \
    X(SINK_GAP,                                                                \
      ERROR,                                                                   \
      "sink.gap",                                                              \
      "Events have left the log, or are damaged, that a sink had yet to "      \
      "deliver. Its backend is told so. Make the window longer than the "      \
      "backend is ever away.")                                                 \
    X(SINK_NOT_KEPT,                                                           \
      ERROR,                                                                   \
      "sink.not_kept",                                                         \
      "Sinks and their cursors could not be written to disk; it is tried "     \
      "again. After a restart events may be delivered twice. Mend the file "   \
      "or the directory that the reason names.")                               \
    X(SINK_PARKED,                                                             \
      WARN,                                                                    \
      "sink.parked",                                                           \
      "The backend of a sink would not take an event, which is put aside. "    \
      "See weir sink parked.")                                                 \
    X(SINK_PAUSED,                                                             \
      WARN,                                                                    \
      "sink.paused",                                                           \
      "The backend of a sink has answered 410, and is sent nothing more "      \
      "until weir sink resume.")                                               \
    X(SINK_RECOVERED,                                                          \
      INFO,                                                                    \
      "sink.recovered",                                                        \
      "The backend of a sink takes requests again.")                           \
    X(TLS_RELOAD,                                                              \
      ERROR,                                                                   \
      "tls.reload",                                                            \
      "The certificate could not be read again, and the old one stays in "     \
      "use. Mend the files and send SIGHUP once more.")                        \
    X(TLS_RELOADED,                                                            \
      INFO,                                                                    \
      "tls.reloaded",                                                          \
      "The certificate was read again; new connections use it.")               \
    X(TOKENS_NOT_KEPT,                                                         \
      ERROR,                                                                   \
      "tokens.not_kept",                                                       \
      "The secret of tokens could not be read or written: tokens end with "    \
      "this run of the node. Mend the file, or its directory, that the "       \
      "reason names.")

#endif
