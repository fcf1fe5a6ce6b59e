# What `make bench` builds.
BUDGET_TARGETS = %D%/bench_commit %D%/bench_page %D%/bench_shard
BENCH_TARGETS = $(BUDGET_TARGETS) %D%/load
%C%_load_SOURCES = \
	%D%/load.c \
	%D%/load.h \
	%D%/load_appsync.c \
	%D%/load_centrifugo.c \
	%D%/load_crowd.c \
	%D%/load_crowd.h \
	%D%/load_nats.c \
	%D%/load_nchan.c \
	%D%/load_redis.c \
	%D%/load_socket.c \
	%D%/load_traffic.c \
	%D%/load_user.c
EXTRA_DIST += %D%/answers %D%/answers.mjs %D%/budget %D%/budget.json \
	%D%/compare %D%/comparison %D%/crowd %D%/crowd.json %D%/crowd_world.py \
	%D%/delete_ratios %D%/distance %D%/erasure_ratios %D%/fairness \
	%D%/fairness_floods.py %D%/large_log %D%/latest %D%/million \
	%D%/million.json %D%/narrowed %D%/narrowed.json %D%/public_node.py \
	%D%/recorded.py %D%/shards %D%/shards_locks.c %D%/syncs %D%/unconfirmed
$(BENCH_TARGETS): FLOOR = $(LINK_PROGRAM)
$(BENCH_TARGETS): $(PROGRAM_LIBS)

# librdkafka's mock cluster.
if KAFKA
BENCH_TARGETS += tests/lib/kafka_mock
tests_lib_kafka_mock_SOURCES = tests/lib/kafka_mock.c
tests_lib_kafka_mock_LDADD = $(KAFKA_LIBS)
if TSAN
tests_lib_kafka_mock_SOURCES += tests/lib/c11_threads.c
weir_kafka_SOURCES += tests/lib/c11_threads.c
endif
endif

.PHONY: bench
bench: weir $(BENCH_TARGETS)

# weir beside other servers; see tests/bench/compare --help for COMPARE_OPTIONS.
COMPARE_OPTIONS =
.PHONY: compare
compare: all
	@$(MAKE) $(AM_MAKEFLAGS) -s %D%/load
	@$(AM_TESTS_ENVIRONMENT) $(srcdir)/%D%/compare $(COMPARE_OPTIONS)

# Many users on a cluster; see tests/bench/crowd --help for CROWD_OPTIONS.
CROWD_OPTIONS = join restart kill
.PHONY: crowd
crowd: all
	@$(MAKE) $(AM_MAKEFLAGS) -s %D%/load
	@$(RECORDED_ENVIRONMENT) $(srcdir)/%D%/crowd $(CROWD_OPTIONS)

# What keep = latest costs; LATEST_OPTIONS names parts of tests/bench/latest.
LATEST_OPTIONS =
.PHONY: bench-latest
bench-latest: all
	@$(AM_TESTS_ENVIRONMENT) $(srcdir)/%D%/latest $(LATEST_OPTIONS)

# For the benchmarks that compare their figures with recorded ones.
RECORDED_ENVIRONMENT = $(AM_TESTS_ENVIRONMENT) \
	BUDGET_FLAGS='$(BUILD_CFLAGS) $(LTO_CFLAGS) $(CFLAGS)'

# What filters and paced values save; see tests/bench/narrowed --help for
# NARROWED_OPTIONS.
NARROWED_OPTIONS =
.PHONY: bench-narrowed
bench-narrowed: all
	@$(RECORDED_ENVIRONMENT) $(srcdir)/%D%/narrowed $(NARROWED_OPTIONS)

# Instruction counts against budget.json; BUDGET_OPTIONS=--write renews it.
BUDGET_OPTIONS =
.PHONY: budget
budget:
	@$(MAKE) $(AM_MAKEFLAGS) -s $(BUDGET_TARGETS)
	@$(RECORDED_ENVIRONMENT) $(srcdir)/%D%/budget $(BUDGET_OPTIONS)

# Only `make million` builds these.
BENCH_MILLION = %D%/million_cluster
BENCH_MILLION_REAL = %D%/million_real
EXTRA_PROGRAMS = $(BENCH_MILLION) $(BENCH_MILLION_REAL)
CLEANFILES += $(EXTRA_PROGRAMS)
$(BENCH_MILLION): FLOOR = -Wl,--wrap=cluster_loop_open $(LINK_PROGRAM)
$(BENCH_MILLION): libtap.a $(PROGRAM_LIBS)
%C%_million_cluster_SOURCES = \
	%D%/million.h \
	%D%/million_backend.c \
	%D%/million_cluster.c \
	%D%/million_heap.c \
	%D%/million_nodes.c \
	%D%/million_remote.c \
	%D%/million_requests.c \
	%D%/million_sockets.c \
	%D%/million_threads.c \
	%D%/million_users.c
$(BENCH_MILLION_REAL): FLOOR = $(LINK_PROGRAM)
$(BENCH_MILLION_REAL): libtap.a $(PROGRAM_LIBS)
%C%_million_real_SOURCES = \
	%D%/million.h \
	%D%/million_cluster.c \
	%D%/million_real.c \
	%D%/million_requests.c \
	%D%/million_users.c

# One node of a million users; see tests/bench/million --help.
MILLION_OPTIONS =
.PHONY: million
million: all
	@$(MAKE) $(AM_MAKEFLAGS) -s $(BENCH_MILLION) $(BENCH_MILLION_REAL)
	@$(RECORDED_ENVIRONMENT) $(srcdir)/%D%/million $(MILLION_OPTIONS)
