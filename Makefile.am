# One make for the whole tree; each floor says in its local.mk what it holds.

AM_CPPFLAGS = -D_GNU_SOURCE -I$(top_srcdir) -I$(top_builddir) \
	$(UV_CFLAGS) $(LMDB_CFLAGS) $(PROTOBUF_C_CFLAGS) $(SODIUM_CFLAGS) \
	$(SSL_CFLAGS) $(CRYPTO_CFLAGS) $(ZLIB_CFLAGS) $(LLHTTP_CFLAGS) \
	$(CURL_CFLAGS) $(PCRE2_CFLAGS) $(SECCOMP_CFLAGS) $(YAML_CFLAGS) \
	$(JSC_CFLAGS) $(KAFKA_CFLAGS) $(NATS_CFLAGS) $(POSTGRES_CFLAGS)
AM_CFLAGS = $(STD_CFLAGS) $(BUILD_CFLAGS) $(TARGET_LTO) $(WARN_CFLAGS)
AM_LDFLAGS = $(BUILD_LDFLAGS)

# --enable-lto leaves out the tests, whose links would take hours. The programs
# of `make budget` link weir's code with it. Their own objects stay out, so that
# the calls which the budget counts are never inlined.
WITHOUT_LTO = $(filter-out $(BUDGET_TARGETS),$(filter tests/% planted,$@))
TARGET_LTO = $(if $(WITHOUT_LTO),$(NO_LTO_CFLAGS),$(LTO_CFLAGS))

# Code that is not ours is compiled without our warnings.
FOREIGN_CFLAGS = $(STD_CFLAGS) $(BUILD_CFLAGS)

bin_PROGRAMS =
noinst_LIBRARIES =
check_LIBRARIES =
check_PROGRAMS =
BUILT_SOURCES =
CLEANFILES =
EXTRA_DIST = README.md LAYERS LICENSE CONTRIBUTING.md SECURITY.md ChangeLog \
	autogen.sh demo .clang-format .editorconfig .gitignore package.json \
	.python-version contrib doc \
	base/README proto/README storage/README cluster/README src/node/README \
	src/cli/README src/config/README src/io/README src/js/README src/README

include base/local.mk
include proto/local.mk
include storage/local.mk
include cluster/local.mk
include src/node/local.mk
include src/io/local.mk
include src/local.mk
include src/engine/local.mk
include tests/local.mk

# What each floor links: its library and all below it.
BASE_LIBS = libbase.a
LINK_BASE = $(BASE_LIBS) $(SODIUM_LIBS)
STORAGE_LIBS = libstorage.a $(BASE_LIBS)
LINK_STORAGE = libstorage.a $(LMDB_LIBS) $(THREAD_LIBS) $(LINK_BASE)
PROTO_LIBS = libproto.a libprotogen.a $(LLHTTP_COMPILED_LIBS) $(BASE_LIBS)
LINK_PROTO = libproto.a libprotogen.a $(WSLAY_LIBS) $(PROTOBUF_C_LIBS) \
	$(LLHTTP_LIBS) $(ZLIB_LIBS) $(CRYPTO_LIBS) $(PCRE2_LIBS) $(LINK_BASE)
CLUSTER_LIBS = libcluster.a $(PROTO_LIBS)
LINK_CLUSTER = libcluster.a $(LINK_PROTO)
NODE_LIBS = libnode.a $(CLUSTER_LIBS)
LINK_NODE = libnode.a $(LINK_CLUSTER)
IO_LIBS = libio.a libstorage.a $(NODE_LIBS)
LINK_IO = libio.a $(UV_LIBS) $(SSL_LIBS) libstorage.a $(LMDB_LIBS) \
	$(CURL_LIBS) $(SECCOMP_LIBS) $(THREAD_LIBS) $(LINK_NODE)
PROGRAM_LIBS = libprogram.a $(IO_LIBS)
LINK_PROGRAM = libprogram.a $(YAML_LIBS) $(LINK_IO)

# llhttp where the system has no library of it: the three files of its C
# source, compiled as they stand.
if LLHTTP_COMPILED
noinst_LIBRARIES += libllhttp.a
LLHTTP_COMPILED_LIBS = libllhttp.a
libllhttp_a_SOURCES =
libllhttp_a_LIBADD = llhttp-llhttp.$(OBJEXT) llhttp-api.$(OBJEXT) \
	llhttp-http.$(OBJEXT)
libllhttp_a_DEPENDENCIES = $(libllhttp_a_LIBADD)
CLEANFILES += $(libllhttp_a_LIBADD)

llhttp-%.$(OBJEXT): $(LLHTTP_DIR)/%.c
	$(AM_V_CC)$(CC) -DLLHTTP_STRICT_MODE=1 $(LLHTTP_CFLAGS) $(CPPFLAGS) \
	  $(FOREIGN_CFLAGS) $(CFLAGS) -c -o $@ $<
endif

.PHONY: lint analyze format pages
lint: all
	$(MAKE) $(AM_MAKEFLAGS) check-TESTS TESTS='$(LINT_TESTS)' \
	  check_PROGRAMS=

# Static analysis of new files. It needs the git history. With SINCE=COMMIT, the
# slowest checks cover only the files that differ from that commit.
SINCE =
ANALYZE_OPTIONS =
analyze: config.h $(BUILT_SOURCES)
	@$(AM_TESTS_ENVIRONMENT) $(srcdir)/tests/analysis/analyze \
	  $(if $(SINCE),--since $(SINCE)) $(ANALYZE_OPTIONS)

# Formats in place all C that is ours.
format:
	@$(srcdir)/tests/lint/format.test --write

