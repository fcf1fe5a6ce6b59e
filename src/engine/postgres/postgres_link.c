/* SPDX-License-Identifier: Apache-2.0 */
/* After the login, everything uses libpq's non-blocking pipeline mode. */
#include "src/engine/postgres/postgres_link.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/array.h"
#include "base/hash.h"
#include "base/larger.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/postgres/postgres_login.h"
#include "src/engine/postgres/postgres_options.h"

#include <inttypes.h>
#include <poll.h>
#include <unistd.h>

#define STEP_MS_MIN 5000
#define GRACE_MS 1000 /* for the server to report its own timeout */
#define WAIT_MS_MAX 60000
#define OTHER_SERVERS_MS 1000 /* to respond, once a writable one has */

/* The timeouts end a transaction whose client is frozen or unreachable. The
 * planner gets no choice, since a queue's statistics are always out of date.
 * Without row_security = off, a policy could hide rows silently. A SQL_ASCII
 * database may hold any bytes, which must not fail a conversion. */
static const char setup_sql[] =
    "SELECT set_config('statement_timeout', $1::int8::text, true),"
    " set_config('lock_timeout', $2::int8::text, true),"
    " set_config('enable_nestloop', $3::int8::text, true),"
    " set_config('idle_in_transaction_session_timeout', '2s', true),"
    " set_config('tcp_user_timeout', '5s', true),"
    " set_config('synchronous_commit',"
    "  CASE current_setting('synchronous_commit')"
    "  WHEN 'remote_apply' THEN 'remote_apply' ELSE 'on' END, true),"
    " set_config('enable_seqscan', 'off', true),"
    " set_config('enable_bitmapscan', 'off', true),"
    " set_config('plan_cache_mode', 'force_generic_plan', true),"
    " set_config('client_encoding', CASE getdatabaseencoding()"
    "  WHEN 'SQL_ASCII' THEN 'SQL_ASCII' ELSE 'UTF8' END, true),"
    " set_config('jit', 'off', true),"
    " set_config('work_mem', '32MB', true),"
    " set_config('row_security', 'off', true)";

static const char timeline_sql[] =
    "SELECT ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))"
    "::bit(32)::int8";

/* The results that a step will get, by their places. */
struct postgres_pipeline {
    int count;
    int executed;
    int committed;
    uint64_t prepares[8]; /* the hash of the statement, or 0 */
};

/* Whether `fd` became ready before the deadline. */
static bool wait_for(struct postgres_link *link,
                     int fd,
                     short events,
                     uint64_t deadline_ms)
{
    for (;;) {
        uint64_t wait_ms =
            link->on_wait != NULL ? link->on_wait(link->context) : WAIT_MS_MAX;
        uint64_t now_ms = engine_program_now_ms();
        struct pollfd fds[] = {
            {.fd = fd, .events = events},
            {.fd = ENGINE_PROGRAM_FD,
             .events = link->on_wait != NULL ? POLLIN : 0},
        };

        engine_program_flush();
        wait_ms = smaller(wait_ms, larger(deadline_ms, now_ms) - now_ms);
        (void)poll(fds, 2, (int)smaller(wait_ms, WAIT_MS_MAX));
        if ((fds[1].revents & (POLLHUP | POLLERR)) != 0) {
            _exit(0); /* the node is gone */
        }
        if (fds[0].revents != 0 || now_ms >= deadline_ms) {
            return fds[0].revents != 0;
        }
    }
}

void postgres_link_idle(uint64_t wait_ms)
{
    struct pollfd node = {.fd = ENGINE_PROGRAM_FD, .events = POLLIN};

    engine_program_flush();
    (void)poll(&node, 1, (int)smaller(wait_ms, WAIT_MS_MAX));
}

static void disconnect(struct postgres_link *link)
{
    PQfinish(link->connection);
    link->connection = NULL;
    link->prepared_count = 0;
}

