/* SPDX-License-Identifier: Apache-2.0 */
/* Chromium and Firefox read neither the system's store nor each other's. */
#include "src/cli/setup/trust.h"

#include "base/cleanup.h"
#include "src/cli/args/say.h"
#include "src/io/os/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define SYSTEM_DIR "/usr/local/share/ca-certificates"
#define SYSTEM_UPDATE "/usr/sbin/update-ca-certificates"
#define PEM_BYTES_MAX 65536
#define DATABASE_BYTES_MAX (FILE_PATH_BYTES_MAX + 4)
#define NOT_THERE 127 /* as a shell says it */

/* Below the home directory: each directory there that holds a database is the
 * browser's, or a profile's. */
static const char *const chromium[] = {
    ".pki", ".local/share/pki", "snap/chromium/current/.pki", NULL};
static const char *const firefox[] = {".mozilla/firefox",
                                      ".config/mozilla/firefox",
                                      "snap/firefox/common/.mozilla/firefox",
                                      NULL};

/* The status of a program that is asked nothing and that nobody hears. */
static int run(const char *const *words)
{
    posix_spawn_file_actions_t actions;
    pid_t child;
    int status;
    int rc;

    posix_spawn_file_actions_init(&actions);
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        posix_spawn_file_actions_addopen(&actions, fd, "/dev/null", O_RDWR, 0);
    }
    rc = posix_spawnp(&child,
                      words[0],
                      &actions,
                      NULL,
                      (char *const *)(uintptr_t)words,
                      environ);
    posix_spawn_file_actions_destroy(&actions);
    if (rc != 0) {
        return NOT_THERE;
    }
    if (TEMP_FAILURE_RETRY(waitpid(child, &status, 0)) < 0) {
        return 1;
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

static void tell(struct trust *c,
                 const char *who,
                 const char *where,
                 int rc,
                 const struct why *why)
{
    if (rc != 0) {
        c->failed = true;
        say_line(c->who, "%s", why->text);
        return;
    }
    printf("%s %s the CA: ", who, c->removes ? "no longer trusts" : "trusts");
    say_text(stdout, bytes_text(where));
    printf("\n");
}

static void change_database(struct trust *c,
                            const char *browser,
                            const char *dir)
{
    char database[DATABASE_BYTES_MAX];
    const char *const find[] = {
        "certutil", "-L", "-d", database, "-n", c->name, NULL};
    const char *const remove[] = {
        "certutil", "-D", "-d", database, "-n", c->name, NULL};
    const char *const add[] = {"certutil",
                               "-A",
                               "-d",
                               database,
                               "-n",
                               c->name,
                               "-t",
                               "C,,",
                               "-i",
                               c->file,
                               NULL};

    struct why why;
    int rc = 0;

    (void)snprintf(database, sizeof(database), "sql:%s", dir);
    if (c->removes && run(find) != 0) {
        return;
    }
    if (run(c->removes ? remove : add) != 0) {
        rc = why_set(
            &why,
            RC_DENIED,
            "certutil cannot change '%s', which may be password-protected: %s "
            "'%s' under Authorities in the certificate settings of %s",
            dir,
            c->removes ? "delete" : "import",
            c->removes ? c->name : c->file,
            browser);
    }
    tell(c, browser, dir, rc, &why);
}

/* Every database in a directory of `parent`; how many there are. */
static size_t change_databases(struct trust *c,
                               const char *browser,
                               const char *parent)
{
    char dir[FILE_PATH_BYTES_MAX];
    char file[FILE_PATH_BYTES_MAX];
    const struct dirent *entry;
    DIR *entries = opendir(parent);
    size_t ret = 0;

    while (entries != NULL && (entry = readdir(entries)) != NULL) {
        if (entry->d_name[0] != '.' &&
            file_join(parent, entry->d_name, dir, NULL) == 0 &&
            file_join(dir, "cert9.db", file, NULL) == 0 && file_exists(file)) {
            change_database(c, browser, dir);
            ret++;
        }
    }
    if (entries != NULL) {
        closedir(entries);
    }
    return ret;
}

static size_t change_browser(struct trust *c,
                             const char *browser,
                             const char *home,
                             const char *const *places)
{
    char path[FILE_PATH_BYTES_MAX];
    size_t ret = 0;

    for (; *places != NULL; places++) {
        if (file_join(home, *places, path, NULL) == 0) {
            ret += change_databases(c, browser, path);
        }
    }
    return ret;
}

/* For a Chromium that has not run yet: it takes what it finds. */
static int make_database(const char *home, char *ret, struct why *why)
{
    char database[DATABASE_BYTES_MAX];
    const char *const make[] = {
        "certutil", "-N", "-d", database, "--empty-password", NULL};
    int rc = file_join(home, ".pki", ret, why);

    if (rc == 0) {
        rc = file_make_directory(ret, why);
    }
    if (rc == 0) {
        rc = file_join(home, ".pki/nssdb", ret, why);
    }
    if (rc == 0) {
        rc = file_make_directory(ret, why);
    }
    if (rc == 0) {
        (void)snprintf(database, sizeof(database), "sql:%s", ret);
        rc = run(make) == 0
                 ? 0
                 : why_set(why,
                           RC_IO,
                           "certutil cannot create a database in '%s'",
                           ret);
    }
    return rc;
}

static void change_browsers(struct trust *c, const char *home)
{
    static const char *const look[] = {"certutil", "-H", NULL};
    char path[FILE_PATH_BYTES_MAX];
    struct why why;
    int rc;

    if (run(look) == NOT_THERE) {
        rc = why_set(
            &why,
            RC_NOT_FOUND,
            "Chromium and Firefox were not changed because certutil is "
            "missing: install it (libnss3-tools on Debian) and run this "
            "command again, or use the browser's certificate settings");
        tell(c, "", "", rc, &why);
        return;
    }
    (void)change_browser(c, "Firefox", home, firefox);
    if (change_browser(c, "Chromium", home, chromium) > 0 || c->removes) {
        return;
    }
    rc = make_database(home, path, &why);
    if (rc == 0) {
        change_database(c, "Chromium", path);
    } else {
        tell(c, "Chromium", path, rc, &why);
    }
}

static int change_file(const struct trust *c, const char *path, struct why *why)
{
    CLEANUP(buffer_done) struct buffer pem = {.cap = PEM_BYTES_MAX};
    int rc;

    if (c->removes) {
        return unlink(path) == 0 ? 0 : file_failed(why, "remove", path);
    }
    rc = file_read_text(c->file, &pem, why);
    return rc == 0 ? file_write(path, 0644, buffer_view(&pem), why) : rc;
}

static void change_system(struct trust *c)
{
    /* Without --fresh, links to what is removed stay. */
    const char *const update[] = {
        SYSTEM_UPDATE, c->removes ? "--fresh" : NULL, NULL};
    char path[FILE_PATH_BYTES_MAX];
    struct why why;
    int rc;

    (void)snprintf(path, sizeof(path), SYSTEM_DIR "/%s.crt", c->name);
    if (c->removes && !file_exists(path)) {
        return;
    }
    if (geteuid() != 0) {
        c->failed = c->failed || c->removes;
        say_line(c->who,
                 "the system trust store, which curl and Python use, was not "
                 "changed: run this command again with sudo");
        return;
    }
    rc = change_file(c, path, &why);
    if (rc == 0 && run(update) != 0) {
        rc = why_set(
            &why, RC_IO, SYSTEM_UPDATE " failed: run it manually to see why");
    }
    tell(c, "The system", path, rc, &why);
}

void trust_change(struct trust *c)
{
    const char *home = getenv("HOME");

    change_browsers(c, home != NULL ? home : "/");
    if (!c->browsers_only) {
        change_system(c);
    }
}
