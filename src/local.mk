# All of the program but main() is a library, so that tests can link it.
noinst_LIBRARIES += libprogram.a
libprogram_a_SOURCES = \
	%D%/cli/apply/apply.c \
	%D%/cli/apply/assembly.c \
	%D%/cli/apply/assembly.h \
	%D%/cli/apply/export.c \
	%D%/cli/apply/key_import.c \
	%D%/cli/apply/mapping.c \
	%D%/cli/apply/mapping.h \
	%D%/cli/apply/naming.c \
	%D%/cli/apply/naming.h \
	%D%/cli/apply/reload.c \
	%D%/cli/apply/source.c \
	%D%/cli/apply/source.h \
	%D%/cli/apply/toml.c \
	%D%/cli/apply/toml.h \
	%D%/cli/apply/yaml_json.c \
	%D%/cli/apply/yaml_json.h \
	%D%/cli/args/commands.c \
	%D%/cli/args/commands.h \
	%D%/cli/args/environment.c \
	%D%/cli/args/environment.h \
	%D%/cli/args/option_number.c \
	%D%/cli/args/option_number.h \
	%D%/cli/args/options.c \
	%D%/cli/args/options.h \
	%D%/cli/args/say.c \
	%D%/cli/args/say.h \
	%D%/cli/bench/bench.c \
	%D%/cli/bench/bench_channel.c \
	%D%/cli/bench/bench_channel.h \
	%D%/cli/bench/bench_crowd.c \
	%D%/cli/bench/bench_crowd.h \
	%D%/cli/bench/bench_event.c \
	%D%/cli/bench/bench_event.h \
	%D%/cli/bench/bench_fanout.c \
	%D%/cli/bench/bench_frames.c \
	%D%/cli/bench/bench_frames.h \
	%D%/cli/bench/bench_idle.c \
	%D%/cli/bench/bench_modes.h \
	%D%/cli/bench/bench_publish.c \
	%D%/cli/bench/bench_publisher.c \
	%D%/cli/bench/bench_publisher.h \
	%D%/cli/bench/bench_replay.c \
	%D%/cli/bench/bench_report.c \
	%D%/cli/bench/bench_report.h \
	%D%/cli/bench/bench_run.c \
	%D%/cli/bench/bench_run.h \
	%D%/cli/bench/bench_server.c \
	%D%/cli/bench/bench_server.h \
	%D%/cli/bench/bench_settings.c \
	%D%/cli/bench/bench_settings.h \
	%D%/cli/client/endpoint.c \
	%D%/cli/client/endpoint.h \
	%D%/cli/client/endpoint_ask.c \
	%D%/cli/client/endpoint_ask.h \
	%D%/cli/client/endpoint_links.c \
	%D%/cli/client/endpoint_links.h \
	%D%/cli/client/endpoint_list.c \
	%D%/cli/client/endpoint_list.h \
	%D%/cli/client/endpoint_page.c \
	%D%/cli/client/endpoint_page.h \
	%D%/cli/client/endpoint_route.c \
	%D%/cli/client/endpoint_route.h \
	%D%/cli/client/endpoint_series.c \
	%D%/cli/client/endpoint_series.h \
	%D%/cli/command/dev.c \
	%D%/cli/command/dev.h \
	%D%/cli/command/dev_run.c \
	%D%/cli/command/dev_token.c \
	%D%/cli/command/dev_trust.c \
	%D%/cli/command/line_input.c \
	%D%/cli/command/line_input.h \
	%D%/cli/command/pub.c \
	%D%/cli/command/pub_batch.c \
	%D%/cli/command/pub_batch.h \
	%D%/cli/command/pub_source.c \
	%D%/cli/command/pub_source.h \
	%D%/cli/command/recheck.c \
	%D%/cli/command/serve.c \
	%D%/cli/command/serve.h \
	%D%/cli/command/serve_cluster.c \
	%D%/cli/command/serve_cluster.h \
	%D%/cli/command/serve_options.c \
	%D%/cli/command/serve_options.h \
	%D%/cli/command/status.c \
	%D%/cli/command/sub.c \
	%D%/cli/command/sub.h \
	%D%/cli/command/sub_begin.c \
	%D%/cli/command/sub_begin.h \
	%D%/cli/command/sub_channels.c \
	%D%/cli/command/sub_channels.h \
	%D%/cli/command/sub_command.c \
	%D%/cli/command/sub_output.c \
	%D%/cli/command/sub_output.h \
	%D%/cli/erase/erase.c \
	%D%/cli/inspect/channels.c \
	%D%/cli/inspect/connections.c \
	%D%/cli/inspect/connections_print.c \
	%D%/cli/inspect/connections_print.h \
	%D%/cli/inspect/explain.c \
	%D%/cli/inspect/fetch.c \
	%D%/cli/inspect/fetch.h \
	%D%/cli/inspect/table.c \
	%D%/cli/inspect/table.h \
	%D%/cli/key/key.c \
	%D%/cli/key/key_can.c \
	%D%/cli/key/key_issue.c \
	%D%/cli/key/key_issuer.c \
	%D%/cli/key/key_revoke.c \
	%D%/cli/key/key_secret.c \
	%D%/cli/key/key_segment.c \
	%D%/cli/key/key_show.c \
	%D%/cli/key/key_text.c \
	%D%/cli/key/key_text.h \
	%D%/cli/log/backup_dir.c \
	%D%/cli/log/backup_dir.h \
	%D%/cli/log/backup_erasures.c \
	%D%/cli/log/backup_erasures.h \
	%D%/cli/log/backup_file.c \
	%D%/cli/log/backup_file.h \
	%D%/cli/log/backup_stream.c \
	%D%/cli/log/backup_stream.h \
	%D%/cli/log/log_backup.c \
	%D%/cli/log/log_command.c \
	%D%/cli/log/log_compact_command.c \
	%D%/cli/log/log_dir.c \
	%D%/cli/log/log_dir.h \
	%D%/cli/log/log_restore.c \
	%D%/cli/log/log_rules.c \
	%D%/cli/log/log_rules.h \
	%D%/cli/log/log_walk.c \
	%D%/cli/log/log_walk.h \
	%D%/cli/monitor/status_cells.c \
	%D%/cli/monitor/status_cells.h \
	%D%/cli/monitor/status_check.c \
	%D%/cli/monitor/status_check.h \
	%D%/cli/monitor/status_nodes.c \
	%D%/cli/monitor/status_nodes.h \
	%D%/cli/monitor/status_terminal.c \
	%D%/cli/monitor/status_terminal.h \
	%D%/cli/monitor/top.c \
	%D%/cli/monitor/top_sample.c \
	%D%/cli/monitor/top_sample.h \
	%D%/cli/monitor/top_view.c \
	%D%/cli/monitor/top_view.h \
	%D%/cli/setup/init.c \
	%D%/cli/setup/key_file.c \
	%D%/cli/setup/key_file.h \
	%D%/cli/setup/trust.c \
	%D%/cli/setup/trust.h \
	%D%/cli/sink/handler.c \
	%D%/cli/sink/sink.c \
	%D%/cli/sink/sink_print.c \
	%D%/cli/sink/sink_print.h \
	%D%/config/catalog/catalog.c \
	%D%/config/catalog/catalog.h \
	%D%/config/catalog/catalog_changes.c \
	%D%/config/catalog/catalog_list.c \
	%D%/config/catalog/catalog_list.h \
	%D%/config/catalog/change.c \
	%D%/config/catalog/change.h \
	%D%/config/catalog/grounds.c \
	%D%/config/catalog/grounds.h \
	%D%/config/catalog/member.c \
	%D%/config/catalog/member.h \
	%D%/config/catalog/operation.c \
	%D%/config/catalog/operation.h \
	%D%/config/catalog/operation_print.c \
	%D%/config/catalog/operation_print.h \
	%D%/config/catalog/resource.c \
	%D%/config/catalog/resource.h \
	%D%/config/catalog/resource_types.c \
	%D%/config/catalog/shape.c \
	%D%/config/catalog/shape.h \
	%D%/config/compile/compile_api.c \
	%D%/config/compile/compile_auth.c \
	%D%/config/compile/compile_auth.h \
	%D%/config/compile/compile_aws.c \
	%D%/config/compile/compile_aws.h \
	%D%/config/compile/compile_entry.c \
	%D%/config/compile/compile_entry.h \
	%D%/config/compile/compile_kinds.h \
	%D%/config/compile/compile_namespace.c \
	%D%/config/compile/compile_quotas.c \
	%D%/config/compile/compile_quotas.h \
	%D%/config/compile/compile_sink.c \
	%D%/config/compile/compile_sources.c \
	%D%/config/compile/compile_sources.h \
	%D%/config/compile/config_compile.c \
	%D%/config/compile/config_compile.h \
	%D%/config/control_plane/plane.c \
	%D%/config/control_plane/plane.h \
	%D%/config/control_plane/plane_catalog.c \
	%D%/config/control_plane/plane_catalog.h \
	%D%/config/control_plane/plane_check.c \
	%D%/config/control_plane/plane_check.h \
	%D%/config/control_plane/plane_file.c \
	%D%/config/control_plane/plane_file.h \
	%D%/config/control_plane/plane_floors.c \
	%D%/config/control_plane/plane_floors.h \
	%D%/config/control_plane/plane_keys.c \
	%D%/config/control_plane/plane_keys.h \
	%D%/config/control_plane/plane_report.c \
	%D%/config/control_plane/plane_report.h \
	%D%/config/control_plane/plane_retention.c \
	%D%/config/control_plane/plane_retention.h \
	%D%/config/load/access_keys.c \
	%D%/config/load/access_keys.h \
	%D%/config/load/config_variable.c \
	%D%/config/load/config_variable.h \
	%D%/config/load/load_access.c \
	%D%/config/load/load_access.h \
	%D%/config/load/load_aws.c \
	%D%/config/load/load_aws.h \
	%D%/config/load/load_catalog.c \
	%D%/config/load/load_catalog.h \
	%D%/config/load/load_engines.c \
	%D%/config/load/load_engines.h \
	%D%/config/load/load_secrets.c \
	%D%/config/load/load_secrets.h \
	%D%/config/load/settings_doubts.c \
	%D%/config/load/settings_doubts.h \
	%D%/config/load/settings_file.c \
	%D%/config/load/settings_file.h \
	%D%/config/load/settings_load.c \
	%D%/config/load/settings_load.h \
	%D%/config/migration/foreign_type.c \
	%D%/config/migration/foreign_type.h \
	%D%/config/migration/overrides.c \
	%D%/config/migration/overrides.h \
	%D%/config/migration/project.c \
	%D%/config/migration/project.h \
	%D%/config/migration/sam.c \
	%D%/config/migration/sam.h \
	%D%/config/settings/config_text.c \
	%D%/config/settings/config_text.h \
	%D%/config/settings/settings.c \
	%D%/config/settings/settings.h \
	%D%/config/settings/settings_auth.c \
	%D%/config/settings/settings_auth.h \
	%D%/config/settings/settings_engine.c \
	%D%/config/settings/settings_engine.h \
	%D%/config/settings/settings_find.c \
	%D%/config/settings/settings_find.h \
	%D%/config/settings/settings_json.c \
	%D%/config/settings/settings_json.h \
	%D%/config/settings/settings_print.c \
	%D%/config/settings/settings_print.h \
	%D%/config/settings/settings_retired.c \
	%D%/config/settings/settings_retired.h \
	%D%/config/settings/settings_rows.h \
	%D%/config/settings/settings_source.c \
	%D%/config/settings/settings_source.h \
	%D%/config/settings/settings_table.c \
	%D%/config/settings/settings_table.h \
	%D%/config/settings/settings_titled.c \
	%D%/config/settings/settings_types.c \
	%D%/config/settings/settings_types.h \
	%D%/config/settings/settings_value.c \
	%D%/config/settings/settings_value.h \
	%D%/config/template/assets.c \
	%D%/config/template/assets.h \
	%D%/config/template/entry.c \
	%D%/config/template/entry.h \
	%D%/config/template/export_template.c \
	%D%/config/template/export_template.h \
	%D%/config/template/intrinsic.c \
	%D%/config/template/intrinsic.h \
	%D%/config/template/parameter.c \
	%D%/config/template/parameter.h \
	%D%/config/template/reference.c \
	%D%/config/template/reference.h \
	%D%/config/template/spelling.c \
	%D%/config/template/spelling.h \
	%D%/config/template/stack.c \
	%D%/config/template/stack.h \
	%D%/config/template/stack_export.c \
	%D%/config/template/stack_export.h \
	%D%/config/template/stack_ignored.c \
	%D%/config/template/stack_ignored.h \
	%D%/config/template/stack_scope.c \
	%D%/config/template/stack_scope.h \
	%D%/config/template/stack_state.h \
	%D%/config/template/stack_wish.c \
	%D%/config/template/stack_wish.h \
	%D%/config/template/template.c \
	%D%/config/template/template.h \
	%D%/config/template/text_function.c \
	%D%/config/template/text_function.h

