# A new unit test is one line in the list of its floor; a new fuzz target one in
# FUZZ_TARGETS; a new lint one in LINT_TESTS. TIERS lists the end-to-end files.

check_LIBRARIES += libtap.a libreplay.a
libtap_a_SOURCES = \
	%D%/lib/auth_world.h \
	%D%/lib/cursor_check.c \
	%D%/lib/cursor_check.h \
	%D%/lib/access_check.c \
	%D%/lib/access_check.h \
	%D%/lib/hub_check.c \
	%D%/lib/hub_check.h \
	%D%/lib/index_check.c \
	%D%/lib/index_check.h \
	%D%/lib/issuer_set_check.c \
	%D%/lib/issuer_set_check.h \
	%D%/lib/link_check.c \
	%D%/lib/link_check.h \
	%D%/lib/log_check.c \
	%D%/lib/log_check.h \
	%D%/lib/log_loss_check.c \
	%D%/lib/log_loss_check.h \
	%D%/lib/log_edit_check.c \
	%D%/lib/log_edit_check.h \
	%D%/lib/membership_check.c \
	%D%/lib/membership_check.h \
	%D%/lib/ping_check.c \
	%D%/lib/ping_check.h \
	%D%/lib/replication_check.c \
	%D%/lib/replication_check.h \
	%D%/lib/resume_check.c \
	%D%/lib/resume_check.h \
	%D%/lib/source_rig.h \
	%D%/lib/tap.c \
	%D%/lib/tap.h \
	%D%/lib/log_fixture.h \
	%D%/lib/log_holes.h \
	%D%/lib/log_meta.h \
	%D%/lib/child.h \
	%D%/lib/commit_world.h \
	%D%/lib/confirm_talk.h \
	%D%/lib/damage.h \
	%D%/lib/replay_world.h \
	%D%/lib/http_bench.h \
	%D%/lib/http_world.h \
	%D%/lib/hub_world.h \
	%D%/lib/ws_bench.h \
	%D%/lib/membership_bench.h \
	%D%/lib/no_log.h \
	%D%/lib/publishes.h \
	%D%/lib/replication_world.h \
	%D%/lib/peer.c \
	%D%/lib/peer.h \
	%D%/lib/shard_peer.c \
	%D%/lib/shard_peer.h \
	%D%/lib/resume_disk.h \
	%D%/lib/resume_talk.h \
	%D%/lib/resume_world.h \
	%D%/lib/shard_talk.h \
	%D%/lib/user_token.h \
	%D%/lib/shard_world.c \
	%D%/lib/shard_world.h \
	%D%/lib/sink_model.h \
	%D%/lib/snapshot_text.c \
	%D%/lib/snapshot_text.h \
	%D%/lib/replay_told.h \
	%D%/lib/tls_files.h
libreplay_a_SOURCES = %D%/fuzz/replay.c

UNIT_BASE = \
	%D%/unit/test_address \
	%D%/unit/test_alloc \
	%D%/unit/test_buffer \
	%D%/unit/test_bytes \
	%D%/unit/test_check \
	%D%/unit/test_cleanup \
	%D%/unit/test_event \
	%D%/unit/test_hash \
	%D%/unit/test_array \
	%D%/unit/test_heap \
	%D%/unit/test_histogram \
	%D%/unit/test_list \
	%D%/unit/test_lru \
	%D%/unit/test_map \
	%D%/unit/test_map_scan \
	%D%/unit/test_meant \
	%D%/unit/test_moment \
	%D%/unit/test_plain_text \
	%D%/unit/test_text \
	%D%/unit/test_vector \
	%D%/unit/test_printable \
	%D%/unit/test_why

