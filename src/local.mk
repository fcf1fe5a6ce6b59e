# All of the program but main() is a library, so that tests can link it.
noinst_LIBRARIES += libprogram.a
libprogram_a_SOURCES = \
	%D%/apply/admin.c \
	%D%/apply/admin.h \
	%D%/apply/apply.c \
	%D%/apply/export.c \
	%D%/apply/reload.c \
	%D%/apply/source.c \
	%D%/apply/source.h \
	%D%/apply/yaml_json.c \
	%D%/apply/yaml_json.h \
	%D%/args/commands.c \
	%D%/args/commands.h \
	%D%/args/duration.c \
	%D%/args/duration.h \
	%D%/args/environment.c \
	%D%/args/environment.h \
	%D%/args/option_number.c \
	%D%/args/option_number.h \
	%D%/args/options.c \
	%D%/args/options.h \
	%D%/args/say.c \
	%D%/args/say.h \
	%D%/args/timestamp.c \
	%D%/args/timestamp.h \
	%D%/args/url.c \
	%D%/args/url.h \
	%D%/bench/bench.c \
	%D%/bench/bench_channel.c \
	%D%/bench/bench_channel.h \
	%D%/bench/bench_crowd.c \
	%D%/bench/bench_crowd.h \
	%D%/bench/bench_event.c \
	%D%/bench/bench_event.h \
	%D%/bench/bench_fanout.c \
	%D%/bench/bench_frames.c \
	%D%/bench/bench_frames.h \
	%D%/bench/bench_idle.c \
	%D%/bench/bench_modes.h \
	%D%/bench/bench_publish.c \
	%D%/bench/bench_publisher.c \
	%D%/bench/bench_publisher.h \
	%D%/bench/bench_replay.c \
	%D%/bench/bench_report.c \
	%D%/bench/bench_report.h \
	%D%/bench/bench_run.c \
	%D%/bench/bench_run.h \
	%D%/bench/bench_server.c \
	%D%/bench/bench_server.h \
	%D%/bench/bench_settings.c \
	%D%/bench/bench_settings.h \
	%D%/bridge/handler.c \
	%D%/bridge/sink.c \
	%D%/bridge/sink_print.c \
	%D%/bridge/sink_print.h \
	%D%/bridge/sink_test.c \
	%D%/catalog/catalog.c \
	%D%/catalog/catalog.h \
	%D%/catalog/change.c \
	%D%/catalog/change.h \
	%D%/catalog/grounds.c \
	%D%/catalog/grounds.h \
	%D%/catalog/member.c \
	%D%/catalog/member.h \
	%D%/catalog/operation.c \
	%D%/catalog/operation.h \
	%D%/catalog/operation_print.c \
	%D%/catalog/operation_print.h \
	%D%/catalog/resource.c \
	%D%/catalog/resource.h \
	%D%/catalog/resource_types.c \
	%D%/catalog/shape.c \
	%D%/catalog/shape.h \
	%D%/command/dev.c \
	%D%/command/dev.h \
	%D%/command/dev_rotation.c \
	%D%/command/dev_rotation.h \
	%D%/command/dev_run.c \
	%D%/command/dev_trust.c \
	%D%/command/line_input.c \
	%D%/command/line_input.h \
	%D%/command/pub.c \
	%D%/command/pub_batch.c \
	%D%/command/pub_batch.h \
	%D%/command/pub_source.c \
	%D%/command/pub_source.h \
	%D%/command/serve.c \
	%D%/command/serve.h \
	%D%/command/serve_cluster.c \
	%D%/command/serve_cluster.h \
	%D%/command/serve_options.c \
	%D%/command/serve_options.h \
	%D%/command/serve_server.c \
	%D%/command/serve_server.h \
	%D%/command/status.c \
	%D%/command/sub.c \
	%D%/command/sub_begin.c \
	%D%/command/sub_begin.h \
	%D%/command/sub_channels.c \
	%D%/command/sub_channels.h \
	%D%/command/sub_output.c \
	%D%/command/sub_output.h \
	%D%/endpoint/endpoint.c \
	%D%/endpoint/endpoint.h \
	%D%/endpoint/endpoint_ask.c \
	%D%/endpoint/endpoint_ask.h \
	%D%/endpoint/endpoint_list.c \
	%D%/endpoint/endpoint_list.h \
	%D%/endpoint/status_short.c \
	%D%/endpoint/status_short.h \
	%D%/key/key.c \
	%D%/key/key_can.c \
	%D%/key/key_issue.c \
	%D%/key/key_issuer.c \
	%D%/key/key_revoke.c \
	%D%/key/key_secret.c \
	%D%/key/key_segment.c \
	%D%/key/key_show.c \
	%D%/key/key_text.c \
	%D%/key/key_text.h \
	%D%/log/backup_dir.c \
	%D%/log/backup_dir.h \
	%D%/log/backup_file.c \
	%D%/log/backup_file.h \
	%D%/log/log_backup.c \
	%D%/log/log_command.c \
	%D%/log/log_dir.c \
	%D%/log/log_dir.h \
	%D%/log/log_fork.c \
	%D%/log/log_fork.h \
	%D%/log/log_restore.c \
	%D%/log/log_walk.c \
	%D%/log/log_walk.h \
	%D%/plane/plane.c \
	%D%/plane/plane.h \
	%D%/plane/plane_file.c \
	%D%/plane/plane_file.h \
	%D%/plane/plane_read.c \
	%D%/plane/plane_read.h \
	%D%/plane/plane_rules.c \
	%D%/plane/plane_rules.h \
	%D%/settings/access_keys.c \
	%D%/settings/access_keys.h \
	%D%/settings/config_text.c \
	%D%/settings/config_text.h \
	%D%/settings/config_variable.c \
	%D%/settings/config_variable.h \
	%D%/settings/settings.c \
	%D%/settings/settings.h \
	%D%/settings/settings_auth.c \
	%D%/settings/settings_auth.h \
	%D%/settings/settings_bridge.c \
	%D%/settings/settings_bridge.h \
	%D%/settings/settings_doubts.c \
	%D%/settings/settings_doubts.h \
	%D%/settings/settings_file.c \
	%D%/settings/settings_file.h \
	%D%/settings/settings_find.c \
	%D%/settings/settings_find.h \
	%D%/settings/settings_json.c \
	%D%/settings/settings_json.h \
	%D%/settings/settings_path.c \
	%D%/settings/settings_path.h \
	%D%/settings/settings_print.c \
	%D%/settings/settings_print.h \
	%D%/settings/settings_rows.h \
	%D%/settings/settings_table.c \
	%D%/settings/settings_table.h \
	%D%/settings/settings_titled.c \
	%D%/settings/settings_value.c \
	%D%/settings/settings_value.h \
	%D%/setup/init.c \
	%D%/setup/key_file.c \
	%D%/setup/key_file.h \
	%D%/setup/trust.c \
	%D%/setup/trust.h \
	%D%/template/entry.c \
	%D%/template/entry.h \
	%D%/template/export_template.c \
	%D%/template/export_template.h \
	%D%/template/intrinsic.c \
	%D%/template/intrinsic.h \
	%D%/template/parameter.c \
	%D%/template/parameter.h \
	%D%/template/spelling.c \
	%D%/template/spelling.h \
	%D%/template/stack.c \
	%D%/template/stack.h \
	%D%/template/stack_export.c \
	%D%/template/stack_export.h \
	%D%/template/stack_state.h \
	%D%/template/stack_wish.c \
	%D%/template/stack_wish.h \
	%D%/template/template.c \
	%D%/template/template.h \
	%D%/template/text_function.c \
	%D%/template/text_function.h

bin_PROGRAMS += weir
weir_SOURCES = %D%/main.c
weir_LDADD = $(LINK_PROGRAM)
weir_DEPENDENCIES = $(PROGRAM_LIBS)

# The engine reads stacks and stops threads in ways that no sanitizer bears, so
# weir-js is built without, and links nothing of the rest.
JS_FILES = %D%/js/host.js %D%/js/pattern.js %D%/js/time.js %D%/js/util.js \
	%D%/js/numbers.js %D%/js/sources.js \
	%D%/js/rules.js %D%/js/module.js %D%/js/runtime.js
EXTRA_DIST += $(JS_FILES) %D%/js/embed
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

%D%/js/script.inc: %D%/js/embed $(JS_FILES)
	$(AM_V_GEN)$(MKDIR_P) $(@D) && \
	  (cd $(srcdir) && $(SHELL) %D%/js/embed $(ACORN) $(JS_FILES)) \
	    >$@.tmp && mv $@.tmp $@

man_MANS = doc/weir.1 doc/weir.conf.5
if JAVASCRIPT
man_MANS += doc/weir-js.1
endif