static void drop(struct postgres_link *link, const char *what)
{
    postgres_options_explain(
        link->settings, PQerrorMessage(link->connection), &link->why);
    (void)why_wrap(&link->why, RC_IO, "%s", what);
    disconnect(link);
}

static void ignore_notice(void *context, const PGresult *notice)
{
    (void)context;
    (void)notice;
}

static void await_login(struct postgres_link *link,
                        struct postgres_login *login)
{
    uint64_t deadline_ms = UINT64_MAX;
    bool writable;

    while (!postgres_login_is_over(login, &writable)) {
        if (writable) {
            deadline_ms = smaller(deadline_ms,
                                  engine_program_now_ms() + OTHER_SERVERS_MS);
        }
        if (!wait_for(link, postgres_login_fd(login), POLLIN, deadline_ms)) {
            return;
        }
    }
}

/* 0: the server does not tell. */
static uint64_t timeline_of(struct postgres_link *link)
{
    CLEANUP(postgres_link_step_done)
    struct postgres_step step = {.sql = alloc_text(timeline_sql)};

    return postgres_link_run(link, &step) == POSTGRES_DONE
               ? postgres_values_number_at(step.rows, 0, 0)
               : 0;
}

/* A former primary that nobody has fenced is writable too, but what is stored
 * there is lost. Each promotion raises the timeline, so the highest one wins.
 */
static void consider(struct postgres_link *link, PGconn *connection)
{
    struct postgres_link other = {.settings = link->settings,
                                  .on_wait = link->on_wait,
                                  .context = link->context,
                                  .connection = connection,
                                  .unprepared = true};

    (void)PQsetNoticeReceiver(connection, ignore_notice, NULL);
    (void)PQsetErrorVerbosity(connection, PQERRORS_SQLSTATE);
    check(PQsetnonblocking(connection, 1) == 0 &&
          PQenterPipelineMode(connection) == 1);
    if (link->connection != NULL) {
        uint64_t timeline = timeline_of(link);

        if (timeline_of(&other) <= timeline && link->connection != NULL) {
            disconnect(&other);
            return;
        }
        disconnect(link);
    }
    link->connection = other.connection;
}

enum postgres_outcome postgres_link_connect(struct postgres_link *link)
{
    size_t count = link->settings->servers.count;
    CLEANUP(buffer_done) struct buffer errors;
    struct postgres_login *login;
    bool denied = false;

    buffer_init(&errors, (size_t)1 << 20);
    if (postgres_link_is_up(link)) {
        return POSTGRES_DONE;
    }
    login = postgres_login_start(link->settings, &link->why);
    if (login == NULL) {
        return POSTGRES_FAILED;
    }
    await_login(link, login);
    for (size_t i = 0; i < count; i++) {
        PGconn *connection = postgres_login_take(login, i);

        if (PQstatus(connection) == CONNECTION_OK) {
            consider(link, connection);
        } else if (connection != NULL) {
            denied = count == 1 && PQconnectionUsedPassword(connection);
            buffer_text(&errors, PQerrorMessage(connection));
            PQfinish(connection);
        }
    }
    postgres_login_free(login);
    if (link->connection != NULL) {
        return POSTGRES_DONE;
    }
    if (errors.len > 0) {
        AUTO_FREE char *text = texts_string(buffer_view(&errors));

        postgres_options_explain(link->settings, text, &link->why);
    }
    (void)why_wrap(&link->why, RC_IO, "cannot connect to PostgreSQL");
    return denied ? POSTGRES_FAILED : POSTGRES_BUSY;
}

bool postgres_link_is_up(struct postgres_link *link)
{
    /* The first read may only get the server's last message. */
    for (int i = 0; i < 2 && link->connection != NULL; i++) {
        if (PQconsumeInput(link->connection) == 0) {
            drop(link, "the connection to PostgreSQL was lost");
        }
    }
    return link->connection != NULL;
}

