dnl What weir needs from the machine it is built on, each with a sentence that
dnl names the Debian package when it is missing.
AC_PREREQ([2.69])
AC_INIT([weir], [0.21.0])
AC_CONFIG_SRCDIR([base/rc.h])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_HEADERS([config.h])
AC_REQUIRE_AUX_FILE([tap-driver.sh])
AM_INIT_AUTOMAKE([1.16 subdir-objects foreign dist-xz no-dist-gzip
                  -Wall -Werror -Wno-portability])
AM_SILENT_RULES([yes])

AC_ARG_ENABLE([werror],
    [AS_HELP_STRING([--enable-werror], [make warnings errors])])
AC_ARG_ENABLE([lto],
    [AS_HELP_STRING([--enable-lto],
        [optimize across files at link time, as releases do])])
AC_ARG_ENABLE([sanitizers],
    [AS_HELP_STRING([--enable-sanitizers@<:@=LIST@:>@],
        [build with these sanitizers @<:@address,undefined@:>@])])
AC_ARG_ENABLE([fuzzer],
    [AS_HELP_STRING([--enable-fuzzer],
        [build tests/fuzz with libFuzzer; needs CC=clang-22])])
AC_ARG_ENABLE([coverage],
    [AS_HELP_STRING([--enable-coverage], [count what the tests reach])])
AC_ARG_WITH([llhttp],
    [AS_HELP_STRING([--with-llhttp=DIR],
        [compile llhttp from llhttp.c, api.c and http.c in DIR])])

AS_IF([test "x$enable_fuzzer" = xyes && test -z "$enable_sanitizers"],
    [enable_sanitizers=yes])
AS_CASE([$enable_sanitizers],
    [yes], [sanitizers=address,undefined],
    [no|''], [sanitizers=],
    [sanitizers=$enable_sanitizers])

dnl Optimised unless the caller says otherwise; less so where a debugger or a
dnl report of a sanitizer has to be read.
AS_IF([test -n "$sanitizers" || test "x$enable_coverage" = xyes],
    [: ${CFLAGS="-O1 -g -fno-omit-frame-pointer"}],
    [: ${CFLAGS="-O2 -g"}])

dnl Debian 12's gcc is too old, so the compiler may have another name. Autoconf
dnl itself chooses a cross compiler.
AS_IF([test -z "$CC$host_alias"], [CC=$("$srcdir/contrib/compiler")])
AC_PROG_CC
AC_MSG_CHECKING([whether $CC supports C23])
AS_IF(["$srcdir/contrib/compiler" "$CC" >/dev/null],
    [AC_MSG_RESULT([yes])],
    [AC_MSG_RESULT([no])
     AC_MSG_ERROR([$CC does not support C23. weir needs GCC 14 or later, or
Clang 19 or later. On Debian, run contrib/setup, and then configure without CC])])
STD_CFLAGS=-std=c23
AM_PROG_AR
AC_PROG_RANLIB
AC_PROG_MKDIR_P
AC_PROG_SED
AC_PROG_AWK
AC_CHECK_TOOL([NM], [nm], [nm])
AC_SUBST([ARFLAGS], [cr])

m4_ifndef([PKG_CHECK_MODULES],
    [m4_fatal([pkg.m4 is missing: install the Debian package pkg-config])])
PKG_PROG_PKG_CONFIG([0.29])
AS_IF([test -z "$PKG_CONFIG"],
    [AC_MSG_ERROR([pkg-config is missing. On Debian: apt-get install pkg-config])])

dnl WEIR_FLAG(VARIABLE, FLAG): add FLAG to VARIABLE where the compiler takes it,
dnl compiling and linking.
AC_DEFUN([WEIR_FLAG], [
    AC_MSG_CHECKING([whether $CC takes $2])
    weir_cflags=$CFLAGS
    CFLAGS="$CFLAGS -Werror $2"
    AC_LINK_IFELSE([AC_LANG_PROGRAM([], [])],
        [AC_MSG_RESULT([yes])
         $1="$$1 $2"
         m4_ifval([$3], [$3])],
        [AC_MSG_RESULT([no])
         m4_ifval([$4], [$4])])
    CFLAGS=$weir_cflags
])

