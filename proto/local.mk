noinst_LIBRARIES += libproto.a
libproto_a_SOURCES = \
	%D%/appsync/answer.c \
	%D%/appsync/answer.h \
	%D%/appsync/answer_connection.c \
	%D%/appsync/answer_connection.h \
	%D%/appsync/answer_batch.c \
	%D%/appsync/api_id.c \
	%D%/appsync/api_id.h \
	%D%/appsync/channel_error.c \
	%D%/appsync/channel_error.h \
	%D%/appsync/channel_name.c \
	%D%/appsync/channel_name.h \
	%D%/appsync/client_msg.c \
	%D%/appsync/client_msg.h \
	%D%/appsync/client_request.c \
	%D%/appsync/client_request.h \
	%D%/appsync/credentials.c \
	%D%/appsync/credentials.h \
	%D%/appsync/cursor.c \
	%D%/appsync/cursor.h \
	%D%/appsync/filter.c \
	%D%/appsync/filter.h \
	%D%/appsync/idempotency.c \
	%D%/appsync/idempotency.h \
	%D%/appsync/option_name.c \
	%D%/appsync/option_name.h \
	%D%/appsync/problem.c \
	%D%/appsync/problem.h \
	%D%/appsync/query.c \
	%D%/appsync/query.h \
	%D%/appsync/replay_request.c \
	%D%/appsync/replay_request.h \
	%D%/appsync/server_msg.c \
	%D%/appsync/server_msg.h \
	%D%/appsync/url.c \
	%D%/appsync/url.h \
	%D%/auth/claim.c \
	%D%/auth/claim.h \
	%D%/auth/claim_pattern.c \
	%D%/auth/claim_pattern.h \
	%D%/auth/imported_key.c \
	%D%/auth/imported_key.h \
	%D%/auth/jwks.c \
	%D%/auth/jwks.h \
	%D%/auth/jwt.c \
	%D%/auth/jwt.h \
	%D%/auth/jwt_secret.c \
	%D%/auth/jwt_secret.h \
	%D%/auth/regex.c \
	%D%/auth/regex.h \
	%D%/auth/sigv4.c \
	%D%/auth/sigv4.h \
	%D%/bridge/authorizer.c \
	%D%/bridge/authorizer.h \
	%D%/bridge/cloudevent.c \
	%D%/bridge/cloudevent.h \
	%D%/bridge/invocation.c \
	%D%/bridge/invocation.h \
	%D%/bridge/oauth.c \
	%D%/bridge/oauth.h \
	%D%/bridge/signature.c \
	%D%/bridge/signature.h \
	%D%/bridge/trace_headers.c \
	%D%/bridge/trace_headers.h \
	%D%/bridge/webhook.c \
	%D%/bridge/webhook.h \
	%D%/bridge/worker_frame.h \
	%D%/engine/engine_frame.c \
	%D%/engine/engine_frame.h \
	%D%/engine/engine_options.c \
	%D%/engine/engine_options.h \
	%D%/engine/engine_outbox.c \
	%D%/engine/engine_outbox.h \
	%D%/engine/engine_record.c \
	%D%/engine/engine_record.h \
	%D%/engine/engine_settings.c \
	%D%/engine/engine_settings.h \
	%D%/engine/engine_write.c \
	%D%/engine/engine_write.h \
	%D%/http/http_body.c \
	%D%/http/http_body.h \
	%D%/http/http_coding.c \
	%D%/http/http_coding.h \
	%D%/http/http_date.c \
	%D%/http/http_date.h \
	%D%/http/http_head.c \
	%D%/http/http_head.h \
	%D%/http/http_reply.c \
	%D%/http/http_reply.h \
	%D%/http/http_request.c \
	%D%/http/http_request.h \
	%D%/http/http_response.c \
	%D%/http/http_response.h \
	%D%/http/http_rules.c \
	%D%/http/http_rules.h \
	%D%/json/json.c \
	%D%/json/json.h \
	%D%/json/json_edit.c \
	%D%/json/json_edit.h \
	%D%/json/json_string.c \
	%D%/json/json_string.h \
	%D%/json/json_value.c \
	%D%/json/json_value.h \
	%D%/json/json_walk.h \
	%D%/key/api_key.c \
	%D%/key/api_key.h \
	%D%/key/rights.c \
	%D%/key/rights.h \
	%D%/peer/cluster_secret.c \
	%D%/peer/cluster_secret.h \
	%D%/peer/gossip.c \
	%D%/peer/gossip.h \
	%D%/peer/pack.c \
	%D%/peer/pack.h \
	%D%/peer/peer.c \
	%D%/peer/peer.h \
	%D%/peer/peer_encode.c \
	%D%/peer/peer_events.c \
	%D%/peer/peer_events.h \
	%D%/peer/seal.c \
	%D%/peer/seal.h \
	%D%/proxy/forwarded.c \
	%D%/proxy/forwarded.h \
	%D%/proxy/ip.c \
	%D%/proxy/ip.h \
	%D%/proxy/proxy_preface.c \
	%D%/proxy/proxy_preface.h \
	%D%/ws/ws_accept.c \
	%D%/ws/ws_accept.h \
	%D%/ws/ws_deflate.c \
	%D%/ws/ws_deflate.h \
	%D%/ws/ws_feed.c \
	%D%/ws/ws_feed.h \
	%D%/ws/ws_frame.c \
	%D%/ws/ws_frame.h \
	%D%/ws/ws_inflate.c \
	%D%/ws/ws_inflate.h \
	%D%/ws/ws_stream.c \
	%D%/ws/ws_stream.h \
	%D%/ws/ws_whole.c \
	%D%/ws/ws_whole.h

# What protoc-c makes of the .proto files: not ours, so without our warnings.
PROTO_FILES = %D%/peer/gossip.proto %D%/key/keys.proto %D%/peer/peer.proto
PROTO_GENERATED = $(PROTO_FILES:.proto=.pb-c.c) $(PROTO_FILES:.proto=.pb-c.h)
noinst_LIBRARIES += libprotogen.a
nodist_libprotogen_a_SOURCES = $(PROTO_GENERATED)
libprotogen_a_CFLAGS = $(FOREIGN_CFLAGS)
BUILT_SOURCES += $(PROTO_GENERATED)
CLEANFILES += $(PROTO_GENERATED)
EXTRA_DIST += $(PROTO_FILES)

# BUILT_SOURCES takes effect only for `all`, `check` and `install`.
$(libproto_a_OBJECTS): $(PROTO_GENERATED)

%D%/%.pb-c.c %D%/%.pb-c.h: %D%/%.proto
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(PROTOC_C) \
	  --proto_path=$(srcdir) --c_out=$(builddir) $<