UNIT_PROTO = \
	%D%/unit/test_api_id \
	%D%/unit/test_api_key \
	%D%/unit/test_channel_error \
	%D%/unit/test_channel_name \
	%D%/unit/test_client_msg \
	%D%/unit/test_answer \
	%D%/unit/test_client_msg_keys \
	%D%/unit/test_client_request \
	%D%/unit/test_cluster_secret \
	%D%/unit/test_credentials \
	%D%/unit/test_cursor \
	%D%/unit/test_engine_frame \
	%D%/unit/test_gossip \
	%D%/unit/test_http_body \
	%D%/unit/test_http_date \
	%D%/unit/test_http_head \
	%D%/unit/test_http_reply \
	%D%/unit/test_http_request \
	%D%/unit/test_http_request_limits \
	%D%/unit/test_http_response \
	%D%/unit/test_http_rules \
	%D%/unit/test_idempotency \
	%D%/unit/test_claim \
	%D%/unit/test_filter \
	%D%/unit/test_json \
	%D%/unit/test_json_edit \
	%D%/unit/test_json_grammar \
	%D%/unit/test_json_string \
	%D%/unit/test_json_value \
	%D%/unit/test_peer \
	%D%/unit/test_peer_events \
	%D%/unit/test_problem \
	%D%/unit/test_query \
	%D%/unit/test_seal \
	%D%/unit/test_server_msg \
	%D%/unit/test_oauth \
	%D%/unit/test_webhook \
	%D%/unit/test_ws_accept \
	%D%/unit/test_ws_deflate \
	%D%/unit/test_ws_feed \
	%D%/unit/test_ws_frame \
	%D%/unit/test_ws_stream \
	%D%/unit/test_ws_stream_close

UNIT_STORAGE = \
	%D%/fault/test_log_compact \
	%D%/fault/test_log_mix \
	%D%/fault/test_archive \
	%D%/fault/test_log_damage \
	%D%/fault/test_log_full \
	%D%/fault/test_log_io \
	%D%/fault/test_log_journal \
	%D%/fault/test_log_kill \
	%D%/fault/test_log_power \
	%D%/fault/test_log_migrate \
	%D%/fault/test_log_readers \
	%D%/fault/test_log_repair \
	%D%/fault/test_log_scrub \
	%D%/fault/test_log_wipe \
	%D%/fault/test_log_values \
	%D%/unit/test_index \
	%D%/unit/test_index_move \
	%D%/unit/test_block_set \
	%D%/unit/test_key_table \
	%D%/unit/test_log \
	%D%/unit/test_log_break \
	%D%/unit/test_log_check \
	%D%/unit/test_log_copy \
	%D%/unit/test_log_engine \
	%D%/unit/test_log_lag \
	%D%/unit/test_log_find \
	%D%/unit/test_log_seek \
	%D%/unit/test_log_loss \
	%D%/unit/test_log_share \
	%D%/unit/test_log_start \
	%D%/unit/test_log_step \
	%D%/unit/test_log_taken \
	%D%/unit/test_log_visible \
	%D%/unit/test_log_window \
	%D%/unit/test_record
tests_fault_test_archive_SOURCES = %D%/fault/test_archive.c \
	%D%/lib/fault_io.c %D%/lib/fault_io.h
tests_fault_test_log_damage_SOURCES = %D%/fault/test_log_damage.c \
	%D%/lib/log_child.h
tests_fault_test_log_full_SOURCES = %D%/fault/test_log_full.c \
	%D%/lib/log_child.h
tests_fault_test_log_migrate_SOURCES = %D%/fault/test_log_migrate.c \
	%D%/lib/fault_io.c %D%/lib/fault_io.h
tests_fault_test_log_io_SOURCES = %D%/fault/test_log_io.c \
	%D%/lib/fault_io.c %D%/lib/fault_io.h
tests_fault_test_log_journal_SOURCES = %D%/fault/test_log_journal.c \
	%D%/lib/fault_io.c %D%/lib/fault_io.h
tests_fault_test_log_mix_SOURCES = %D%/fault/test_log_mix.c \
	%D%/lib/log_reader.h
tests_fault_test_log_scrub_SOURCES = %D%/fault/test_log_scrub.c \
	%D%/lib/log_scrubbing.h
tests_fault_test_log_power_SOURCES = %D%/fault/test_log_power.c \
	%D%/lib/fault_io.c %D%/lib/fault_io.h

UNIT_CLUSTER = \
	%D%/sim/membership_scenarios \
	%D%/sim/membership_sim \
	%D%/unit/test_absence \
	%D%/unit/test_cluster_checks \
	%D%/unit/test_dissemination \
	%D%/unit/test_handshake \
	%D%/unit/test_hub \
	%D%/unit/test_hub_clock \
	%D%/unit/test_hub_copies \
	%D%/unit/test_hub_share \
	%D%/unit/test_hub_survey \
	%D%/unit/test_hub_values \
	%D%/unit/test_inflight \
	%D%/unit/test_issuer_set \
	%D%/unit/test_link \
	%D%/unit/test_peer_clock \
	%D%/unit/test_replication \
	%D%/unit/test_replication_eager \
	%D%/unit/test_replication_engine \
	%D%/unit/test_replication_lease \
	%D%/unit/test_member_list \
	%D%/unit/test_membership \
	%D%/unit/test_membership_table \
	%D%/unit/test_registry \
	%D%/unit/test_registry_feed \
	%D%/unit/test_replication_repair \
	%D%/unit/test_roster \
	%D%/unit/test_sealed_stream \
	%D%/unit/test_suspicion

