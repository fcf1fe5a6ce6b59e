# What `make bench` builds for %D%/ratios to measure weir against.
BENCH_TARGETS = \
	%D%/bench_auth \
	%D%/floor \
	%D%/lmdb_floor
EXTRA_DIST += %D%/figures %D%/ratios %D%/slow_subscribers \
	%D%/order_ratios %D%/engine_ratios \
	%D%/cluster_ratios %D%/hostile %D%/bridge_ratios
$(BENCH_TARGETS): FLOOR = $(LINK_PROGRAM)
$(BENCH_TARGETS): $(PROGRAM_LIBS)

if NATS
BENCH_TARGETS += %D%/engine_floor_nats
%C%_engine_floor_nats_LDADD = $(LINK_BASE) $(NATS_LIBS)
endif

if POSTGRES
BENCH_TARGETS += %D%/engine_floor_postgres
%C%_engine_floor_postgres_LDADD = $(LINK_BASE) $(POSTGRES_LIBS)
endif

# librdkafka's mock cluster, and the library alone as a benchmark's floor.
if KAFKA
BENCH_TARGETS += %D%/engine_floor_kafka tests/lib/kafka_mock
%C%_engine_floor_kafka_LDADD = $(KAFKA_LIBS)
tests_lib_kafka_mock_LDADD = $(KAFKA_LIBS)
endif

.PHONY: bench
bench: weir $(BENCH_TARGETS)

# Built when asked for: make tests/bench/bench_log. bench_json needs the Debian
# package libjson-c-dev.
BENCH_LOG = %D%/bench_log
BENCH_JSON = %D%/bench_json
BENCH_LINK = %D%/bench_link
BENCH_PAGE = %D%/bench_page
BENCH_SHARD = %D%/bench_shard
BENCH_WINDOW = %D%/bench_window
EXTRA_PROGRAMS = $(BENCH_LOG) $(BENCH_JSON) $(BENCH_LINK) $(BENCH_PAGE) \
	$(BENCH_SHARD) $(BENCH_WINDOW)
CLEANFILES += $(EXTRA_PROGRAMS)
$(BENCH_LOG) $(BENCH_WINDOW): FLOOR = $(LINK_STORAGE)
$(BENCH_LOG): libtap.a $(STORAGE_LIBS)
$(BENCH_JSON): FLOOR = $(LINK_PROTO) -ljson-c
$(BENCH_JSON): libtap.a $(PROTO_LIBS)
$(BENCH_LINK): FLOOR = $(LINK_CLUSTER)
$(BENCH_LINK): libtap.a $(CLUSTER_LIBS)
$(BENCH_SHARD): FLOOR = $(LINK_NODE)
$(BENCH_SHARD): libtap.a $(NODE_LIBS)
$(BENCH_PAGE): FLOOR = $(LINK_IO)
$(BENCH_PAGE): libtap.a $(IO_LIBS)
