# The simulators, and the targets that run them.

tests_sim_membership_scenarios_SOURCES = %D%/membership_scenarios.c \
	%D%/membership_world.c %D%/membership_world.h \
	%D%/sim_address.h
tests_sim_membership_sim_SOURCES = %D%/membership_sim.c \
	%D%/membership_world.c %D%/membership_world.h \
	%D%/sim_address.h

# Hubs, committers and shards on real logs in memory, and clients.
SIM_CLUSTER = %D%/weir_sim
EXTRA_DIST += %D%/faults %D%/planted %D%/swarm %D%/tuned
tests_sim_weir_sim_SOURCES = %D%/weir_sim.c \
	%D%/cluster_access.c %D%/cluster_access.h \
	%D%/cluster_bridge.c %D%/cluster_bridge.h \
	%D%/cluster_catalog.c %D%/cluster_catalog.h \
	%D%/cluster_clock.c \
	%D%/cluster_copies.c %D%/cluster_copies.h \
	%D%/cluster_distance.c %D%/cluster_distance.h \
	%D%/cluster_check.c %D%/cluster_check.h \
	%D%/cluster_client.c %D%/cluster_client.h \
	%D%/cluster_disk.c %D%/cluster_disk.h \
	%D%/cluster_erase.c %D%/cluster_erase.h \
	%D%/cluster_excuse.c %D%/cluster_excuse.h \
	%D%/cluster_expiry.c \
	%D%/cluster_filter.c %D%/cluster_filter.h \
	%D%/cluster_fold.c %D%/cluster_fold.h \
	%D%/cluster_gone.c %D%/cluster_gone.h \
	%D%/cluster_survey.c %D%/cluster_survey.h \
	%D%/cluster_engine.c %D%/cluster_engine.h \
	%D%/cluster_source.c %D%/cluster_source.h \
	%D%/cluster_source_client.c \
	%D%/cluster_faults.c %D%/cluster_faults.h \
	%D%/cluster_http.c \
	%D%/cluster_issuers.c \
	%D%/cluster_latest.c %D%/cluster_latest.h \
	%D%/cluster_left.c \
	%D%/cluster_map.c %D%/cluster_map.h \
	%D%/cluster_message.c %D%/cluster_message.h \
	%D%/cluster_net.c %D%/cluster_net.h \
	%D%/cluster_node.c \
	%D%/cluster_store.c %D%/cluster_store.h \
	%D%/cluster_volume.c %D%/cluster_volume.h \
	%D%/cluster_order.c %D%/cluster_order.h \
	%D%/cluster_pace.c %D%/cluster_pace.h \
	%D%/cluster_reader.c %D%/cluster_reader.h \
	%D%/cluster_resume.c \
	%D%/cluster_resume.h \
	%D%/cluster_rules.c \
	%D%/cluster_run.c %D%/cluster_run.h \
	%D%/cluster_settle.c \
	%D%/cluster_shard.c \
	%D%/cluster_view.c %D%/cluster_view.h \
	%D%/cluster_world.c %D%/cluster_world.h \
	%D%/cluster_ws.c \
	%D%/scenario.c %D%/scenario.h \
	%D%/scenario_access.c \
	%D%/scenario_crash.c \
	%D%/scenario_eager.c \
	%D%/scenario_failover.c \
	%D%/scenario_filter.c \
	%D%/scenario_log.c \
	%D%/scenario_order.c \
	%D%/scenario_removal.c \
	%D%/scenario_resume.c \
	%D%/scenario_retry.c \
	%D%/scenario_sink.c \
	%D%/sim_address.h
$(SIM_CLUSTER): FLOOR = $(LINK_PROGRAM)
$(SIM_CLUSTER): $(PROGRAM_LIBS)

# A benchmark that doc/internals/performance.md lists; it is run by hand.
SIM_TABLES = %D%/membership_table
tests_sim_membership_table_SOURCES = %D%/membership_table.c \
	%D%/membership_world.c %D%/membership_world.h \
	%D%/sim_address.h
$(SIM_TABLES): FLOOR = $(LINK_CLUSTER)
$(SIM_TABLES): $(CLUSTER_LIBS)

tests_fault_test_log_storm_SOURCES = tests/fault/test_log_storm.c \
	tests/fault/storm_check.c tests/fault/storm_files.c \
	tests/fault/storm.c tests/fault/storm.h \
	tests/fault/storm_upkeep.c %D%/cluster_disk.c %D%/cluster_volume.c

# Simulated clusters from seeds that are new, until one fails or for SECONDS.
SECONDS = 60
JOBS =
FIRST =
WITH =
.PHONY: swarm
swarm: $(SIM_CLUSTER)
	@$(srcdir)/tests/sim/swarm ./$(SIM_CLUSTER) --seconds '$(SECONDS)' \
	  $(if $(JOBS),--jobs '$(JOBS)') $(if $(FIRST),--first '$(FIRST)') \
	  $(if $(WITH),--with '$(WITH)')

# Faults that the tests have to find. The script explains FAULTS and SINCE.
FAULTS =
.PHONY: planted
planted: $(SIM_CLUSTER) libtap.a
	@$(AM_TESTS_ENVIRONMENT) FAULTS='$(FAULTS)' SINCE='$(SINCE)' \
	COMPILE='$(COMPILE)' \
	LINK='$(CCLD) $(AM_CFLAGS) $(CFLAGS) $(AM_LDFLAGS) $(LDFLAGS)' \
	OBJECTS='$(foreach t,$(UNIT_TESTS),$(t) $($(subst /,_,$(t))_OBJECTS);)' \
	LIBRARIES='libtap.a $(LINK_PROGRAM) $(LIBS) $(TEST_LDFLAGS)' \
	$(srcdir)/tests/sim/planted
