# Each program is built where its client library is installed.
noinst_LIBRARIES += libengine.a
libengine_a_SOURCES = \
	%D%/common/engine_program.c \
	%D%/common/engine_program.h
ENGINE_LIBS = libengine.a libproto.a libbase.a $(SODIUM_LIBS)
EXTRA_DIST += %D%/README

# weir-kafka

# weir-nats

# weir-postgres