dnl WEIR_MODULE(VARIABLE, PKG-CONFIG MODULE, WHAT IT IS, DEBIAN PACKAGE)
AC_DEFUN([WEIR_MODULE], [
    PKG_CHECK_MODULES([$1], [$2], [],
        [AC_MSG_ERROR([$3 is missing ($2). On Debian: apt-get install $4])])
])

dnl WEIR_LIBRARY(VARIABLE, HEADER, LIBRARY, FUNCTION, WHAT IT IS, PACKAGE): for
dnl libraries that come without a pkg-config file.
AC_DEFUN([WEIR_LIBRARY], [
    AC_CHECK_HEADER([$2], [weir_found=yes], [weir_found=no])
    AS_IF([test $weir_found = yes],
        [AC_CHECK_LIB([$3], [$4], [$1_LIBS=-l$3], [weir_found=no])])
    AS_IF([test $weir_found = no],
        [AC_MSG_ERROR([$5 is missing ($2, -l$3). On Debian: apt-get install $6])])
    AC_SUBST([$1_LIBS])
])

AC_MSG_CHECKING([whether the C library is glibc])
AC_COMPILE_IFELSE([AC_LANG_PROGRAM([[#include <stdlib.h>
#if !defined __GLIBC__ || defined __UCLIBC__
#error another C library
#endif]])],
    [AC_MSG_RESULT([yes])],
    [AC_MSG_RESULT([no])
     AC_MSG_ERROR([the C library is not glibc, which weir needs. On a system
with musl, such as Alpine, run the bundle or the container image (doc/start/install.md)])])
AC_SEARCH_LIBS([ns_initparse], [resolv], [],
    [AC_MSG_ERROR([the C library's resolver is missing (-lresolv)])])
WEIR_MODULE([UV], [libuv >= 1.44], [libuv, the event loop,], [libuv1-dev])
WEIR_LIBRARY([WSLAY], [wslay/wslay.h], [wslay], [wslay_event_context_server_init],
    [wslay, the WebSocket framing,], [libwslay-dev])
WEIR_MODULE([LMDB], [lmdb >= 0.9.24], [LMDB, the store of the log,], [liblmdb-dev])
dnl 0.9.90 is the preview of 1.0. log_open() checks the library at run time.
PKG_CHECK_EXISTS([lmdb >= 0.9.90],
    [AC_MSG_ERROR([LMDB $($PKG_CONFIG --modversion lmdb) is not supported: weir
cannot wipe erased events from its pages. Install LMDB 0.9 (before 0.9.90), or
run the bundle or the container image (doc/start/install.md)])])
WEIR_MODULE([PROTOBUF_C], [libprotobuf-c >= 1.3], [protobuf-c],
    [libprotobuf-c-dev])
AC_PATH_PROG([PROTOC_C], [protoc-c])
AS_IF([test -z "$PROTOC_C"],
    [AC_MSG_ERROR([protoc-c, the compiler of proto/*.proto, is missing.
                   On Debian: apt-get install protobuf-c-compiler])])
WEIR_MODULE([SODIUM], [libsodium >= 1.0.18], [libsodium], [libsodium-dev])
WEIR_MODULE([CRYPTO], [libcrypto >= 3.0], [OpenSSL], [libssl-dev])
WEIR_MODULE([SSL], [libssl >= 3.0], [OpenSSL], [libssl-dev])
WEIR_MODULE([CURL], [libcurl >= 7.87], [libcurl, which calls backends,],
    [libcurl4-openssl-dev])
WEIR_MODULE([PCRE2], [libpcre2-8 >= 10.30], [PCRE2], [libpcre2-dev])
PCRE2_CFLAGS="$PCRE2_CFLAGS -DPCRE2_CODE_UNIT_WIDTH=8"
WEIR_MODULE([SECCOMP], [libseccomp >= 2.5], [libseccomp], [libseccomp-dev])
WEIR_MODULE([YAML], [yaml-0.1 >= 0.2.2], [libyaml, which reads templates,],
    [libyaml-dev])
WEIR_MODULE([ZLIB], [zlib >= 1.2.11], [zlib], [zlib1g-dev])
WEIR_LIBRARY([THREAD], [pthread.h], [pthread], [pthread_create],
    [the thread library], [libc6-dev])

dnl llhttp: the system's library, else its C source as Debian 12's node-llhttp
dnl installs it.
LLHTTP_DIR=
AS_IF([test -z "$with_llhttp" || test "x$with_llhttp" = xyes],
    [PKG_CHECK_MODULES([LLHTTP], [libllhttp >= 6], [with_llhttp=system],
        [with_llhttp=/usr/share/llhttp])])
AS_IF([test "x$with_llhttp" != xsystem], [
    AC_MSG_CHECKING([for the source of llhttp in $with_llhttp])
    for weir_file in llhttp.c api.c http.c; do
        AS_IF([test ! -f "$with_llhttp/$weir_file"],
            [AC_MSG_RESULT([no])
             AC_MSG_ERROR([llhttp, the HTTP parser, is missing: neither the
library libllhttp nor $with_llhttp/$weir_file. On Debian: apt-get install
libllhttp-dev (Debian 12: node-llhttp), or give --with-llhttp=DIR])])
    done
    AC_MSG_RESULT([yes])
    AC_MSG_CHECKING([for llhttp.h])
    for weir_dir in "$with_llhttp" "$with_llhttp/include" \
            "$with_llhttp/../include/llhttp" "$with_llhttp/../include"; do
        AS_IF([test -f "$weir_dir/llhttp.h"],
            [LLHTTP_CFLAGS="-isystem $weir_dir"; break])
    done
    AS_IF([test -z "$LLHTTP_CFLAGS"],
        [AC_MSG_RESULT([no])
         AC_MSG_ERROR([llhttp.h is missing beside $with_llhttp.
On Debian 12: apt-get install node-llhttp])])
    AC_MSG_RESULT([$weir_dir])
    LLHTTP_DIR=$with_llhttp
    LLHTTP_LIBS=libllhttp.a
])
AC_SUBST([LLHTTP_DIR])
AM_CONDITIONAL([LLHTTP_COMPILED], [test -n "$LLHTTP_DIR"])

dnl weir-js, which runs the code of handlers: where its engine and its parser are.
AC_ARG_WITH([javascript],
    [AS_HELP_STRING([--without-javascript],
        [do not build weir-js, although it could be])])
AC_ARG_VAR([ACORN], [acorn.js, the parser of JavaScript that weir-js holds])
: ${ACORN=/usr/share/nodejs/acorn/dist/acorn.js}
javascript=no
AS_IF([test "x$with_javascript" != xno && test -f "$ACORN"],
    [PKG_CHECK_MODULES([JSC], [javascriptcoregtk-4.1], [javascript=yes], [:])])
AS_IF([test "x$with_javascript$javascript" = xyesno],
    [AC_MSG_ERROR([weir-js needs JavaScriptCore and acorn. On Debian: apt-get
install libjavascriptcoregtk-4.1-dev node-acorn])])
JSC_CFLAGS=$(echo " $JSC_CFLAGS" | $SED 's/ -I/ -isystem /g')
AM_CONDITIONAL([JAVASCRIPT], [test $javascript = yes])

dnl WEIR_ENGINE(name, NAME, module, package): the optional program weir-name.
m4_define([WEIR_ENGINE], [
    AC_ARG_WITH([$1], [AS_HELP_STRING([--without-$1],
        [do not build weir-$1, although it could be])])
    $1=no
    AS_IF([test "x$with_$1" != xno], [PKG_CHECK_MODULES([$2], [$3], [$1=yes], [:])])
    AS_IF([test "x$with_$1$$1" = xyesno],
        [AC_MSG_ERROR([weir-$1 needs $3. On Debian: apt-get install $4])])
    $2_CFLAGS=$(echo " $$2_CFLAGS" | $SED 's/ -I/ -isystem /g')
    AM_CONDITIONAL([$2], [test $$1 = yes])
])
WEIR_ENGINE([kafka], [KAFKA], [rdkafka >= 2.0.2], [librdkafka-dev])
WEIR_ENGINE([nats], [NATS], [libnats], [libnats-dev])
WEIR_ENGINE([postgres], [POSTGRES], [libpq], [libpq-dev])

AC_LANG_PUSH([C])
dnl Warnings are for weir's own code; BUILD_CFLAGS for all that is compiled.
m4_foreach_w([weir_flag],
    [-Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes
     -Wold-style-definition -Wpointer-arith -Wcast-qual -Wcast-align
     -Wwrite-strings -Wundef -Wvla -Wformat=2 -Wswitch-enum -Wconversion
     -Wno-sign-conversion -Wimplicit-fallthrough
     -Wredundant-decls -Wnested-externs -Wlogical-op -Wduplicated-cond
     -Wdate-time],
    [WEIR_FLAG([WARN_CFLAGS], weir_flag)])
AS_IF([test "x$enable_werror" = xyes], [WARN_CFLAGS="$WARN_CFLAGS -Werror"])

AS_IF([test -n "$sanitizers"], [
    WEIR_FLAG([BUILD_CFLAGS], [-fsanitize=$sanitizers], [],
        [AC_MSG_ERROR([$CC has no -fsanitize=$sanitizers.
For clang on Debian: apt-get install libclang-rt-22-dev])])
    WEIR_FLAG([BUILD_CFLAGS], [-fno-sanitize-recover=all])
    BUILD_LDFLAGS="-fsanitize=$sanitizers"
], [
    BUILD_CFLAGS="-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2"
    WEIR_FLAG([BUILD_CFLAGS], [-fstack-clash-protection])
])
WEIR_FLAG([BUILD_CFLAGS], [-fstack-protector-strong])
WEIR_FLAG([BUILD_CFLAGS], [-fPIE -pie],
    [BUILD_CFLAGS="${BUILD_CFLAGS% -pie}"
     BUILD_LDFLAGS="$BUILD_LDFLAGS -pie"])
WEIR_FLAG([BUILD_LDFLAGS], [-Wl,-z,relro])
WEIR_FLAG([BUILD_LDFLAGS], [-Wl,-z,now])
dnl Symbols are bound at the start, so a library call needs no stub.
WEIR_FLAG([BUILD_CFLAGS], [-fno-plt])
WEIR_FLAG([BUILD_LDFLAGS], [-Wl,--as-needed])
dnl Debian 12's valgrind cannot read the DWARF 5 that Clang writes.
WEIR_FLAG([BUILD_CFLAGS], [-fdebug-default-version=4])
dnl gold links the 300 test programs in a third of the time.
WEIR_FLAG([TEST_LDFLAGS], [-fuse-ld=gold])
dnl Fat objects also hold ordinary code, for the test programs and the lints.
AS_IF([test "x$enable_lto" = xyes], [
    WEIR_FLAG([LTO_CFLAGS], [-flto=auto -ffat-lto-objects], [],
        [AC_MSG_ERROR([$CC does not support --enable-lto: configure CC=gcc])])
    NO_LTO_CFLAGS=-fno-lto
])
AS_IF([test "x$enable_coverage" = xyes], [
    WEIR_FLAG([BUILD_CFLAGS], [--coverage], [],
        [AC_MSG_ERROR([$CC cannot count coverage])])
    BUILD_LDFLAGS="$BUILD_LDFLAGS --coverage"
    BUILD_CFLAGS="$BUILD_CFLAGS -DCOVERAGE"
])

AS_IF([test "x$enable_fuzzer" = xyes], [
    WEIR_FLAG([BUILD_CFLAGS], [-fsanitize=fuzzer-no-link], [],
        [AC_MSG_ERROR([libFuzzer needs clang: configure CC=clang-22.
On Debian: apt-get install clang-22 libclang-rt-22-dev])])
])
AC_LANG_POP([C])
AM_CONDITIONAL([FUZZER], [test "x$enable_fuzzer" = xyes])
AM_CONDITIONAL([TSAN], [test "x$sanitizers" = xthread])
AM_CONDITIONAL([HARDENED], [test -z "$sanitizers"])
AC_SUBST([STD_CFLAGS])
AC_SUBST([WARN_CFLAGS])
AC_SUBST([BUILD_CFLAGS])
AC_SUBST([BUILD_LDFLAGS])
AC_SUBST([TEST_LDFLAGS])
AC_SUBST([LTO_CFLAGS])
AC_SUBST([NO_LTO_CFLAGS])
AC_SUBST([sanitizers])
dnl In tests/local.mk, Automake would take each word of this call for a test.
AC_SUBST([TESTS_E2E], ['$(call up_to_tier,4)'])

AC_CONFIG_FILES([Makefile])
AC_OUTPUT

AC_MSG_NOTICE([
  weir $VERSION
    compiler    $CC $CFLAGS$LTO_CFLAGS
    sanitizers  ${sanitizers:-none}
    weir-js     $javascript
    engines     kafka $kafka, nats $nats, postgres $postgres
    llhttp      $with_llhttp])
