noinst_LIBRARIES += libnode.a
libnode_a_SOURCES = \
	%D%/api/cluster_api.c \
	%D%/api/cluster_api.h \
	%D%/api/http_admin.c \
	%D%/api/http_admin.h \
	%D%/api/http_api.c \
	%D%/api/http_api.h \
	%D%/api/http_publish.c \
	%D%/api/http_publish.h \
	%D%/api/http_token.c \
	%D%/api/http_token.h \
	%D%/auth/authority.c \
	%D%/auth/authority.h \
	%D%/auth/lease.c \
	%D%/auth/lease.h \
	%D%/auth/recall.c \
	%D%/auth/recall.h \
	%D%/auth/refusals.c \
	%D%/auth/refusals.h \
	%D%/auth/token.c \
	%D%/auth/token.h \
	%D%/client/authorize.c \
	%D%/client/authorize.h \
	%D%/client/client.c \
	%D%/client/client.h \
	%D%/client/client_table.c \
	%D%/client/client_table.h \
	%D%/client/protocol.h \
	%D%/client/shard_state.h \
	%D%/client/unfinished.c \
	%D%/client/unfinished.h \
	%D%/commit/batch.c \
	%D%/commit/batch.h \
	%D%/commit/commit.c \
	%D%/commit/commit.h \
	%D%/commit/visibility.c \
	%D%/commit/visibility.h \
	%D%/commit/publish.c \
	%D%/commit/publish.h \
	%D%/commit/publish_accept.c \
	%D%/commit/publish_accept.h \
	%D%/commit/repeats.c \
	%D%/commit/repeats.h \
	%D%/commit/sequencer.c \
	%D%/commit/sequencer.h \
	%D%/control/intake.c \
	%D%/control/intake.h \
	%D%/control/metrics.c \
	%D%/control/metrics.h \
	%D%/control/namespace.c \
	%D%/control/namespace.h \
	%D%/control/shard_options.h \
	%D%/fanout/delivery.c \
	%D%/fanout/delivery.h \
	%D%/fanout/fanout.c \
	%D%/fanout/fanout.h \
	%D%/fanout/fanout_state.h \
	%D%/fanout/format.h \
	%D%/fanout/log_page.c \
	%D%/fanout/log_page.h \
	%D%/fanout/replay.c \
	%D%/fanout/replay.h \
	%D%/fanout/replay_back.c \
	%D%/fanout/replay_back.h \
	%D%/fanout/replay_find.c \
	%D%/fanout/replay_find.h \
	%D%/fanout/replay_gap.c \
	%D%/fanout/replay_gap.h \
	%D%/fanout/replay_give.c \
	%D%/fanout/replay_give.h \
	%D%/fanout/replay_page.c \
	%D%/fanout/replay_page.h \
	%D%/fanout/replay_queue.c \
	%D%/fanout/replay_queue.h \
	%D%/fanout/subscriber.c \
	%D%/fanout/subscriber.h \
	%D%/fanout/subscription.c \
	%D%/fanout/subscription.h \
	%D%/http/console.c \
	%D%/http/console.h \
	%D%/http/event_stream.c \
	%D%/http/event_stream.h \
	%D%/http/history.c \
	%D%/http/history.h \
	%D%/http/http_answer.c \
	%D%/http/http_answer.h \
	%D%/http/http_parser.c \
	%D%/http/http_parser.h \
	%D%/http/http_query.c \
	%D%/http/http_query.h \
	%D%/http/upgrade.c \
	%D%/http/upgrade.h \
	%D%/shard/deadline.c \
	%D%/shard/deadline.h \
	%D%/shard/drain.c \
	%D%/shard/drain.h \
	%D%/shard/receive.c \
	%D%/shard/receive.h \
	%D%/shard/rules.c \
	%D%/shard/rules.h \
	%D%/shard/shard.c \
	%D%/shard/shard.h \
	%D%/shard/walk.c \
	%D%/shard/walk.h \
	%D%/ws/ws_format.c \
	%D%/ws/ws_format.h \
	%D%/ws/ws_output.c \
	%D%/ws/ws_output.h \
	%D%/ws/ws_session.c \
	%D%/ws/ws_session.h

# The console's files, as arrays for console.c to include.
CONSOLE_FILES = \
	contrib/console/away.js \
	contrib/console/channels.js \
	contrib/console/connection.js \
	contrib/console/console.css \
	contrib/console/console.js \
	contrib/console/event_list.js \
	contrib/console/event_row.js \
	contrib/console/events.css \
	contrib/console/forms.css \
	contrib/console/index.html \
	contrib/console/keys.js \
	contrib/console/narrow.css \
	contrib/console/page.js \
	contrib/console/publishing.js \
	contrib/console/refusals.js \
	contrib/console/snippets.js \
	contrib/console/subscribing.js \
	contrib/console/subscription.js \
	contrib/console/summary.js \
	contrib/console/times.js \
	contrib/console/welcome.html \
	contrib/js/weir.js
BUILT_SOURCES += %D%/http/console_files.inc
CLEANFILES += %D%/http/console_files.inc
EXTRA_DIST += %D%/http/console_embed
%D%/http/console.$(OBJEXT): %D%/http/console_files.inc

%D%/http/console_files.inc: %D%/http/console_embed $(CONSOLE_FILES)
	$(AM_V_GEN)$(MKDIR_P) $(@D) && \
	  (cd $(srcdir) && $(SHELL) %D%/http/console_embed $(CONSOLE_FILES)) \
	    >$@.tmp && mv $@.tmp $@