include %D%/sim/local.mk

UNIT_NODE = \
	%D%/unit/test_authority \
	%D%/unit/test_aws \
	%D%/unit/test_backend_watch \
	%D%/unit/test_batch \
	%D%/unit/test_client_forgotten \
	%D%/unit/test_stats \
	%D%/unit/test_commit \
	%D%/unit/test_holdback \
	%D%/unit/test_erasure \
	%D%/unit/test_rollout \
	%D%/unit/test_cell \
	%D%/unit/test_grant_cache \
	%D%/unit/test_intake \
	%D%/unit/test_limiter \
	%D%/unit/test_line_queue \
	%D%/unit/test_metrics \
	%D%/unit/test_namespace \
	%D%/unit/test_presence_ledger \
	%D%/unit/test_publish \
	%D%/unit/test_refusals \
	%D%/unit/test_repeats \
	%D%/unit/test_handler_outcome \
	%D%/unit/test_resume_homes \
	%D%/unit/test_resume_id \
	%D%/unit/test_resume_record \
	%D%/unit/test_origin_table \
	%D%/unit/test_recheck_log \
	%D%/unit/test_revocation \
	%D%/unit/test_sequencer \
	%D%/unit/test_survey_list \
	%D%/unit/test_survey_tally \
	%D%/unit/test_sink_queue \
	%D%/unit/test_sink_yield \
	%D%/unit/test_source_channel \
	%D%/unit/test_source_epoch \
	%D%/unit/test_source_reader \
	%D%/unit/test_source_record \
	%D%/unit/test_subscription \
	%D%/unit/test_token

# These use tests/lib/shard_world.h, whose log is real. They are in UNIT_IO.
UNIT_SHARD = \
	%D%/unit/test_authorize \
	%D%/unit/test_bad_keys \
	%D%/unit/test_catchup \
	%D%/unit/test_connection_record \
	%D%/unit/test_client_table \
	%D%/unit/test_cluster_api \
	%D%/unit/test_console \
	%D%/unit/test_deadline \
	%D%/unit/test_delivery \
	%D%/unit/test_event_stream \
	%D%/unit/test_history \
	%D%/unit/test_http_answer \
	%D%/unit/test_http_api \
	%D%/unit/test_http_judge \
	%D%/unit/test_http_lines \
	%D%/unit/test_http_publish \
	%D%/unit/test_lease \
	%D%/unit/test_presence \
	%D%/unit/test_publish_accept \
	%D%/unit/test_publish_engine \
	%D%/unit/test_replay \
	%D%/unit/test_replay_gap \
	%D%/unit/test_replay_latest \
	%D%/unit/test_replay_share \
	%D%/unit/test_reader_trace \
	%D%/unit/test_explain_report \
	%D%/unit/test_scope \
	%D%/unit/test_resume \
	%D%/unit/test_review \
	%D%/unit/test_rules \
	%D%/unit/test_shard \
	%D%/unit/test_shard_leftovers \
	%D%/unit/test_shard_model \
	%D%/unit/test_walk_delay \
	%D%/unit/test_shard_pass \
	%D%/unit/test_sink_call \
	%D%/unit/test_sink_fate \
	%D%/unit/test_sink_hold \
	%D%/unit/test_sink_options \
	%D%/unit/test_sink_sender \
	%D%/unit/test_sink_values \
	%D%/unit/test_unfinished \
	%D%/unit/test_ws_budget \
	%D%/unit/test_ws_session

