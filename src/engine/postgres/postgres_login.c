/* SPDX-License-Identifier: Apache-2.0 */
/* The caller and the threads share a login, and the last to leave frees it. */
#include "src/engine/postgres/postgres_login.h"

#include "base/alloc.h"
#include "base/check.h"
#include "src/engine/postgres/postgres_options.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct postgres_attempt {
    struct postgres_login *login;
    struct postgres_options options;
    PGconn *connection;
    atomic_bool ended;
};

struct postgres_login {
    atomic_size_t users;
    int ended_fd;
    int errors_fd; /* the real standard error */
    size_t count;
    struct postgres_attempt attempts[];
};

static void leave(struct postgres_login *login)
{
    if (atomic_fetch_sub(&login->users, 1) > 1) {
        return;
    }
    for (size_t i = 0; i < login->count; i++) {
        postgres_options_done(&login->attempts[i].options);
        PQfinish(login->attempts[i].connection);
    }
    close(login->ended_fd);
    free(login);
}

static void *attempt(void *context)
{
    struct postgres_attempt *a = context;

    a->connection =
        PQconnectdbParams((const char *const *)a->options.names.items,
                          (const char *const *)a->options.values.items,
                          0);
    atomic_store(&a->ended, true);
    check(a->connection != NULL && eventfd_write(a->login->ended_fd, 1) == 0);
    leave(a->login);
    return NULL;
}

/* libpq prints a notice that arrives during the login, such as one about a
 * collation version, before a receiver can be set. So standard error rejects
 * writes meanwhile. */
static int mute_errors(void)
{
    int errors = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    int nowhere = open("/dev/null", O_RDONLY | O_CLOEXEC);

    if (errors >= 0 && nowhere >= 0) {
        (void)dup2(nowhere, STDERR_FILENO);
    }
    if (nowhere >= 0) {
        close(nowhere);
    }
    return errors;
}

struct postgres_login *postgres_login_start(
    const struct engine_settings *settings, struct why *why)
{
    size_t count = settings->servers.count;
    struct postgres_login *login = alloc_zero(
        alloc_size(sizeof(*login), count, sizeof(login->attempts[0])));
    int rc =
        count > 0 ? 0 : why_set(why, RC_MALFORMED, "engine.servers is empty");

    login->count = count;
    login->ended_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    check(login->ended_fd >= 0);
    for (size_t i = 0; rc == 0 && i < count; i++) {
        login->attempts[i].login = login;
        rc = postgres_options_make(
            settings, i, &login->attempts[i].options, why);
    }
    atomic_init(&login->users, rc == 0 ? count + 1 : 1);
    if (rc != 0) {
        leave(login);
        return NULL;
    }
    login->errors_fd = mute_errors();
    for (size_t i = 0; i < count; i++) {
        pthread_t thread;

        check(pthread_create(&thread, NULL, attempt, &login->attempts[i]) ==
                  0 &&
              pthread_detach(thread) == 0);
    }
    return login;
}

int postgres_login_fd(const struct postgres_login *login)
{
    return login->ended_fd;
}

bool postgres_login_is_over(struct postgres_login *login, bool *ret_writable)
{
    bool over = true;
    eventfd_t count;

    (void)eventfd_read(login->ended_fd, &count);
    *ret_writable = false;
    for (size_t i = 0; i < login->count; i++) {
        struct postgres_attempt *a = &login->attempts[i];
        bool ended = atomic_load(&a->ended);

        over &= ended;
        *ret_writable |= ended && PQstatus(a->connection) == CONNECTION_OK;
    }
    return over;
}

PGconn *postgres_login_take(struct postgres_login *login, size_t server)
{
    struct postgres_attempt *a = &login->attempts[server];
    PGconn *connection = NULL;

    if (atomic_load(&a->ended)) {
        connection = a->connection;
        a->connection = NULL;
    }
    return connection;
}

void postgres_login_free(struct postgres_login *login)
{
    if (login->errors_fd >= 0) {
        (void)dup2(login->errors_fd, STDERR_FILENO);
        close(login->errors_fd);
    }
    leave(login);
}
