/* SPDX-License-Identifier: Apache-2.0 */
/* All that a node logs. People raise alarms on these names, so they are for
 * ever; an event that no longer occurs goes, and its name is not given to
 * another. doc/reference/log-events.md is made from this table:
 * `make pages`. */
#ifndef IO_OS_LOGGER_EVENTS_H
#define IO_OS_LOGGER_EVENTS_H

/* X(id, level, name, what it means and what to do about it) */
#define LOGGER_EVENT_MAP(X)                                                    \
    X(ACCEPT_FAILED,                                                           \
      ERROR,                                                                   \
      "accept.failed",                                                         \
      "Connections were refused because the system is out of file "            \
      "descriptors or memory. Raise the open-file limit (ulimit -n, "          \
      "LimitNOFILE), or lower limits.connections_max.")                        \
    X(ACCEPT_REFUSED,                                                          \
      WARN,                                                                    \
      "accept.refused",                                                        \
      "Connections were refused because limits.connections_max is reached. "   \
      "Raise it, or find the client that opens so many.")                      \
    X(AUDIT_FAILED,                                                            \
      ERROR,                                                                   \
      "audit.failed",                                                          \
      "The audit log cannot be written or reopened. The node keeps serving "   \
      "clients and buffers the lines; lines that do not fit are counted as "   \
      "lost.")                                                                 \
    X(AUTH_FAILED,                                                             \
      WARN,                                                                    \
      "auth.failed",                                                           \
      "Fetching an identity provider's keys failed and the cached keys stay "  \
      "in use, or the authorizer returned no decision and a client was "       \
      "refused.")                                                              \
    X(AWS_CREDENTIALS_FAILED,                                                  \
      WARN,                                                                    \
      "aws.credentials_failed",                                                \
      "The node could not get credentials from aws.credentials_provider. It "  \
      "keeps any earlier ones until AWS rejects them, and tries again.")       \
    X(CATALOG_CHANGED,                                                         \
      INFO,                                                                    \
      "catalog.changed",                                                       \
      "APIs, namespaces or keys were changed on this node or another. Nodes "  \
      "that have the same catalog log the same sum.")                          \
    X(CATALOG_DELETED,                                                         \
      WARN,                                                                    \
      "catalog.deleted",                                                       \
      "This node has deleted a namespace or sink for the whole cluster. The "  \
      "other nodes log only catalog.changed. A namespace that has only "       \
      "disappeared from a file keeps its events for their window.")            \
    X(CATALOG_NO_HOST_NAME,                                                    \
      WARN,                                                                    \
      "catalog.no_host_name",                                                  \
      "A new API is reachable only under the path /apis/ID, which some "       \
      "clients drop. Set admin.dns to *.DOMAIN to give each API a host name.") \
    X(CATALOG_FAULT,                                                           \
      ERROR,                                                                   \
      "catalog.fault",                                                         \
      "A resource is stored but inactive on this node: it depends on a "       \
      "resource that was deleted during a partition or on an engine that "     \
      "this node's file lacks, or a newer release created it. Define the "     \
      "engine, or update or delete the resource.")                             \
    X(CLUSTER_ACCEPTS,                                                         \
      INFO,                                                                    \
      "cluster.accepts",                                                       \
      "Enough nodes are reachable again to store the required copies "         \
      "(cluster.copies).")                                                     \
    X(CLUSTER_ALONE,                                                           \
      WARN,                                                                    \
      "cluster.alone",                                                         \
      "This node has no link since startup, and keeps trying. If no other "    \
      "node has responded, it serves clients alone: check cluster.join, the "  \
      "cluster secret and the network. If others respond over UDP, it is not " \
      "ready: check TCP on the cluster port, and the load.")                   \
    X(CLUSTER_CLOCK,                                                           \
      ERROR,                                                                   \
      "cluster.clock",                                                         \
      "This node's clock differs from the other nodes by more than "           \
      "cluster.clock_difference_max, so it refuses publishes. Correct the "    \
      "clock and enable NTP; cluster.clock_set confirms the recovery.")        \
    X(CLUSTER_CLOCK_SET,                                                       \
      INFO,                                                                    \
      "cluster.clock_set",                                                     \
      "This node's clock agrees with the other nodes again.")                  \
    X(CLUSTER_DUPLICATE,                                                       \
      ERROR,                                                                   \
      "cluster.duplicate",                                                     \
      "Another node with the same node ID has been running longer, so this "   \
      "node exits. A copy of a data directory was started; give the new node " \
      "an empty one.")                                                         \
    X(CLUSTER_EVENTS,                                                          \
      WARN,                                                                    \
      "cluster.events",                                                        \
      "A record from another node was corrupt and is requested again. If "     \
      "this repeats, check that node's memory and disk.")                      \
    X(CLUSTER_FEWER_COPIES,                                                    \
      WARN,                                                                    \
      "cluster.fewer_copies",                                                  \
      "A change to the catalog, a sink or a revocation was applied, but "      \
      "fewer than cluster.copies nodes confirmed that it is on their disks. "  \
      "The other nodes copy it when they can.")                                \
    X(CLUSTER_FIT,                                                             \
      INFO,                                                                    \
      "cluster.fit",                                                           \
      "This node can show new events again, and is no longer isolated.")       \
    X(CLUSTER_FORKED,                                                          \
      ERROR,                                                                   \
      "cluster.forked",                                                        \
      "A node has continued without some of its own events. It had lost them " \
      "in a crash and their only holder was forgotten, or it was reset to an " \
      "older copy of its data. This node lacks those events, and readers get " \
      "a gap for them. If other nodes have them, restart this node with an "   \
      "empty data directory to copy them.")                                    \
    X(CLUSTER_FULL,                                                            \
      WARN,                                                                    \
      "cluster.full",                                                          \
      "The cluster has reached its node limit and refused a new node, "        \
      "which also logs this and is not ready. Stopped nodes do not count. "    \
      "Stop one node, and the new one joins automatically.")                   \
    X(CLUSTER_GAP,                                                             \
      WARN,                                                                    \
      "cluster.gap",                                                           \
      "No reachable node still has some events, because this node was "        \
      "offline for longer than their retention. Subscribers are told of the "  \
      "gap.")                                                                  \
    X(CLUSTER_LINKED,                                                          \
      INFO,                                                                    \
      "cluster.linked",                                                        \
      "A link to another node was established.")                               \
    X(CLUSTER_MEMBER,                                                          \
      INFO,                                                                    \
      "cluster.member",                                                        \
      "Another node's state changed, for example from alive to suspect.")      \
    X(CLUSTER_NAMELESS,                                                        \
      WARN,                                                                    \
      "cluster.nameless",                                                      \
      "The name in cluster.advertise does not resolve. The node retries "      \
      "every second and serves no clients until it resolves.")                 \
    X(CLUSTER_ORIGINS,                                                         \
      WARN,                                                                    \
      "cluster.origins",                                                       \
      "Too many nodes joined and left within an hour, so events from further " \
      "new nodes are refused. Keep each node's data directory across "         \
      "restarts.")                                                             \
    X(CLUSTER_STALE,                                                           \
      WARN,                                                                    \
      "cluster.stale",                                                         \
      "A forgotten node or an old backup has joined, and drops the values "    \
      "that were removed meanwhile.")                                          \
    X(CLUSTER_REFUSES,                                                         \
      WARN,                                                                    \
      "cluster.refuses",                                                       \
      "Too few nodes are reachable to store the required copies "              \
      "(cluster.copies), so publishes that need them are refused. Run weir "   \
      "status to see which nodes are missing; cluster.accepts confirms the "   \
      "recovery.")                                                             \
    X(CLUSTER_SEED,                                                            \
      WARN,                                                                    \
      "cluster.seed",                                                          \
      "An address in cluster.join does not resolve. The lookup is retried "    \
      "periodically.")                                                         \
    X(CLUSTER_STRANGER,                                                        \
      DEBUG,                                                                   \
      "cluster.stranger",                                                      \
      "A connection to the cluster port from an unauthenticated peer was "     \
      "closed.")                                                               \
    X(CLUSTER_STRANGERS,                                                       \
      WARN,                                                                    \
      "cluster.strangers",                                                     \
      "The cluster port receives traffic without this cluster's secret, from " \
      "a node with a different secret or from another program. Fix that "      \
      "node's secret, or restrict access to the port.")                        \
    X(CLUSTER_TABLE,                                                           \
      ERROR,                                                                   \
      "cluster.table",                                                         \
      "The list of nodes could not be written to the data directory. "         \
      "The node retries; reason has the disk error.")                          \
    X(CLUSTER_TWO_SYNCS,                                                       \
      WARN,                                                                    \
      "cluster.two_syncs",                                                     \
      "After a crash or a failed write, this node waits for a member that "    \
      "may hold its last events. Its publishes take two syncs until that "     \
      "member returns or is forgotten.")                                       \
    X(CLUSTER_UNFIT,                                                           \
      WARN,                                                                    \
      "cluster.unfit",                                                         \
      "This node cannot show new events, because it is behind its peers, or "  \
      "because of its links, its disk or its clock. It is isolated, and "      \
      "sends its clients away. Run weir status.")                              \
    X(CLUSTER_UNLINKED,                                                        \
      INFO,                                                                    \
      "cluster.unlinked",                                                      \
      "A link to another node was closed; reason says why.")                   \
    X(CLUSTER_VERSION,                                                         \
      WARN,                                                                    \
      "cluster.version",                                                       \
      "A peer has no protocol version in common with this node, so they do "   \
      "not link. A node that lacks links for its copies because of that is "   \
      "not ready. Upgrade the older nodes; see doc/operate/upgrading.md.")     \
    X(CONFIG_DELETION_PENDING,                                                 \
      WARN,                                                                    \
      "config.deletion_pending",                                               \
      "A saved configuration file no longer declares a namespace or sink, "    \
      "and the node has kept it. To delete it, send SIGHUP, run weir reload "  \
      "or restart the node. To keep it, declare it in the file. A "            \
      "namespace that is deleted this way keeps its events for their window. " \
      "Or the file shortens the retention of stored events, and the node "     \
      "keeps the former one. Only a reload confirms that, not a restart.")     \
    X(CONFIG_DEV_NAMESPACE,                                                    \
      WARN,                                                                    \
      "config.dev_namespace",                                                  \
      "A client used a namespace that exists only because of --dev.")          \
    X(CONFIG_DOUBTFUL,                                                         \
      WARN,                                                                    \
      "config.doubtful",                                                       \
      "A setting is valid but probably a mistake, such as an origin that can " \
      "never match. The line names the setting and the reason; weir serve "    \
      "--check prints the same warning.")                                      \
    X(CONFIG_OVERRULED,                                                        \
      WARN,                                                                    \
      "config.overruled",                                                      \
      "A resource in this node's configuration file differs from the "         \
      "cluster's, and the cluster's is in effect. Run weir diff FILE to see "  \
      "the difference, then run weir apply FILE or remove the section from "   \
      "the file.")                                                             \
    X(CONFIG_REFUSED,                                                          \
      ERROR,                                                                   \
      "config.refused",                                                        \
      "A reload failed because the configuration is invalid, and the "         \
      "previous configuration stays in effect. Fix the reported error and "    \
      "reload again.")                                                         \
    X(CONFIG_RELOADED,                                                         \
      INFO,                                                                    \
      "config.reloaded",                                                       \
      "The configuration was reloaded and is in effect.")                      \
    X(CONFIG_RESTART,                                                          \
      WARN,                                                                    \
      "config.restart",                                                        \
      "The listed settings changed but are read only at startup. They keep "   \
      "their old values until the node restarts.")                             \
    X(PRESENCE_DELAYED,                                                        \
      WARN,                                                                    \
      "presence.delayed",                                                      \
      "Events for /weir/presence could not be stored, for a reason that "      \
      "would "                                                                 \
      "also refuse a publish. This node or another one tries again.")          \
    X(CONNECTIONS_UNTOLD,                                                      \
      WARN,                                                                    \
      "connections.untold",                                                    \
      "Events for /weir/connections could not be stored, for a reason that "   \
      "would also refuse a publish. The next stored event reports how many "   \
      "were lost.")                                                            \
    X(DEV_CA_REPLACED,                                                         \
      WARN,                                                                    \
      "dev.ca_replaced",                                                       \
      "A development node has replaced DIR/dev/ca.pem. Run weir dev trust "    \
      "DIR, and restart browsers and programs that read the file.")            \
    X(ENGINE_CREATED,                                                          \
      INFO,                                                                    \
      "engine.created",                                                        \
      "weir has created a missing topic, stream or table in an engine.")       \
    X(ENGINE_NUMBER_REUSED,                                                    \
      ERROR,                                                                   \
      "engine.number_reused",                                                  \
      "An engine has lost or replaced records, and source.on_divergence is "   \
      "stop, so publishes are not acknowledged. See source.stopped.")          \
    X(ENGINE_WARNING,                                                          \
      WARN,                                                                    \
      "engine.warning",                                                        \
      "An engine works, but a topic has too few replicas, an open "            \
      "transaction delays its records, a token cannot be read, or an "         \
      "outbox has a constraint for other settings. Or a topic is compacted "   \
      "although all its records are needed, or its policy cannot be read.")    \
    X(ENGINE_WRITE_FAILED,                                                     \
      WARN,                                                                    \
      "engine.write_failed",                                                   \
      "A publish or a sink cannot write to an engine. Check the engine and "   \
      "its section of the file. Each cause is logged once a minute.")          \
    X(ENGINE_WRITE_RESUMED,                                                    \
      INFO,                                                                    \
      "engine.write_resumed",                                                  \
      "An engine accepts writes again.")                                       \
    X(HANDLER_CONSOLE,                                                         \
      INFO,                                                                    \
      "handler.console",                                                       \
      "A handler's code wrote this text to its console.")                      \
    X(HANDLER_FAILED,                                                          \
      WARN,                                                                    \
      "handler.failed",                                                        \
      "A handler returned no usable response. Its fail setting decides "       \
      "whether the request was refused or allowed. Check its backend or its "  \
      "code.")                                                                 \
    X(HANDLER_UNAVAILABLE,                                                     \
      ERROR,                                                                   \
      "handler.unavailable",                                                   \
      "A namespace has JavaScript handlers, but weir-js is neither beside "    \
      "weir nor in PATH. The node is not ready until weir-js is installed "    \
      "or the handlers are removed.")                                          \
    X(HANDLER_WORKER,                                                          \
      WARN,                                                                    \
      "handler.worker",                                                        \
      "A JavaScript worker exceeded a limit, hung or exited, and is "          \
      "replaced. Only the invocation that caused it fails.")                   \
    X(KEYS_ISSUERS,                                                            \
      WARN,                                                                    \
      "keys.issuers",                                                          \
      "The cluster trusts the maximum number of issuers, so an issuer in "     \
      "this node's configuration was not added and its keys are refused. "     \
      "Withdraw unused issuers, then restart the node.")                       \
    X(KEYS_NOT_KEPT,                                                           \
      ERROR,                                                                   \
      "keys.not_kept",                                                         \
      "The list of trusted issuers could not be written to the data "          \
      "directory. A clustered node retries; reason has the disk error.")       \
    X(KEYS_REFUSED,                                                            \
      INFO,                                                                    \
      "keys.refused",                                                          \
      "A request was refused because its credential is missing, invalid or "   \
      "lacks the permission. Logged at most once a minute; times has the "     \
      "count.")                                                                \
    X(KEYS_WITHDRAWN,                                                          \
      WARN,                                                                    \
      "keys.withdrawn",                                                        \
      "An issuer in this node's configuration was withdrawn from the "         \
      "cluster, so all nodes refuse its keys. Remove it from the "             \
      "configuration. To trust it again, start the node without it, then "     \
      "again with it.")                                                        \
    X(LIMIT_EXPIRING,                                                          \
      WARN,                                                                    \
      "limit.expiring",                                                        \
      "A credential in use or the TLS certificate expires soon, or has "       \
      "expired. Replace it.")                                                  \
    X(LIMIT_HOLDS,                                                             \
      WARN,                                                                    \
      "limit.holds",                                                           \
      "A limit is reached. At the limits of the log, events are deleted "      \
      "before their age_max; at the others, clients are told to retry later. " \
      "The line names the remedy.")                                            \
    X(LIMIT_NEAR,                                                              \
      WARN,                                                                    \
      "limit.near",                                                            \
      "Usage has reached 80 percent of a limit. The line names the remedy.")   \
    LOGGER_STORAGE_MAP(X)                                                      \
    X(NODE_FAILED,                                                             \
      ERROR,                                                                   \
      "node.failed",                                                           \
      "The node could not start or continue, and exits. Only with log_format " \
      "= json; the text format prints the reason alone.")                      \
    X(NODE_SANDBOX,                                                            \
      INFO,                                                                    \
      "node.sandbox",                                                          \
      "The user that the node runs as and its sandbox status; see "            \
      "doc/operate/security.md. With uid=0 the node still owns root's files: " \
      "set sandbox.user.")                                                     \
    X(NODE_STARTED,                                                            \
      INFO,                                                                    \
      "node.started",                                                          \
      "The node is serving clients. The line shows its version, addresses "    \
      "and limits.")                                                           \
    X(NODE_STOPPED, INFO, "node.stopped", "The node shut down cleanly.")       \
    X(NODE_STOPPING,                                                           \
      INFO,                                                                    \
      "node.stopping",                                                         \
      "The node was asked to stop and is disconnecting its clients.")          \
    X(PUBLISH_PACED,                                                           \
      INFO,                                                                    \
      "publish.paced",                                                         \
      "A limit delays a client's publishes. At most one line a minute names "  \
      "an address and the limit; weir connections --paced lists all clients.") \
    X(RESUME_LOST,                                                             \
      WARN,                                                                    \
      "resume.lost",                                                           \
      "A client without cursors subscribed again and may have missed events. " \
      "The client cannot be told. The line names the channel and the reason.") \
    X(RESUME_NOT_SAVED,                                                        \
      ERROR,                                                                   \
      "resume.not_saved",                                                      \
      "The node could not write its resume file and will try again. After a "  \
      "restart, clients may miss events or get them twice. Repair the file "   \
      "or directory that the reason names.")                                   \
    X(RESUME_REFUSED,                                                          \
      WARN,                                                                    \
      "resume.refused",                                                        \
      "A subscription works but cannot be resumed, because a limit is "        \
      "reached. Raise the limit that the reason names, or shorten resume.")    \
    X(SINK_BEGUN,                                                              \
      INFO,                                                                    \
      "sink.begun",                                                            \
      "This node now delivers the events of a sink.")                          \
    X(SINK_FAILED,                                                             \
      WARN,                                                                    \
      "sink.failed",                                                           \
      "A sink's request failed and is retried. Events wait in the log; fix "   \
      "the endpoint before their retention ends.")                             \
    X(SINK_GAP,                                                                \
      ERROR,                                                                   \
      "sink.gap",                                                              \
      "Events that a sink had not yet delivered were deleted or are corrupt. " \
      "The endpoint is told of the gap. Set a retention longer than the "      \
      "longest expected outage.")                                              \
    X(SINK_NOT_KEPT,                                                           \
      ERROR,                                                                   \
      "sink.not_kept",                                                         \
      "Sinks and their cursors could not be written to disk, and the node "    \
      "retries. Events may be delivered twice after a restart. Fix the file "  \
      "or directory named in reason.")                                         \
    X(SINK_PARKED,                                                             \
      WARN,                                                                    \
      "sink.parked",                                                           \
      "A sink's endpoint rejected an event, which is now parked "              \
      "(dead-lettered). See weir sink parked.")                                \
    X(SINK_PARTIAL,                                                            \
      WARN,                                                                    \
      "sink.partial",                                                          \
      "A sink gets only the events of the partitions that this cell takes. "   \
      "For the others, define the sink in the cells that take them.")          \
    X(SINK_PAUSED,                                                             \
      WARN,                                                                    \
      "sink.paused",                                                           \
      "A sink's endpoint responded with 410, so the sink is paused until "     \
      "weir sink resume.")                                                     \
    X(SINK_RECOVERED,                                                          \
      INFO,                                                                    \
      "sink.recovered",                                                        \
      "A sink's endpoint accepts requests again.")                             \
    X(SINK_REPEATED,                                                           \
      INFO,                                                                    \
      "sink.repeated",                                                         \
      "An engine did not store a sink's events again, as is normal after a "   \
      "takeover. To write them again, use weir sink rewind.")                  \
    X(SINK_YIELDED,                                                            \
      WARN,                                                                    \
      "sink.yielded",                                                          \
      "This node gives up a sink's lease so that another node can try. It "    \
      "cannot reach the endpoint, or it is isolated.")                         \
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
    X(LOG_CLOCK_STEP,                                                          \
      WARN,                                                                    \
      "log.clock_step",                                                        \
      "The system clock was set by this many seconds, or the virtual machine " \
      "was paused. A forward step expires no event for a day. If the clock "   \
      "is "                                                                    \
      "wrong, correct it within that time.")                                   \
    X(LOG_DOWNTIME,                                                            \
      WARN,                                                                    \
      "log.downtime",                                                          \
      "By its clock, the node was down for so long that events have expired. " \
      "It hides them, and deletes them after an hour. If the clock is wrong, " \
      "correct it within that time, and the events return.")                   \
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
      "A disk write failed, or a data file or its volume is lost, and the "    \
      "node exits. Unacknowledged publishes may or may not be stored. Check "  \
      "the disk before you restart the node.")                                 \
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
      "corrupt value is deleted after log.age_max.")                           \
    X(TLS_RELOAD,                                                              \
      ERROR,                                                                   \
      "tls.reload",                                                            \
      "The TLS certificate could not be reloaded, and the previous one stays " \
      "in use. Fix the files and reload again.")                               \
    X(TLS_RELOADED,                                                            \
      INFO,                                                                    \
      "tls.reloaded",                                                          \
      "The TLS certificate was reloaded; new connections use it.")             \
    X(TOKENS_NOT_KEPT,                                                         \
      ERROR,                                                                   \
      "tokens.not_kept",                                                       \
      "The token secret could not be read or written, so stream tokens "       \
      "become invalid when the node restarts. Fix the file or directory "      \
      "named in reason.")                                                      \
    X(UPGRADE_FINAL,                                                           \
      INFO,                                                                    \
      "upgrade.final",                                                         \
      "All nodes run this release, and may now write its formats.")            \
    X(UPGRADE_NO_ROLLBACK,                                                     \
      WARN,                                                                    \
      "upgrade.no_rollback",                                                   \
      "A feature needed a newer format before the upgrade was final. This "    \
      "node can roll back only with an empty data directory or an earlier "    \
      "backup.")                                                               \
    X(UPGRADE_PENDING,                                                         \
      INFO,                                                                    \
      "upgrade.pending",                                                       \
      "The nodes keep to the formats of an older release until all of them "   \
      "run this one and none has upgrade.hold.")                               \
    X(USER_NEAR_LIMIT,                                                         \
      WARN,                                                                    \
      "user.near_limit",                                                       \
      "A user is above 80 % of the named limit. At most one line a minute is " \
      "written. Raise the limit if ordinary users reach it.")

#endif