/* Planning would cost most of an idle poll. A statement is named by its text,
 * so the name means the same on any connection that a pooler may choose. */
static bool send_sql(const struct postgres_link *link,
                     struct postgres_pipeline *pipeline,
                     const char *sql,
                     const struct postgres_values *values)
{
    PGconn *c = link->connection;
    uint64_t hash = hash_name(bytes_text(sql));
    bool prepared = array_has_u64(link->prepared, link->prepared_count, hash);
    const char *data[POSTGRES_VALUES_MAX];
    int lengths[POSTGRES_VALUES_MAX];
    int formats[POSTGRES_VALUES_MAX];
    char name[32];

    for (int i = 0; i < values->count; i++) {
        check(!values->items[i].overflowed);
        data[i] = (const char *)values->items[i].data;
        lengths[i] = (int)values->items[i].len;
        formats[i] = 1;
    }
    pipeline->count++;
    if (values->count == 0 || link->unprepared ||
        (!prepared && link->prepared_count + 2 > POSTGRES_LINK_PREPARED_MAX)) {
        return PQsendQueryParams(
            c, sql, values->count, NULL, data, lengths, formats, 1);
    }
    (void)snprintf(name, sizeof(name), "weir_%" PRIx64, hash);
    if (!prepared) {
        pipeline->prepares[pipeline->count++ - 1] = hash;
        if (!PQsendPrepare(c, name, sql, 0, NULL)) {
            return false;
        }
    }
    return PQsendQueryPrepared(
        c, name, values->count, data, lengths, formats, 1);
}

/* After an error the server skips to the first Sync, and COMMIT rolls back.
 * That Sync also starts the idle timeout, in case COMMIT never arrives. */
static bool send_step(const struct postgres_link *link,
                      struct postgres_pipeline *p,
                      const struct postgres_step *step,
                      uint64_t limit_ms)
{
    CLEANUP(postgres_values_done) struct postgres_values setup = {0};
    const struct postgres_values none = {0};

    postgres_values_number(&setup, limit_ms);
    postgres_values_number(&setup, step->lock_ms);
    postgres_values_number(&setup, !step->hash_joins);
    if (!send_sql(link, p, "BEGIN ISOLATION LEVEL READ COMMITTED", &none) ||
        !send_sql(link, p, setup_sql, &setup) ||
        !send_sql(link, p, step->sql, &step->values)) {
        return false;
    }
    p->executed = p->count - 1;
    p->committed = p->count + 1;
    p->count += 2;
    return PQpipelineSync(link->connection) &&
           send_sql(link, p, "COMMIT", &none) &&
           PQpipelineSync(link->connection);
}

/* NULL: the connection is closed. */
static PGresult *next_result(struct postgres_link *link, uint64_t deadline_ms)
{
    PGconn *c = link->connection;

    for (int ends = 0; ends < 2 && PQstatus(c) == CONNECTION_OK;) {
        int unsent = PQflush(c);
        PGresult *result;

        if (unsent >= 0 && !PQisBusy(c)) {
            if ((result = PQgetResult(c)) != NULL) {
                return result;
            }
            ends++; /* NULL follows each statement's result */
        } else if (unsent >= 0 && !wait_for(link,
                                            PQsocket(c),
                                            unsent ? POLLIN | POLLOUT : POLLIN,
                                            deadline_ms)) {
            (void)why_set(&link->why, RC_IO, "PostgreSQL does not respond");
            disconnect(link);
            return NULL;
        } else if (unsent < 0 || PQconsumeInput(c) == 0) {
            break;
        }
    }
    drop(link, "the connection to PostgreSQL was lost");
    return NULL;
}

/* Whether a SQLSTATE begins with one of the words of `list`. */
static bool is_among(const char *state, const char *list)
{
    struct bytes rest = bytes_text(list);
    struct bytes prefix;

    while (bytes_split(&rest, ' ', &prefix)) {
        if (bytes_starts_with(bytes_text(state), prefix)) {
            return true;
        }
    }
    return false;
}

