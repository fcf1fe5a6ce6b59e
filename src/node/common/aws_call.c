/* SPDX-License-Identifier: Apache-2.0 */
/* A failure names the error's type but not its message, which can quote the
 * payload. */
#include "src/node/common/aws_call.h"

#include "base/input/plain_text.h"
#include "base/text.h"
#include "proto/json/json_value.h"
#include "src/node/common/aws_redact.h"

#include <stdio.h>

#define DYNAMODB_TARGET "DynamoDB_20120810"

void aws_call_invoke(struct call *call, bool asynchronous)
{
    buffer_text(&call->fields, "content-type: application/json\n");
    if (asynchronous && backend_service(call->backend) == AWS_LAMBDA) {
        buffer_text(&call->fields, "x-amz-invocation-type: Event\n");
    }
}

bool aws_call_allows(enum aws_service service, const char *operation)
{
    static const struct {
        enum aws_service service;
        const char *name;
    } allowed[] = {
        {AWS_DYNAMODB, "GetItem"},
        {AWS_DYNAMODB, "PutItem"},
        {AWS_DYNAMODB, "UpdateItem"},
        {AWS_DYNAMODB, "DeleteItem"},
        {AWS_DYNAMODB, "Query"},
        {AWS_DYNAMODB, "Scan"},
        {AWS_DYNAMODB, "BatchGetItem"},
        {AWS_DYNAMODB, "BatchWriteItem"},
        {AWS_DYNAMODB, "TransactGetItems"},
        {AWS_DYNAMODB, "TransactWriteItems"},
        {AWS_EVENTBRIDGE, "PutEvents"},
    };

    for (size_t i = 0; i < sizeof(allowed) / sizeof(allowed[0]); i++) {
        if (operation != NULL && allowed[i].service == service &&
            strcmp(allowed[i].name, operation) == 0) {
            return true;
        }
    }
    return false;
}

void aws_call_operation(struct call *call, const char *operation)
{
    bool table = backend_service(call->backend) == AWS_DYNAMODB;

    buffer_printf(&call->fields,
                  "content-type: application/x-amz-json-%s\n"
                  "x-amz-target: %s.%s\n",
                  table ? "1.0" : "1.1",
                  table ? DYNAMODB_TARGET : "AWSEvents",
                  operation);
}

static bool is_operation(const struct call *call, const char *name)
{
    char line_end[AWS_WORD_BYTES_MAX];

    (void)snprintf(line_end, sizeof(line_end), DYNAMODB_TARGET ".%s\n", name);
    return bytes_contain_text(buffer_view(&call->fields), line_end);
}

static bool has_member(const struct call *call, const char *name)
{
    return json_value_given(json_value_find(buffer_view(&call->body), name));
}

/* A repeated write must also have the same result. A condition could fail the
 * second time, and DeleteItem would not return the old item. */
bool aws_call_idempotent(const struct call *call)
{
    if (call->backend->options.idempotent) {
        return true;
    }
    if (backend_service(call->backend) != AWS_DYNAMODB) {
        return call->method != NULL && strcmp(call->method, "GET") == 0;
    }
    if (is_operation(call, "PutItem")) {
        return !has_member(call, "ConditionExpression");
    }
    if (is_operation(call, "TransactWriteItems")) {
        return has_member(call, "ClientRequestToken");
    }
    return is_operation(call, "GetItem") || is_operation(call, "Query") ||
           is_operation(call, "Scan") || is_operation(call, "BatchGetItem") ||
           is_operation(call, "TransactGetItems") ||
           is_operation(call, "BatchWriteItem");
}

struct bytes aws_call_element(struct bytes xml, const char *name)
{
    struct bytes tag;

    for (struct bytes part; bytes_split(&xml, '<', &part);) {
        if (bytes_split(&part, '>', &tag) && bytes_equal_text(tag, name)) {
            return plain_text_trim(part);
        }
    }
    return bytes_text("");
}

/* A type is written as [NAMESPACE#]TYPE[:URL]. */
void aws_call_error_type(const struct call *call,
                         char ret[AWS_ERROR_TYPE_BYTES_MAX])
{
    static const char *const members[] = {"__type", "code", "Code", NULL};
    struct bytes text = call_field(call, "x-amzn-errortype");
    struct bytes body = buffer_view(&call->answer);
    struct bytes qualified = {0};
    struct bytes type = bytes_text("");

    if (text.len == 0 && !json_valid(body)) {
        text = aws_call_element(body, "Code");
    }
    for (size_t i = 0; text.len == 0 && members[i] != NULL; i++) {
        text = json_value_inside(json_value_find(body, members[i]));
    }
    (void)bytes_split(&text, ':', &qualified);
    for (struct bytes part; bytes_split(&qualified, '#', &part);) {
        type = part;
    }
    if (type.len >= AWS_ERROR_TYPE_BYTES_MAX || !text_is_word(type, "")) {
        type = bytes_text("");
    }
    memcpy(ret, type.data, type.len);
    ret[type.len] = '\0';
}

void aws_call_read_error(struct call *call)
{
    call->error_type[0] = '\0';
    if (call->backend->options.aws != NULL && call->status >= 300) {
        aws_redact_response(call);
        aws_call_error_type(call, call->error_type);
    }
}

