/* SPDX-License-Identifier: Apache-2.0 */
/* Which subscription ids count as random. */
#include "src/node/resume/resume_id.h"

#include "base/splitmix.h"
#include "tests/lib/tap.h"

#include <stdio.h>

/* 19b6a1f2c3d in base 16, and mjr5barh in base 36. */
#define NOW_MS UINT64_C(1767011986493)
#define ROOM "0f8fad5b-d9cb-469f-a165-70867728950e"

#define HEX "0123456789abcdef"
#define BASE36 HEX "ghijklmnopqrstuvwxyz"
#define BASE64 BASE36 "ABCDEFGHIJKLMNOPQRSTUVWXYZ-_"
#define CROCKFORD "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
#define TRIES 20000
#define RARELY (TRIES / 2000) /* doc/aws/resume.md promises this */

static bool is_random(const char *id)
{
    return resume_id_is_random(
        bytes_text(id), bytes_text("/default/" ROOM "/*"), NOW_MS);
}

TAP_CASE(ids_that_two_clients_would_choose_do_not_count)
{
    static const char *const ids[] = {
        "1",
        "V1StGXR8_Z5jdHi6B-myT", /* random, but 21 characters */
        "0000000000000000000001",
        "c000000000000000000012345",
        "1767011986493123456789",
        "aaaaaaaaaaaaaaaaaaaaaaaa",
        "subscription-0000000001",
        "subscription_1767011986493_12",
        "subscription1700000000000",
        "AWSAppSyncEventsWebSocketSubscription1",
        "aws-appsync-nextjs-webhook-feed-1",
        "feed-added-subscription-e2e-1",
        "SUBSCRIPTION_FOR_THE_DEFAULT_CHANNEL",
        "myChatRoomSubscriptionNumber42",
        "ws-v2-k8s-room42-tab3-1767011986493",
        "2025-12-29T12-39-46-493Z-0001",
        "20251229T123946493Z000001",
        "0000019b6a1f2c3d00000001",
        "sub-19b6a1f2c3d-00000000a7",
        "subscription-mjr5barh-17",
        "subscriptionmjr5barh00001",
        "sub-default-0f8fad5b-d9cb-469f-a165-70867728950e",
        "_default_0f8fad5b_d9cb_469f_a165_70867728950e_1",
    };

    for (size_t i = 0; i < sizeof(ids) / sizeof(ids[0]); i++) {
        tap_equal_text(bytes_text(is_random(ids[i]) ? ids[i] : ""), "");
    }
}

TAP_CASE(a_uuid_counts_whatever_it_holds)
{
    tap_check(is_random("00000000-0000-4000-8000-000000000001"));
    tap_check(is_random(ROOM));
}

TAP_CASE(nearly_all_random_ids_count)
{
    static const struct {
        const char *form; /* each # is a random character */
        const char *alphabet;
        unsigned misses_max; /* of TRIES */
    } formats[] = {
        {"0000019b6a1f2c3d########", HEX, RARELY}, /* SST */
        {"######################", HEX, RARELY},
        {"################################", HEX, RARELY},
        {"sub-########-####-4###-a###-############", HEX, RARELY},
        {"######################", BASE64, RARELY},
        {"########################", BASE36, RARELY},
        {"01KDN1YB1X################", CROCKFORD, RARELY}, /* ULID */
        {"sub-1767011986493-###########", BASE36, TRIES / 50},
    };
    uint64_t random = 1;

    for (size_t f = 0; f < sizeof(formats) / sizeof(formats[0]); f++) {
        const char *alphabet = formats[f].alphabet;
        unsigned misses = 0;
        char id[64];

        for (int n = 0; n < TRIES; n++) {
            (void)snprintf(id, sizeof(id), "%s", formats[f].form);
            for (char *at = id; (at = strchr(at, '#')) != NULL; at++) {
                *at = alphabet[splitmix_below(&random, strlen(alphabet))];
            }
            misses += !is_random(id);
        }
        printf("# %s: %u misses\n", formats[f].form, misses);
        tap_check(misses <= formats[f].misses_max);
    }
}

TAP_MAIN()