/* Data exceptions and the messages of triggers may quote a payload. */
static enum postgres_outcome explain(struct postgres_link *link,
                                     const PGresult *error)
{
    const char *state = PQresultErrorField(error, PG_DIAG_SQLSTATE);
    const char *text = PQresultErrorField(error, PG_DIAG_MESSAGE_PRIMARY);
    const char *origin = PQresultErrorField(error, PG_DIAG_SOURCE_FUNCTION);
    bool raised = origin != NULL && strcmp(origin, "exec_stmt_raise") == 0;

    if (state == NULL || text == NULL) {
        (void)why_set(&link->why, RC_IO, "the connection to PostgreSQL failed");
        return POSTGRES_LOST;
    }
    if (!link->unprepared && is_among(state, "26000 42P05")) {
        link->unprepared = true;
        return POSTGRES_BUSY;
    }
    if (raised || !is_among(state, "08 0A 23 25 28 3 4 5 XX")) {
        (void)why_set(
            &link->why, RC_IO, "PostgreSQL reports SQLSTATE %s", state);
        return POSTGRES_REJECTED;
    }
    postgres_options_explain(link->settings, text, &link->why);
    if (is_among(state, "08 25 57P")) {
        return POSTGRES_LOST; /* it shuts down, or is no longer writable */
    }
    if (is_among(state, "23505 42P07 42710")) {
        return POSTGRES_CONFLICT;
    }
    if (is_among(state, "23 54")) {
        return POSTGRES_REJECTED;
    }
    return is_among(state, "40 55P03 57014") ? POSTGRES_BUSY : POSTGRES_FAILED;
}

static enum postgres_outcome run_once(struct postgres_link *link,
                                      struct postgres_step *step)
{
    struct postgres_pipeline pipeline = {0};
    uint64_t limit_ms =
        larger(link->settings->timeout_ms, STEP_MS_MIN) + step->extra_ms;
    uint64_t deadline_ms = engine_program_now_ms() + limit_ms + GRACE_MS;
    enum postgres_outcome outcome = POSTGRES_DONE;

    if (link->connection == NULL) {
        return POSTGRES_LOST;
    }
    if (!send_step(link, &pipeline, step, limit_ms)) {
        drop(link, "the connection to PostgreSQL was lost");
        return POSTGRES_LOST;
    }
    for (int i = 0; i < pipeline.count && outcome != POSTGRES_LOST; i++) {
        PGresult *result = next_result(link, deadline_ms);

        if (result == NULL) {
            return i > pipeline.committed ? outcome : POSTGRES_LOST;
        }
        if (outcome == POSTGRES_DONE &&
            PQresultStatus(result) == PGRES_FATAL_ERROR) {
            outcome = explain(link, result);

            /* A server that fails during COMMIT may have written it. */
            if (i >= pipeline.committed && outcome == POSTGRES_FAILED) {
                outcome = POSTGRES_LOST;
            }
        }
        if (outcome == POSTGRES_DONE && pipeline.prepares[i] != 0) {
            link->prepared[link->prepared_count++] = pipeline.prepares[i];
        }
        if (i == pipeline.executed) {
            PQclear(step->rows);
            step->rows = result;
        } else {
            PQclear(result);
        }
    }
    if (outcome == POSTGRES_LOST) {
        disconnect(link);
    }
    return outcome;
}

enum postgres_outcome postgres_link_run(struct postgres_link *link,
                                        struct postgres_step *step)
{
    bool unprepared = link->unprepared;
    enum postgres_outcome outcome = run_once(link, step);

    return outcome == POSTGRES_BUSY && link->unprepared != unprepared
               ? run_once(link, step)
               : outcome;
}

void postgres_link_step_done(struct postgres_step *step)
{
    free(step->sql);
    postgres_values_done(&step->values);
    PQclear(step->rows);
}
