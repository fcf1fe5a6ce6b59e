/* SPDX-License-Identifier: Apache-2.0 */
/* libnats alone at its fastest, on an existing stream: asynchronous publishes
 * to its first subject, or an ordered push consumer that only counts. It prints
 * records per second.
 *
 *     engine_floor_nats write|read SERVER TOPIC COUNT BYTES */
#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/text.h"

#include <nats/nats.h>
#include <stdatomic.h>

#define BYTES_MAX ((size_t)1 << 20)
#define CHANNELS 1000
#define PENDING_BYTES ((uint64_t)4 << 20)
#define WAIT_MS 60000

static _Atomic uint64_t received;
static uint64_t count;

static void require(natsStatus status, const char *what)
{
    if (status != NATS_OK) {
        (void)fprintf(stderr,
                      "engine_floor_nats: cannot %s: %s\n",
                      what,
                      natsStatus_GetText(status));
        exit(1);
    }
}

static void on_refused(jsCtx *js, jsPubAckErr *error, void *context)
{
    (void)js;
    (void)context;
    require(error->Err, "store a record");
}

static void write_records(jsCtx *js, const jsStreamConfig *stream, size_t bytes)
{
    AUTO_FREE char *value = alloc_raw(bytes);
    jsPubOptions options = {.MaxWait = WAIT_MS};
    char channel[512];

    require(stream->SubjectsLen > 0 ? NATS_OK : NATS_NOT_FOUND,
            "find a subject");
    memset(value, '0', bytes);
    value[0] = value[bytes - 1] = '"';
    for (uint64_t i = 0; i < count; i++) {
        natsMsg *message = NULL;

        (void)snprintf(channel,
                       sizeof(channel),
                       "/%s/c%" PRIu64,
                       stream->Name,
                       i % CHANNELS);
        require(natsMsg_Create(
                    &message, stream->Subjects[0], NULL, value, (int)bytes),
                "create a message");
        require(natsMsgHeader_Set(message, "weir-channel", channel),
                "set a header");
        require(js_PublishMsgAsync(js, &message, NULL), "publish");
    }
    require(js_PublishAsyncComplete(js, &options), "finish publishing");
}

static void on_message(natsConnection *connection,
                       natsSubscription *subscription,
                       natsMsg *message,
                       void *context)
{
    (void)connection;
    (void)subscription;
    (void)context;
    natsMsg_Destroy(message);
    received++;
}

static natsSubscription *read_records(jsCtx *js, const jsStreamInfo *info)
{
    natsSubscription *subscription = NULL;
    jsSubOptions options;
    uint64_t before = 0;

    require(info->State.Msgs >= count && info->Config->SubjectsLen > 0
                ? NATS_OK
                : NATS_NOT_FOUND,
            "find that many records");
    (void)jsSubOptions_Init(&options);
    options.Stream = info->Config->Name;
    options.Ordered = true;
    require(js_Subscribe(&subscription,
                         js,
                         info->Config->Subjects[0],
                         on_message,
                         NULL,
                         NULL,
                         &options,
                         NULL),
            "subscribe");
    for (int still_ms = 0; received < count; before = received) {
        nats_Sleep(1);
        still_ms = received > before ? 0 : still_ms + 1;
        require(still_ms < WAIT_MS ? NATS_OK : NATS_TIMEOUT, "read");
    }
    return subscription;
}

int main(int argc, char **argv)
{
    natsSubscription *subscription = NULL;
    natsConnection *connection = NULL;
    jsStreamInfo *info = NULL;
    jsOptions options;
    jsCtx *js = NULL;
    int64_t begin_ns;
    uint64_t bytes;

    if (argc != 6 ||
        (strcmp(argv[1], "write") != 0 && strcmp(argv[1], "read") != 0) ||
        !text_decimal(bytes_text(argv[4]), &count) || count == 0 ||
        !text_decimal(bytes_text(argv[5]), &bytes) || bytes < 2 ||
        bytes > BYTES_MAX) {
        (void)fputs("usage: engine_floor_nats write|read SERVER TOPIC COUNT "
                    "BYTES\n",
                    stderr);
        return 2;
    }
    (void)jsOptions_Init(&options);
    options.PublishAsync.MaxPending = (int64_t)(PENDING_BYTES / (bytes + 512));
    options.PublishAsync.StallWait = WAIT_MS;
    options.PublishAsync.ErrHandler = on_refused;
    require(natsConnection_ConnectTo(&connection, argv[2]), "connect");
    require(natsConnection_JetStream(&js, connection, &options), "start");
    require(js_GetStreamInfo(&info, js, argv[3], NULL, NULL),
            "find the stream");
    begin_ns = nats_NowInNanoSeconds();
    if (strcmp(argv[1], "write") == 0) {
        write_records(js, info->Config, bytes);
    } else {
        subscription = read_records(js, info);
    }
    printf("%.0f records/s\n",
           (double)count * 1e9 / (double)(nats_NowInNanoSeconds() - begin_ns));
    natsSubscription_Destroy(subscription);
    jsStreamInfo_Destroy(info);
    jsCtx_Destroy(js);
    natsConnection_Destroy(connection);
    return 0;
}