UNIT_IO = \
	$(UNIT_SHARD) \
	%D%/fault/test_log_split \
	%D%/fault/test_log_storm \
	%D%/unit/test_acceptor \
	%D%/unit/test_backend_fields \
	%D%/unit/test_backend_reach \
	%D%/unit/test_cell_topic \
	%D%/unit/test_erasure_retire \
	%D%/unit/test_ip \
	%D%/unit/test_certificate \
	%D%/unit/test_clock \
	%D%/unit/test_cluster_issuers \
	%D%/unit/test_cluster_log \
	%D%/unit/test_cluster_loop \
	%D%/unit/test_file \
	%D%/unit/test_http_client \
	%D%/unit/test_issuer \
	%D%/unit/test_listener \
	%D%/unit/test_liveness \
	%D%/unit/test_log_prune \
	%D%/unit/test_log_thread \
	%D%/unit/test_log_ready \
	%D%/unit/test_log_trimmer \
	%D%/unit/test_log_locate \
	%D%/unit/test_log_latest \
	%D%/unit/test_log_erased \
	%D%/unit/test_log_page \
	%D%/unit/test_log_quiet \
	%D%/unit/test_log_view \
	%D%/unit/test_channels \
	%D%/unit/test_engine_topics \
	%D%/unit/test_logger \
	%D%/unit/test_logger_flood \
	%D%/unit/test_mailbox \
	%D%/unit/test_memory \
	%D%/unit/test_shares \
	%D%/unit/test_process \
	%D%/unit/test_outbound \
	%D%/unit/test_registry_file \
	%D%/unit/test_resume_file \
	%D%/unit/test_sandbox \
	%D%/unit/test_server_limits \
	%D%/unit/test_server_supervisor \
	%D%/unit/test_signals \
	%D%/unit/test_stream \
	%D%/unit/test_survey_runner \
	%D%/unit/test_tls \
	%D%/unit/test_token_secret \
	%D%/unit/test_ws_client
tests_unit_test_log_thread_SOURCES = %D%/unit/test_log_thread.c \
	%D%/lib/fault_io.c %D%/lib/fault_io.h

UNIT_PROGRAM = \
	%D%/unit/test_top \
	%D%/unit/test_capacity \
	%D%/unit/test_bench \
	%D%/unit/test_bench_channel \
	%D%/unit/test_bench_event \
	%D%/unit/test_bench_frames \
	%D%/unit/test_bench_report \
	%D%/unit/test_bench_server \
	%D%/unit/test_commands \
	%D%/unit/test_config_text \
	%D%/unit/test_load_aws \
	%D%/unit/test_config_variable \
	%D%/unit/test_dev \
	%D%/unit/test_drain \
	%D%/unit/test_duration \
	%D%/unit/test_endpoint \
	%D%/unit/test_endpoint_list \
	%D%/unit/test_key_store \
	%D%/unit/test_line_input \
	%D%/unit/test_log_walk \
	%D%/unit/test_mode_iam \
	%D%/unit/test_modes \
	%D%/unit/test_pace \
	%D%/unit/test_option_number \
	%D%/unit/test_options \
	%D%/unit/test_pub_batch \
	%D%/unit/test_pub_source \
	%D%/unit/test_table \
	%D%/unit/test_catalog \
	%D%/unit/test_config_compile \
	%D%/unit/test_intrinsic \
	%D%/unit/test_toml \
	%D%/unit/test_yaml_json \
	%D%/unit/test_settings \
	%D%/unit/test_settings_doubts \
	%D%/unit/test_settings_engine \
	%D%/unit/test_settings_file \
	%D%/unit/test_settings_json \
	%D%/unit/test_settings_print \
	%D%/unit/test_settings_table \
	%D%/unit/test_settings_value \
	%D%/unit/test_sub_begin \
	%D%/unit/test_sub_channels \
	%D%/unit/test_resume_user \
	%D%/unit/test_delivery_pause \
	%D%/unit/test_confirm \
	%D%/unit/test_sub_output \
	%D%/unit/test_timestamp \
	%D%/unit/test_url \
	%D%/unit/test_user_pool

FUZZ_TARGETS = \
	%D%/fuzz/fuzz_api_key \
	%D%/fuzz/fuzz_auth \
	%D%/fuzz/fuzz_backend_response \
	%D%/fuzz/fuzz_bridge \
	%D%/fuzz/fuzz_channel_name \
	%D%/fuzz/fuzz_client_msg \
	%D%/fuzz/fuzz_control \
	%D%/fuzz/fuzz_credentials \
	%D%/fuzz/fuzz_cursor \
	%D%/fuzz/fuzz_document \
	%D%/fuzz/fuzz_filter \
	%D%/fuzz/fuzz_gossip \
	%D%/fuzz/fuzz_handshake \
	%D%/fuzz/fuzz_http_request \
	%D%/fuzz/fuzz_http_response \
	%D%/fuzz/fuzz_journal \
	%D%/fuzz/fuzz_json \
	%D%/fuzz/fuzz_jwt \
	%D%/fuzz/fuzz_peer \
	%D%/fuzz/fuzz_plain_text \
	%D%/fuzz/fuzz_query \
	%D%/fuzz/fuzz_record \
	%D%/fuzz/fuzz_server_msg \
	%D%/fuzz/fuzz_settings \
	%D%/fuzz/fuzz_shard \
	%D%/fuzz/fuzz_resume \
	%D%/fuzz/fuzz_shared \
	%D%/fuzz/fuzz_survey \
	%D%/fuzz/fuzz_ws_deflate \
	%D%/fuzz/fuzz_ws_stream