# Writes the pages that are made from tables in the code.
pages: weir
	@$(AM_TESTS_ENVIRONMENT) $(srcdir)/tests/lint/manual.test --write && \
	  $(srcdir)/tests/lint/pages.test --write

# What a system finds beside the program.
bashcompletiondir = $(datadir)/bash-completion/completions
bashcompletion_DATA = contrib/completion/weir
exampledir = $(docdir)/examples
example_DATA = contrib/weir.conf.sample contrib/grafana/weir-dashboard.json \
	contrib/prometheus/prometheus.yml contrib/prometheus/weir.rules.yml \
	contrib/proxies/Caddyfile contrib/proxies/haproxy.cfg \
	contrib/proxies/nginx.conf contrib/proxies/traefik.yml

install-data-local:
	$(srcdir)/contrib/manual install '$(DESTDIR)$(docdir)'

uninstall-local:
	$(srcdir)/contrib/manual uninstall '$(DESTDIR)$(docdir)'

# A Debian package, in deb/ of the build directory, made of the archive that
# `make dist` makes. DEB_OPTIONS are dpkg-buildpackage's.
DEB_OPTIONS = --unsigned-source --unsigned-changes --build=binary
.PHONY: deb
deb: dist
	rm -rf deb && $(MKDIR_P) deb
	tar -C deb -xf $(distdir).tar.xz
	cp -R deb/$(distdir)/contrib/debian deb/$(distdir)/debian
	printf 'weir (%s-1) unstable; urgency=medium\n\n  * %s\n\n -- %s  %s\n' \
	  '$(VERSION)' 'What is new stands in changelog.gz.' \
	  "$$(sed -n 's/^Maintainer: //p' $(srcdir)/contrib/debian/control)" \
	  "$$(date -R -r $(srcdir)/ChangeLog)" >deb/$(distdir)/debian/changelog
	cd deb/$(distdir) && dpkg-buildpackage $(DEB_OPTIONS)
	rm -rf deb/$(distdir)

# The program with all its libraries, for any Linux of this architecture.
BUNDLE = $(distdir)-linux-$$(uname -m)
.PHONY: bundle
bundle: $(bin_PROGRAMS)
	@test -n '$(LTO_CFLAGS)' || \
	  echo 'bundle: for a release, configure with --enable-lto' >&2
	rm -rf bundle && $(MKDIR_P) bundle
	CC='$(CC)' $(srcdir)/contrib/bundle/make weir bundle/$(BUNDLE)
	tar -C bundle --sort=name --owner=0 --group=0 --numeric-owner \
	  --mtime="$$(date -R -r $(srcdir)/ChangeLog)" \
	  -cJf bundle/$(BUNDLE).tar.xz $(BUNDLE)
	rm -rf bundle/$(BUNDLE)

# The container image with all optional programs, in image/. It needs root and
# a git checkout. IMAGE_OPTIONS are those of contrib/docker/build.
IMAGE_OPTIONS =
.PHONY: image
image:
	rm -rf image && $(MKDIR_P) image
	$(srcdir)/contrib/docker/build $(IMAGE_OPTIONS) $(VERSION) \
	  image/$(distdir)-image-$$(uname -m).tar JS=yes ENGINES=yes

# The two clients and the chart, in packages/. setuptools gets a copy, because
# it writes beside its source. PyPI requires the underscore, which Debian 12's
# setuptools does not put into the name of a source archive.
.PHONY: packages
packages:
	rm -rf packages && $(MKDIR_P) packages/python
	npm pack --silent --pack-destination packages $(abs_srcdir)/contrib/js
	cd $(srcdir)/contrib/python && \
	  cp LICENSE README.md *.py *.toml $(abs_builddir)/packages/python
	cd packages/python && /usr/bin/python3 -m build --no-isolation >log && \
	  mv dist/*.whl .. && \
	  tar -xf dist/*.tar.gz --one-top-level=weir_client-$(VERSION) \
	    --strip-components=1 && \
	  tar --owner=0 --group=0 -czf ../weir_client-$(VERSION).tar.gz \
	    weir_client-$(VERSION)
	rm -rf packages/python
	PATH=$(abs_srcdir)/b/tools:$$PATH \
	  helm package --destination packages $(srcdir)/contrib/helm

# All files of a release and their sums, in release/. One after the other: `dist`
# is a make of its own, which would make the same files at the same time.
.PHONY: release
release:
	@grep -q '^$(VERSION) 20' $(srcdir)/ChangeLog || \
	  { echo 'ChangeLog does not begin with $(VERSION) and its date'; false; }
	$(MAKE) $(AM_MAKEFLAGS) packages
	$(MAKE) $(AM_MAKEFLAGS) bundle
	$(MAKE) $(AM_MAKEFLAGS) deb
	$(MAKE) $(AM_MAKEFLAGS) image
	rm -rf release && $(MKDIR_P) release
	cp $(distdir).tar.xz deb/weir_*.deb bundle/*.tar.xz image/*.tar \
	  packages/* release
	for program in js kafka nats postgres; do \
	  cp deb/weir-$${program}_*.deb release || exit; \
	done
	cd release && sha256sum * >SHA256SUMS && cat SHA256SUMS

# The script `check` has the name of a target, so EXTRA_DIST cannot hold it.
dist-hook:
	cp -p $(srcdir)/check $(distdir)/check
	find $(distdir) -name node_modules -prune -exec rm -rf {} +
	find $(distdir) -name __pycache__ -prune -exec rm -rf {} +
	rm -rf $(distdir)/contrib/python/build $(distdir)/contrib/python/*.egg-info
