/* SPDX-License-Identifier: Apache-2.0 */
/* The main thread, the link's thread and libnats' callbacks meet in `shared`.
 * The incoming queue has no limit of its own: it holds only what was
 * requested. */
#include "src/engine/nats/nats_link.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/array.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/nats/nats_nkey.h"

#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <unistd.h>

#define LOGINS_MAX 4
#define CONNECT_MS 3000
#define HANDSHAKE_MS_MAX 60000
#define PING_MS 1000
#define PINGS_UNANSWERED_MAX 4
#define WRITE_MS 4000
#define PAUSE_MS 200
#define PAUSE_REFUSED_MS 2000
#define WAKE_MESSAGES 512
#define SERVERS_MAX 128

static struct {
    pthread_mutex_t lock;
    pthread_cond_t work;
    struct nats_link_state state;
    struct nats_link_batch incoming;
    struct nats_link_batch outgoing;
    size_t outgoing_bytes;
    bool closed;
    uint64_t connecting_ms; /* since when; 0: the thread is not connecting */
} shared = {.lock = PTHREAD_MUTEX_INITIALIZER,
            .work = PTHREAD_COND_INITIALIZER};

static const struct nats_options *options;
static int wake_fd;

/* The main thread's. */
static struct nats_link_batch unflushed;
static size_t unflushed_bytes;

/* The link thread's: the configured servers and those that they announced, and
 * for each the host that its certificate must name. */
static struct texts servers;
static struct texts hosts;

void nats_link_add(struct nats_link_batch *batch, natsMsg *message)
{
    batch->items = ARRAY_GROW(batch->items, batch->count, &batch->capacity);
    batch->items[batch->count++] = message;
}

void nats_link_clear(struct nats_link_batch *batch)
{
    for (size_t i = 0; i < batch->count; i++) {
        natsMsg_Destroy(batch->items[i]);
    }
    batch->count = 0;
}

static void exchange(struct nats_link_batch *a, struct nats_link_batch *b)
{
    struct nats_link_batch other = *a;

    *a = *b;
    *b = other;
}

static void wake(void)
{
    check(eventfd_write(wake_fd, 1) == 0);
}

/* The main thread is woken once for each burst, not for each message. */
static void on_message(natsConnection *connection,
                       natsSubscription *subscription,
                       natsMsg *message,
                       void *context)
{
    uint64_t queued = 0;
    size_t count;

    (void)connection;
    (void)context;
    pthread_mutex_lock(&shared.lock);
    nats_link_add(&shared.incoming, message);
    count = shared.incoming.count;
    pthread_mutex_unlock(&shared.lock);
    (void)natsSubscription_QueuedMsgs(subscription, &queued);
    if (queued == 0 || count == WAKE_MESSAGES) {
        wake();
    }
}

static void on_closed(natsConnection *connection, void *context)
{
    (void)connection;
    (void)context;
    pthread_mutex_lock(&shared.lock);
    shared.closed = true;
    pthread_cond_signal(&shared.work);
    pthread_mutex_unlock(&shared.lock);
}

static const char *last_error(natsConnection *connection)
{
    const char *text = NULL;
    natsStatus status = natsConnection_GetLastError(connection, &text);

    if (text != NULL && text[0] != '\0') {
        return text;
    }
    return natsStatus_GetText(status != NATS_OK ? status : NATS_IO_ERROR);
}

/* For example a missing permission. The default handler would print it. */
static void on_error(natsConnection *connection,
                     natsSubscription *subscription,
                     natsStatus status,
                     void *context)
{
    struct why why;

    (void)subscription;
    (void)status;
    (void)context;
    (void)why_set(&why, RC_IO, "NATS reports: %s", last_error(connection));
    pthread_mutex_lock(&shared.lock);
    shared.state.trouble = why;
    shared.state.troubles++;
    pthread_mutex_unlock(&shared.lock);
    wake();
}

static void set_down(const struct why *why, bool refused)
{
    pthread_mutex_lock(&shared.lock);
    shared.state.connection = 0;
    shared.state.refused = refused;
    shared.state.trouble = *why;
    shared.state.troubles++;
    nats_link_clear(&shared.outgoing);
    shared.outgoing_bytes = 0;
    pthread_mutex_unlock(&shared.lock);
    wake();
}

static void set_connecting(uint64_t since_ms)
{
    pthread_mutex_lock(&shared.lock);
    shared.connecting_ms = since_ms;
    pthread_mutex_unlock(&shared.lock);
}