LINT_TESTS = \
	%D%/lint/build_order.test \
	%D%/lint/ci.test \
	%D%/lint/circles.test \
	%D%/lint/cleanup.test \
	%D%/lint/file_names.test \
	%D%/lint/format.test \
	%D%/lint/hardening.test \
	%D%/lint/headers.test \
	%D%/lint/layers.test \
	%D%/lint/links.test \
	%D%/lint/listed.test \
	%D%/lint/license.test \
	%D%/lint/log_fields.test \
	%D%/lint/manual.test \
	%D%/lint/names.test \
	%D%/lint/pages.test \
	%D%/lint/paths.test \
	%D%/lint/purity.test \
	%D%/lint/readme.test \
	%D%/lint/said.test \
	%D%/lint/sizes.test \
	%D%/lint/symbols.test \
	%D%/lint/tiers.test

EXTRA_DIST += %D%/analysis/analyze.test %D%/analysis/analyze \
	%D%/analysis/clang-tidy.yml %D%/analysis/eslint.config.cjs \
	%D%/analysis/javascript.cjs %D%/analysis/package.json \
	%D%/analysis/package-lock.json

# Only .ci/run runs these tests, because they need a container engine.
EXTRA_DIST += %D%/containers/docker.test %D%/containers/kubernetes.test
EXTRA_DIST += %D%/containers/engine.py %D%/containers/fetch \
	%D%/containers/image %D%/containers/private.sh \
	%D%/containers/with-docker %D%/containers/with-kubernetes

# The files of TIERS up to a tier. The longest come first, so that none is left
# alone at the end. configure.ac defines TESTS_E2E as all of them.
up_to_tier = $(shell $(AWK) '/^[a-z]/ && !/^ci\// && $$2 <= $(1) \
	{ print $$6, "tests/" $$1 ".test" }' $(srcdir)/%D%/TIERS | \
	sort -rn | cut -d ' ' -f 2)
TESTS_MAIN = $(call up_to_tier,0)

UNIT_TESTS = $(SIM_CLUSTER) $(UNIT_BASE) $(UNIT_PROTO) $(UNIT_STORAGE) \
	$(UNIT_CLUSTER) $(UNIT_NODE) $(UNIT_IO) $(UNIT_PROGRAM)
include %D%/bench/local.mk

check_PROGRAMS += $(UNIT_TESTS) $(FUZZ_TARGETS) $(BENCH_TARGETS) \
	$(SIM_TABLES)

# A test links its own floor and those below, so that an arrow upwards does not
# link. FLOOR is what the program being made may link.
LDADD = libtap.a $(FLOOR) $(TEST_LDFLAGS)
$(check_PROGRAMS): libtap.a
$(UNIT_BASE): FLOOR = $(LINK_BASE)
$(UNIT_BASE): $(BASE_LIBS)
$(UNIT_PROTO): FLOOR = $(LINK_PROTO)
$(UNIT_PROTO): $(PROTO_LIBS)
$(UNIT_STORAGE): FLOOR = $(LINK_STORAGE)
$(UNIT_STORAGE): $(STORAGE_LIBS)
$(UNIT_CLUSTER): FLOOR = $(LINK_CLUSTER)
$(UNIT_CLUSTER): $(CLUSTER_LIBS)
$(UNIT_NODE): FLOOR = $(LINK_NODE)
$(UNIT_NODE): $(NODE_LIBS)
$(UNIT_IO): FLOOR = $(LINK_IO)
$(UNIT_IO): $(IO_LIBS)
$(UNIT_PROGRAM): FLOOR = $(LINK_PROGRAM)
$(UNIT_PROGRAM): $(PROGRAM_LIBS)

