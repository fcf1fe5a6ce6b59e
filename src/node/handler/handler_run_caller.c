/* SPDX-License-Identifier: Apache-2.0 */
/* Who an invocation is for: the part of handler_run.h that reads the client. */
#include "proto/appsync/client_msg.h"
#include "src/node/client/client.h"
#include "src/node/handler/handler_run.h"

void handler_run_caller(const struct client *client,
                        const struct grant *grant,
                        const struct client_msg *msg,
                        char address[IP_TEXT_BYTES_MAX],
                        struct invocation_caller *ret)
{
    *ret = (struct invocation_caller){
        .request = client->request,
        .authorization =
            msg != NULL ? msg->authorization.text : bytes_of(NULL, 0),
        .address = address,
        .key_id = grant->id,
        .identity = buffer_view(&grant->identity),
        .source_ip = grant->terms.mode != AUTH_AWS_LAMBDA};
    ip_print(&client->address, address);
    client_uuid(client, ret->connection_id);
}