static int explain(natsStatus status, const char *server, struct why *why)
{
    const char *text = nats_options_error(status);
    const char *advice = "";
    bool refused = status == NATS_CONNECTION_AUTH_FAILED ||
                   status == NATS_NOT_PERMITTED || status == NATS_SSL_ERROR ||
                   status == NATS_SECURE_CONNECTION_WANTED ||
                   status == NATS_SECURE_CONNECTION_REQUIRED;

    if (status == NATS_NO_SERVER) {
        text = "no server accepts connections there";
    } else if (status == NATS_SECURE_CONNECTION_WANTED) {
        text = "the server does not offer TLS";
    } else if (status == NATS_TIMEOUT) {
        text = "no NATS server responds there";
    }
    if (status == NATS_CONNECTION_AUTH_FAILED) {
        advice = "; check user and password, or the options token, "
                 "nkey_file and credentials_file";
    }
    return why_set(why,
                   refused ? RC_MALFORMED : RC_IO,
                   "cannot connect to %s: %s%s",
                   server,
                   text,
                   advice);
}

/* Each attempt gets a new nonce, and thus has a new signature. */
static natsStatus log_in(natsOptions *o, natsConnection **ret)
{
    for (int attempt = 1;; attempt++) {
        natsStatus status = natsConnection_Connect(ret, o);

        if (!nats_nkey_take_dropped() ||
            status != NATS_CONNECTION_AUTH_FAILED || attempt == LOGINS_MAX) {
            return status;
        }
    }
}

/* RC_MALFORMED: another attempt with these settings will fail too. RC_IO. */
static int connect_to(size_t index, natsConnection **ret, struct why *why)
{
    natsOptions *o = NULL;
    natsStatus status;
    int rc;

    check(natsOptions_Create(&o) == NATS_OK &&
          natsOptions_SetName(o, "weir") == NATS_OK &&
          natsOptions_SetAllowReconnect(o, false) == NATS_OK &&
          natsOptions_SetTimeout(o, CONNECT_MS) == NATS_OK &&
          natsOptions_SetPingInterval(o, PING_MS) == NATS_OK &&
          natsOptions_SetMaxPingsOut(o, PINGS_UNANSWERED_MAX) == NATS_OK &&
          natsOptions_SetWriteDeadline(o, WRITE_MS) == NATS_OK &&
          natsOptions_SetErrorHandler(o, on_error, NULL) == NATS_OK &&
          natsOptions_SetClosedCB(o, on_closed, NULL) == NATS_OK);
    rc = nats_options_apply(options, hosts.items[index], o, why);
    if (rc == 0) {
        set_connecting(engine_program_now_ms());
        status = natsOptions_SetURL(o, servers.items[index]);
        if (status == NATS_OK) {
            status = log_in(o, ret);
        }
        set_connecting(0);
        rc = status == NATS_OK ? 0 : explain(status, servers.items[index], why);
    }
    natsOptions_Destroy(o);
    return rc;
}

/* An announced address has a certificate for the announcer's host. */
static void add_server(const char *server, const char *announcer)
{
    const char *colon = strrchr(server, ':');
    struct bytes host = bytes_of(
        server, colon != NULL ? (size_t)(colon - server) : strlen(server));
    bool address =
        server[0] == '[' || strspn(server, "0123456789.") == host.len;

    if (server[0] == '[' && host.len >= 2) {
        host = bytes_of(server + 1, host.len - 2);
    }
    if (servers.count < SERVERS_MAX &&
        !texts_has(&servers, bytes_text(server))) {
        texts_add(&servers, bytes_text(server));
        texts_add(&hosts,
                  announcer != NULL && address ? bytes_text(announcer) : host);
    }
}

/* Forgets earlier announcements, since a server may have left the cluster. */
static void list_servers(natsConnection *connection, const char *announcer)
{
    const struct texts *configured = &options->settings->servers;
    AUTO_FREE char **announced = NULL;
    int count = 0;

    texts_done(&servers);
    texts_done(&hosts);
    for (size_t i = 0; i < configured->count; i++) {
        add_server(configured->items[i], NULL);
    }
    if (connection != NULL) {
        (void)natsConnection_GetServers(connection, &announced, &count);
    }
    for (int i = 0; i < count; i++) {
        const char *scheme = strstr(announced[i], "://");

        add_server(scheme != NULL ? scheme + 3 : announced[i], announcer);
        free(announced[i]);
    }
}

static void send_until_closed(natsConnection *connection)
{
    struct nats_link_batch batch = {0};
    bool good = true;

    while (good && !natsConnection_IsClosed(connection)) {
        pthread_mutex_lock(&shared.lock);
        while (shared.outgoing.count == 0 && !shared.closed) {
            pthread_cond_wait(&shared.work, &shared.lock);
        }
        shared.closed = false;
        shared.outgoing_bytes = 0;
        exchange(&batch, &shared.outgoing);
        pthread_mutex_unlock(&shared.lock);
        for (size_t i = 0; good && i < batch.count; i++) {
            good = natsConnection_PublishMsg(connection, batch.items[i]) ==
                   NATS_OK;
        }
        /* Without this, libnats waits a millisecond before it sends. */
        (void)natsConnection_FlushTimeout(connection, 1);
        nats_link_clear(&batch);
    }
    free(batch.items);
}