bin_PROGRAMS += weir
weir_SOURCES = %D%/main.c
weir_LDADD = $(LINK_PROGRAM)
weir_DEPENDENCIES = $(PROGRAM_LIBS)

# The engine reads stacks and stops threads in ways that no sanitizer bears, so
# weir-js is built without, and links nothing of the rest.
JS_FILES = %D%/js/host.js %D%/js/pattern.js %D%/js/time.js %D%/js/util.js \
	%D%/js/numbers.js %D%/js/sources.js \
	%D%/js/rules.js %D%/js/module.js %D%/js/runtime.js
JS_MODULES = %D%/js/aws_reply.js %D%/js/dynamodb_values.js \
	%D%/js/dynamodb_expressions.js %D%/js/dynamodb_helpers.js \
	%D%/js/dynamodb_request.js %D%/js/dynamodb_result.js %D%/js/lenient.js
EXTRA_DIST += $(JS_FILES) $(JS_MODULES) %D%/js/embed
if JAVASCRIPT
bin_PROGRAMS += weir-js
weir_js_SOURCES = %D%/js/main.c
weir_js_LDADD = $(JSC_LIBS)
weir_js_LDFLAGS = $(AM_LDFLAGS) -fno-sanitize=all
EXTRA_weir_DEPENDENCIES = weir-js$(EXEEXT)
CLEANFILES += %D%/js/script.inc
$(weir_js_OBJECTS): BUILD_CFLAGS += -fno-sanitize=all
$(weir_js_OBJECTS): %D%/js/script.inc
endif

%D%/js/script.inc: %D%/js/embed $(JS_FILES) $(JS_MODULES)
	$(AM_V_GEN)$(MKDIR_P) $(@D) && \
	  (cd $(srcdir) && $(SHELL) %D%/js/embed $(ACORN) $(JS_FILES) \
	    -- $(JS_MODULES)) >$@.tmp && mv $@.tmp $@

man_MANS = doc/weir.1 doc/weir.conf.5
if JAVASCRIPT
man_MANS += doc/weir-js.1
endif
if KAFKA
man_MANS += doc/weir-kafka.1
endif
if NATS
man_MANS += doc/weir-nats.1
endif
if POSTGRES
man_MANS += doc/weir-postgres.1
endif