# A fuzz target is one body with two mains: libFuzzer's, or one that replays the
# target's corpus in `make check`.
if FUZZER
FUZZ_MAIN = -fsanitize=fuzzer
FUZZ_REPLAYED =
else
FUZZ_MAIN = libreplay.a
FUZZ_REPLAYED = $(FUZZ_TARGETS)
endif
$(FUZZ_TARGETS): FLOOR = $(FUZZ_MAIN) $(LINK_PROGRAM)
$(FUZZ_TARGETS): libreplay.a $(PROGRAM_LIBS)

# TESTS_E2E= on the command line leaves the end-to-end tests out, TESTS_LINT= the
# lints.
TESTS_LINT = $(LINT_TESTS)
TESTS_QUICK = $(UNIT_TESTS) $(FUZZ_REPLAYED) $(TESTS_LINT)
TESTS = $(TESTS_QUICK) $(TESTS_E2E)

# check_PROGRAMS='$(PROGRAMS_FOR_TESTS)' builds only what TESTS needs.
PROGRAMS_FOR_TESTS = $(filter-out %.test,$(TESTS)) $(if $(shell cd $(srcdir) && \
	grep -lE 'tests/bench|kafka_mock' /dev/null \
	$(filter %D%/e2e/%,$(TESTS))),$(BENCH_TARGETS))

# These tests include a header that protoc-c generates.
%D%/unit/test_peer.$(OBJEXT) %D%/unit/test_peer_events.$(OBJEXT) \
	%D%/fuzz/fuzz_peer.$(OBJEXT): $(PROTO_GENERATED)

# Optimizing a unit test takes longer than running it.
%D%/unit/%.o: CFLAGS += -O0 -U_FORTIFY_SOURCE

EXTRA_DIST += $(LINT_TESTS) %D%/lint/lib.sh %D%/README %D%/e2e \
	%D%/fuzz/corpus %D%/fuzz/sessions %D%/fuzz/walk %D%/report %D%/deb \
	%D%/docker %D%/timed %D%/upgrade %D%/compat %D%/http-conformance.md \
	%D%/signed %D%/arm64 %D%/TIERS %D%/plan %D%/release

TEST_EXTENSIONS = .test
TAP_DRIVER = env AM_TAP_AWK='$(AWK)' $(SHELL) \
	$(top_srcdir)/build-aux/tap-driver.sh
LOG_DRIVER = $(TAP_DRIVER)
TEST_LOG_DRIVER = $(TAP_DRIVER)

# A test that hangs is ended and fails. The simulator computes for up to six
# minutes on a slow core.
LOG_COMPILER = $(top_srcdir)/tests/timed 900
TEST_LOG_COMPILER = $(top_srcdir)/tests/timed 600

AM_TESTS_ENVIRONMENT = \
	top_srcdir='$(abs_top_srcdir)'; export top_srcdir; \
	top_builddir='$(abs_top_builddir)'; export top_builddir; \
	CC='$(CC)'; export CC; \
	CFLAGS='$(CFLAGS)'; export CFLAGS; \
	CPPFLAGS='$(AM_CPPFLAGS) $(CPPFLAGS)'; export CPPFLAGS; \
	sanitizers='$(sanitizers)'; export sanitizers; \
	NM='$(NM)'; export NM; \
	AWK='$(AWK)'; export AWK; \
	TSAN_OPTIONS="halt_on_error=1 $$TSAN_OPTIONS"; export TSAN_OPTIONS; \
	UBSAN_OPTIONS="print_stacktrace=1 $$UBSAN_OPTIONS"; \
	export UBSAN_OPTIONS;

# Builds and runs a test without building the others: make unit T=bytes, or
# T='bytes map'; CASE is one case of it. The same with a fuzz target's corpus,
# T=fuzz_json, and a simulated cluster, T=weir_sim CASE='--seed 42'.
T =
CASE =
one = $(foreach t,$(T),$(or \
	$(filter %/test_$(t) %/$(t),$(check_PROGRAMS)),$(t)))
.PHONY: unit
unit:
	@test -n '$(T)' || { echo 'usage: make unit T=NAME' >&2; exit 2; }
	@$(MAKE) $(AM_MAKEFLAGS) -s $(one)
	@$(AM_TESTS_ENVIRONMENT) for test in $(one); do \
	  $(LOG_COMPILER) ./$$test $(CASE) || exit 1; \
	done