static void serve(natsConnection *connection, uint64_t number, size_t index)
{
    AUTO_FREE char *host = alloc_text(hosts.items[index]);
    char subjects[NATS_LINK_INBOX_BYTES + 2];
    char inbox[NATS_LINK_INBOX_BYTES];
    natsSubscription *subscription = NULL;
    size_t bytes_max = (size_t)natsConnection_GetMaxPayload(connection);
    uint64_t random;
    struct why why;

    check(getrandom(&random, sizeof(random), 0) == sizeof(random));
    (void)snprintf(inbox, sizeof(inbox), "_INBOX.weir%016" PRIx64, random);
    (void)snprintf(subjects, sizeof(subjects), "%s.*", inbox);
    if (natsConnection_Subscribe(
            &subscription, connection, subjects, on_message, NULL) == NATS_OK &&
        natsSubscription_SetPendingLimits(subscription, -1, -1) == NATS_OK) {
        pthread_mutex_lock(&shared.lock);
        shared.state.connection = number;
        shared.state.refused = false;
        shared.state.payload_bytes_max = bytes_max;
        memcpy(shared.state.inbox, inbox, sizeof(inbox));
        pthread_mutex_unlock(&shared.lock);
        wake();
        send_until_closed(connection);
    }
    (void)why_set(&why,
                  RC_IO,
                  "the connection to %s was lost: %s",
                  servers.items[index],
                  last_error(connection));
    set_down(&why, false);
    list_servers(connection, host);
    natsConnection_Close(connection);
    natsSubscription_Destroy(subscription);
    natsConnection_Destroy(connection);
}

/* Tries each server once. A refusal explains more than a closed port, so it is
 * the failure that `why` keeps. */
static int connect_any(size_t *index, natsConnection **ret, struct why *why)
{
    int worst = 0;

    for (size_t i = 0; i < servers.count; i++) {
        struct why failure;
        int rc;

        *index = (*index + 1) % servers.count;
        rc = connect_to(*index, ret, &failure);
        if (rc == 0) {
            return 0;
        }
        if (worst != RC_MALFORMED) {
            worst = rc;
            *why = failure;
        }
    }
    return worst;
}

static void *run(void *context)
{
    size_t index;

    (void)context;
    check(getrandom(&index, sizeof(index), 0) == sizeof(index));
    list_servers(NULL, NULL);
    for (uint64_t number = 1;; number++) {
        natsConnection *connection = NULL;
        struct why why;
        int rc = connect_any(&index, &connection, &why);

        if (rc == 0) {
            serve(connection, number, index);
        } else {
            set_down(&why, rc == RC_MALFORMED);
        }
        nats_Sleep(rc == RC_MALFORMED ? PAUSE_REFUSED_MS : PAUSE_MS);
    }
    return NULL;
}

int nats_link_start(const struct nats_options *given)
{
    pthread_t thread;

    options = given;
    wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    check(wake_fd >= 0 && nats_Open(0) == NATS_OK);
    if (options->invalid.text[0] != '\0') {
        set_down(&options->invalid, true);
    } else {
        check(pthread_create(&thread, NULL, run, NULL) == 0);
    }
    return wake_fd;
}

void nats_link_take(struct nats_link_batch *batch, struct nats_link_state *ret)
{
    uint64_t connecting_ms;
    eventfd_t count;

    (void)eventfd_read(wake_fd, &count);
    pthread_mutex_lock(&shared.lock);
    exchange(batch, &shared.incoming);
    *ret = shared.state;
    connecting_ms = shared.connecting_ms;
    pthread_mutex_unlock(&shared.lock);

    /* libnats' TLS handshake has no timeout and cannot be interrupted. The node
     * starts a new program. */
    if (connecting_ms != 0 &&
        engine_program_now_ms() - connecting_ms > HANDSHAKE_MS_MAX) {
        engine_program_tell(ENGINE_FRAME_TROUBLE,
                            "a server did not finish its handshake");
        _exit(1);
    }
}

void nats_link_send(natsMsg *message, size_t bytes)
{
    nats_link_add(&unflushed, message);
    unflushed_bytes += bytes;
}

void nats_link_flush(uint64_t connection)
{
    if (unflushed.count == 0) {
        return;
    }
    pthread_mutex_lock(&shared.lock);
    if (connection != 0 && connection == shared.state.connection) {
        for (size_t i = 0; i < unflushed.count; i++) {
            nats_link_add(&shared.outgoing, unflushed.items[i]);
        }
        unflushed.count = 0;
        shared.outgoing_bytes += unflushed_bytes;
    }
    pthread_mutex_unlock(&shared.lock);
    pthread_cond_signal(&shared.work);
    nats_link_clear(&unflushed);
    unflushed_bytes = 0;
}

size_t nats_link_unsent(void)
{
    size_t bytes;

    pthread_mutex_lock(&shared.lock);
    bytes = shared.outgoing_bytes;
    pthread_mutex_unlock(&shared.lock);
    return bytes + unflushed_bytes;
}