/* The types are those that AWS's SDKs for Python and JavaScript list. */
enum aws_error aws_call_error(const struct call *call)
{
    static const struct {
        const char *type;
        enum aws_error error;
    } known[] = {
        {"BandwidthLimitExceeded", AWS_ERROR_THROTTLED},
        {"EC2ThrottledException", AWS_ERROR_THROTTLED},
        {"LimitExceededException", AWS_ERROR_THROTTLED},
        {"PriorRequestNotComplete", AWS_ERROR_THROTTLED},
        {"ProvisionedThroughputExceededException", AWS_ERROR_THROTTLED},
        {"RequestLimitExceeded", AWS_ERROR_THROTTLED},
        {"RequestThrottled", AWS_ERROR_THROTTLED},
        {"RequestThrottledException", AWS_ERROR_THROTTLED},
        {"SlowDown", AWS_ERROR_THROTTLED},
        {"ThrottledException", AWS_ERROR_THROTTLED},
        {"Throttling", AWS_ERROR_THROTTLED},
        {"ThrottlingException", AWS_ERROR_THROTTLED},
        {"TooManyRequestsException", AWS_ERROR_THROTTLED},
        {"TransactionInProgressException", AWS_ERROR_THROTTLED},
        {"RequestTimeout", AWS_ERROR_TRANSIENT},
        {"RequestTimeoutException", AWS_ERROR_TRANSIENT},
        {"AuthFailure", AWS_ERROR_SIGNATURE},
        {"InvalidSignatureException", AWS_ERROR_SIGNATURE},
        {"RequestExpired", AWS_ERROR_SIGNATURE},
        {"RequestInTheFuture", AWS_ERROR_SIGNATURE},
        {"RequestTimeTooSkewed", AWS_ERROR_SIGNATURE},
        {"SignatureDoesNotMatch", AWS_ERROR_SIGNATURE},
        {"ExpiredToken", AWS_ERROR_EXPIRED},
        {"ExpiredTokenException", AWS_ERROR_EXPIRED},
    };
    int status = call->status;

    for (size_t i = 0; status >= 400 && i < sizeof(known) / sizeof(known[0]);
         i++) {
        if (strcmp(call->error_type, known[i].type) == 0) {
            return known[i].error;
        }
    }
    if (status == 500 || (status >= 502 && status <= 504)) {
        return AWS_ERROR_TRANSIENT;
    }
    return status == 429 ? AWS_ERROR_THROTTLED : AWS_ERROR_OTHER;
}

bool aws_call_is_outage(const struct call *call)
{
    struct bytes body = buffer_view(&call->answer);
    enum aws_error error = aws_call_error(call);
    bool threw = call_field(call, "x-amz-function-error").data != NULL;
    struct bytes type = {0};

    if ((threw || call->status == 500) && json_valid(body)) {
        type = json_value_inside(json_value_find(body, "errorType"));
    }
    if (threw || type.len > 0) {
        return bytes_starts_with(type, bytes_text("Sandbox.")) ||
               bytes_starts_with(type, bytes_text("Runtime."));
    }
    return call->status == 0 || call->status == 408 || call->status >= 500 ||
           error == AWS_ERROR_THROTTLED || error == AWS_ERROR_TRANSIENT;
}

/* DynamoDB and EventBridge use status 400 for most errors. */
static const char *advice(const struct call *call, struct bytes type)
{
    const struct aws_credentials *credentials =
        call->backend->options.aws->credentials;

    if (call_denied(call) || bytes_contain_text(type, "AccessDenied") ||
        bytes_contain_text(type, "UnrecognizedClient") ||
        bytes_contain_text(type, "Signature") ||
        bytes_contain_text(type, "ExpiredToken")) {
        if (credentials == NULL) {
            return ": aws.credentials_file is not set, nor "
                   "aws.credentials_provider";
        }
        return credentials->provider.kind != AWS_PROVIDER_FILE
                   ? ": check the role's permissions and the region"
                   : ": check aws.credentials_file, the key's permissions and "
                     "the region";
    }
    if (call->status == 404 || bytes_contain_text(type, "NotFound")) {
        return ": check the name, the endpoint and the region";
    }
    return aws_call_error(call) == AWS_ERROR_THROTTLED
               ? ": the request was throttled"
               : "";
}

bool aws_call_failed(const struct call *call, char ret[CALL_FAILURE_BYTES_MAX])
{
    const struct aws_target *target = call->backend->options.aws;
    struct bytes type = bytes_text(call->error_type);

    if (target == NULL || call->status < 300 ||
        (target->service == AWS_NONE && !call_denied(call))) {
        return false;
    }
    if (target->service == AWS_DYNAMODB &&
        (bytes_equal_text(type, "ConditionalCheckFailedException") ||
         bytes_equal_text(type, "TransactionCanceledException"))) {
        return false;
    }
    (void)snprintf(ret,
                   CALL_FAILURE_BYTES_MAX,
                   "%s returned status %d%s%.*s%s%.100s%s",
                   aws_services[target->service].title,
                   call->status,
                   type.len > 0 ? " " : "",
                   (int)type.len,
                   (const char *)type.data,
                   target->resource[0] != '\0' ? " for " : "",
                   target->resource,
                   advice(call, type));
    return true;
}