# Fuzz each target for FUZZ_SECONDS; what is found is left in the build
# directory. FUZZ_SEED 0 is a random seed. Needs configure --enable-fuzzer.
FUZZ_SECONDS = 60
FUZZ_SEED = 0
FUZZ_RUNS = $(FUZZ_TARGETS:=.run)
FUZZ_FIXED = $(FUZZ_TARGETS:=.fixed)
.PHONY: fuzz $(FUZZ_RUNS) fuzz-fixed $(FUZZ_FIXED)
if FUZZER
FUZZ_NAME = $(patsubst fuzz_%,%,$(notdir $<))
FUZZ_CORPUS = $(srcdir)/tests/fuzz/corpus/$(FUZZ_NAME)
FUZZ_PROGRAM = ./$< -rss_limit_mb=1024 \
	-artifact_prefix=tests/fuzz/$(FUZZ_NAME)-
FUZZ_REPORT = >tests/fuzz/$(FUZZ_NAME).out 2>&1 || \
	{ tail -n 50 tests/fuzz/$(FUZZ_NAME).out; exit 1; }
fuzz: $(FUZZ_RUNS)
$(FUZZ_RUNS): %.run: %
	@echo "fuzz: $(FUZZ_NAME), $(FUZZ_SECONDS) s"
	@$(MKDIR_P) tests/fuzz/found/$(FUZZ_NAME)
	@$(FUZZ_PROGRAM) -timeout=10 -max_total_time=$(FUZZ_SECONDS) \
	  -seed=$(FUZZ_SEED) \
	  tests/fuzz/found/$(FUZZ_NAME) $(FUZZ_CORPUS) $(FUZZ_REPORT)

# fuzz-fixed depends neither on the machine's speed, nor on compared addresses
# (-use_cmp), nor on the order of a directory. A few targets still vary slightly
# between runs. FUZZ_PERCENT scales the number of inputs. libFuzzer's timeout
# counts wall time, of which a process at the lowest priority may get 1 %, so
# here it only ends an input that hangs.
FUZZ_PERCENT = 100
FUZZ_INPUTS = $$(($(FUZZ_PERCENT) * $(if \
	$(filter %_bridge %_shard %_survey,$*),10,$(if \
	$(filter %_control %_document %_gossip %_handshake %_settings \
	%_ws_stream,$*),80,1000))))
fuzz-fixed: $(FUZZ_FIXED)
$(FUZZ_FIXED): %.fixed: %
	@echo "fuzz: $(FUZZ_NAME), $(FUZZ_INPUTS) inputs"
	@$(FUZZ_PROGRAM) -runs=$(FUZZ_INPUTS) -seed=1 -use_cmp=0 -timeout=300 \
	  -seed_inputs=$$(LC_ALL=C ls $(FUZZ_CORPUS)/* | paste -sd,) \
	  $(FUZZ_REPORT)
else
fuzz fuzz-fixed:
	@echo 'configure with CC=clang-22 --enable-fuzzer first' >&2; exit 1
endif

# Sessions of hostile and ordinary clients against live nodes for
# SESSIONS_SECONDS, alone and in a cluster of three; what a sanitizer says is a
# finding, so a build with one is best.
SESSIONS_SECONDS = 60
SESSIONS_OPTIONS =
.PHONY: sessions
sessions: weir
	@for nodes in 1 3; do \
	  top_builddir='$(abs_top_builddir)' sanitizers='$(sanitizers)' \
	  $(srcdir)/tests/fuzz/sessions --nodes $$nodes \
	    --seconds $(SESSIONS_SECONDS) $(SESSIONS_OPTIONS) || exit 1; \
	done

# Three nodes through AGING_DAYS compressed days, with 2,500 deletes on each.
AGING_DAYS = 400
.PHONY: aging
aging: all
	@$(AM_TESTS_ENVIRONMENT) WEIR_AGING_DAYS='$(AGING_DAYS)' \
	  $(srcdir)/tests/e2e/aging.test

# The share of each file's lines that `make check` reaches. Needs configure
# --enable-coverage, with gcc.
.PHONY: coverage
coverage: check
	@find base proto storage cluster src -name '*.gcda' -exec gcov -n {} + \
	  2>/dev/null | $(AWK) -F"'" ' \
	    /^File/ { file = $$2 } \
	    /^Lines executed/ && file !~ /^\/usr|pb-c/ { \
	      sub(/^Lines executed:/, ""); print $$0 "  " file; file = "/usr" \
	    }' | sort -n
