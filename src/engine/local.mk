# Each program is built where its client library is installed.
noinst_LIBRARIES += libengine.a
libengine_a_SOURCES = \
	%D%/common/engine_program.c \
	%D%/common/engine_program.h
ENGINE_LIBS = libengine.a libproto.a libbase.a $(SODIUM_LIBS)
EXTRA_DIST += %D%/README

# weir-kafka
if KAFKA
bin_PROGRAMS += weir-kafka
weir_kafka_SOURCES = \
	%D%/kafka/kafka_client.c \
	%D%/kafka/kafka_client.h \
	%D%/kafka/kafka_fetch.c \
	%D%/kafka/kafka_fetch.h \
	%D%/kafka/kafka_gate.c \
	%D%/kafka/kafka_gate.h \
	%D%/kafka/kafka_loop.c \
	%D%/kafka/kafka_loop.h \
	%D%/kafka/kafka_offsets.c \
	%D%/kafka/kafka_offsets.h \
	%D%/kafka/kafka_reader.c \
	%D%/kafka/kafka_reader.h \
	%D%/kafka/kafka_topic.c \
	%D%/kafka/kafka_topic.h \
	%D%/kafka/kafka_write.c \
	%D%/kafka/kafka_write.h \
	%D%/kafka/kafka_writer.c \
	%D%/kafka/kafka_writer.h \
	%D%/kafka/main.c
weir_kafka_LDADD = $(ENGINE_LIBS) $(KAFKA_LIBS)
weir_kafka_DEPENDENCIES = libengine.a libproto.a libbase.a
endif

# weir-nats
if NATS
bin_PROGRAMS += weir-nats
weir_nats_SOURCES = \
	%D%/nats/main.c \
	%D%/nats/nats_call.c \
	%D%/nats/nats_call.h \
	%D%/nats/nats_consumer.c \
	%D%/nats/nats_consumer.h \
	%D%/nats/nats_link.c \
	%D%/nats/nats_link.h \
	%D%/nats/nats_message.c \
	%D%/nats/nats_message.h \
	%D%/nats/nats_nkey.c \
	%D%/nats/nats_nkey.h \
	%D%/nats/nats_options.c \
	%D%/nats/nats_options.h \
	%D%/nats/nats_publish.c \
	%D%/nats/nats_publish.h \
	%D%/nats/nats_pull.c \
	%D%/nats/nats_pull.h \
	%D%/nats/nats_read.c \
	%D%/nats/nats_read.h \
	%D%/nats/nats_reader.c \
	%D%/nats/nats_reader.h \
	%D%/nats/nats_stream.c \
	%D%/nats/nats_stream.h \
	%D%/nats/nats_topic.c \
	%D%/nats/nats_topic.h \
	%D%/nats/nats_writer.c \
	%D%/nats/nats_writer.h
weir_nats_LDADD = $(ENGINE_LIBS) $(NATS_LIBS)
weir_nats_DEPENDENCIES = libengine.a libproto.a libbase.a
endif

# weir-postgres
EXTRA_DIST += %D%/postgres/outbox.sql
BUILT_SOURCES += %D%/postgres/outbox.inc
CLEANFILES += %D%/postgres/outbox.inc
if POSTGRES
bin_PROGRAMS += weir-postgres
weir_postgres_SOURCES = \
	%D%/postgres/main.c \
	%D%/postgres/postgres_columns.c \
	%D%/postgres/postgres_columns.h \
	%D%/postgres/postgres_fetch.c \
	%D%/postgres/postgres_fetch.h \
	%D%/postgres/postgres_job.c \
	%D%/postgres/postgres_job.h \
	%D%/postgres/postgres_link.c \
	%D%/postgres/postgres_link.h \
	%D%/postgres/postgres_log.c \
	%D%/postgres/postgres_log.h \
	%D%/postgres/postgres_login.c \
	%D%/postgres/postgres_login.h \
	%D%/postgres/postgres_options.c \
	%D%/postgres/postgres_options.h \
	%D%/postgres/postgres_outbox.c \
	%D%/postgres/postgres_outbox.h \
	%D%/postgres/postgres_poll.c \
	%D%/postgres/postgres_poll.h \
	%D%/postgres/postgres_queue.c \
	%D%/postgres/postgres_queue.h \
	%D%/postgres/postgres_reader.c \
	%D%/postgres/postgres_reader.h \
	%D%/postgres/postgres_topic.c \
	%D%/postgres/postgres_topic.h \
	%D%/postgres/postgres_values.c \
	%D%/postgres/postgres_values.h \
	%D%/postgres/postgres_writer.c \
	%D%/postgres/postgres_writer.h
weir_postgres_LDADD = $(ENGINE_LIBS) $(POSTGRES_LIBS)
weir_postgres_DEPENDENCIES = libengine.a libproto.a libbase.a
$(weir_postgres_OBJECTS): %D%/postgres/outbox.inc
endif

%D%/postgres/outbox.inc: %D%/postgres/outbox.sql
	$(AM_V_GEN)$(MKDIR_P) $(@D) && \
	  sed 1d $(srcdir)/%D%/postgres/outbox.sql | od -An -v -tu1 | \
	    sed 's/  *\([0-9][0-9]*\)/\1,/g' >$@.tmp && mv $@.tmp $@
