/* SPDX-License-Identifier: Apache-2.0 */
/* The command of a bundle: runs the program in lib/ beside it with the C
 * library and all others from there, whatever the machine has. It is linked
 * statically, and needs neither a shell nor /proc. Compiled with WORKER, the
 * name of an optional program, it is lib/WORKER, where a node looks for that.
 */
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <unistd.h>

#ifdef WORKER
#define LIBRARIES "."
#define PROGRAM WORKER ".program"
#else
#define LIBRARIES "lib"
#define PROGRAM "program"
#endif

/* OpenSSL looks for authorities where Debian has them; here is where others do,
 * unless the caller says where. */
static void find_authorities(void)
{
    static const char *const files[] = {
        "/etc/ssl/certs/ca-certificates.crt", /* Debian, Alpine, Arch */
        "/etc/pki/tls/certs/ca-bundle.crt",   /* Fedora, Red Hat */
        "/etc/ssl/ca-bundle.pem",             /* SUSE */
        /* The only one from Fedora 44 on */
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    };
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        if (access(files[i], R_OK) == 0) {
            (void)setenv("SSL_CERT_FILE", files[i], 0);
            return;
        }
    }
}

int main(int argc, char **argv)
{
    char self[PATH_MAX];
    char loader[PATH_MAX + 16];
    char libraries[PATH_MAX + 16];
    char program[PATH_MAX + 16];
    if (realpath((const char *)getauxval(AT_EXECFN), self) == NULL) {
        perror("weir: where it lies");
        return 1;
    }
    const char *directory = dirname(self);
    (void)snprintf(libraries, sizeof libraries, "%s/" LIBRARIES, directory);
    (void)snprintf(loader, sizeof loader, "%s/weir", libraries);
    (void)snprintf(program, sizeof program, "%s/" PROGRAM, libraries);

    char **words = calloc((size_t)argc + 6, sizeof *words);
    if (words == NULL) {
        perror("weir");
        return 1;
    }
    char **next = words;
    *next++ = loader;
    *next++ = "--library-path";
    *next++ = libraries;
    *next++ = "--argv0";
    *next++ = argc > 0 ? argv[0] : loader;
    *next++ = program;
    for (int i = 1; i < argc; i++) {
        *next++ = argv[i];
    }
    find_authorities();
    (void)execv(loader, words);
    perror(loader);
    return 1;
}
