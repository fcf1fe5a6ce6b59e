/* SPDX-License-Identifier: Apache-2.0 */
/* Templates are evaluated with a placeholder account and region, which must
 * not reach a real service. */
#include "src/config/compile/compile_aws.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json_value.h"
#include "src/config/catalog/grounds.h"

#include <stdio.h>

#define SIGNING "httpConfig.authorizationConfig"

/* What a resource says about the function, table or bus that it calls. */
struct compile_aws_name {
    struct bytes name;
    struct bytes region;
    bool real; /* it is an ARN without the placeholder account */
};

int compile_aws_check(struct compile_context *c)
{
    struct bytes spec = c->resource->spec;
    struct bytes table = json_value_find(spec, "dynamodbConfig");
    AUTO_FREE char *endpoint =
        json_value_string(json_value_find(spec, "endpoint"));

    if (endpoint != NULL && !backend_endpoint_valid(endpoint)) {
        return compile_entry_refuse(c, "endpoint: " AWS_ENDPOINT_EXPECTED);
    }
    if (json_value_true(json_value_find(table, "useCallerCredentials"))) {
        return compile_entry_refuse(
            c,
            "dynamodbConfig.useCallerCredentials: must be false, because weir "
            "signs only with the node's credentials");
    }
    if (json_value_true(json_value_find(table, "versioned"))) {
        return compile_entry_refuse(
            c,
            "dynamodbConfig.versioned: must be false, because weir has no "
            "conflict detection or delta sync");
    }
    if (json_value_at(spec, SIGNING).len > 0 &&
        json_value_at(spec, SIGNING ".awsIamConfig.signingServiceName").len ==
            0) {
        return compile_entry_refuse(
            c, SIGNING ": AWS_IAM needs awsIamConfig.signingServiceName");
    }
    return 0;
}

/* arn:PARTITION:SERVICE:REGION:ACCOUNT:TYPE, then `separator` and the name. Any
 * other text is a name. Only AWS needs a whole ARN, for access to another
 * account. Not every emulator accepts one, so it is sent only with credentials.
 */
static struct compile_aws_name read_arn(struct compile_context *c,
                                        const char *text,
                                        char separator)
{
    struct compile_aws_name ret = {.name =
                                       bytes_text(text != NULL ? text : "")};
    struct bytes rest = ret.name;
    struct bytes part = {0};

    if (!bytes_starts_with(rest, bytes_text("arn:"))) {
        return ret;
    }
    for (int i = 0; i < 5; i++) {
        (void)bytes_split(&rest, ':', i == 3 ? &ret.region : &part);
    }
    ret.real = !bytes_equal_text(part, RESOURCE_ACCOUNT);
    if ((!ret.real || compile_entry_aws(c)->credentials == NULL) &&
        bytes_split(&rest, separator, &part)) {
        ret.name = rest.len > 0 ? rest : part;
    }
    return ret;
}

/* An endpoint of AWS accepts only its own region. */
static struct bytes choose_region(const struct aws_options *node,
                                  const char *url,
                                  struct compile_aws_name named)
{
    struct bytes of_host = aws_endpoint_region(url != NULL ? url : "");

    if (of_host.len > 0) {
        return of_host;
    }
    if (text_is_word(named.region, "-_.") &&
        (named.real || !bytes_equal_text(named.region, RESOURCE_REGION))) {
        return named.region;
    }
    return bytes_text(node->region != NULL ? node->region : RESOURCE_REGION);
}

static void set_target(struct compile_context *c,
                       enum aws_service service,
                       struct compile_aws_name named,
                       struct backend_options *backend)
{
    const struct aws_options *node = compile_entry_aws(c);
    AUTO_FREE char *resource = texts_string(named.name);
    struct aws_target target = {.service = service,
                                .resource = resource,
                                .credentials = node->credentials};

    text_copy(choose_region(node, backend->url, named),
              target.region,
              AWS_WORD_BYTES_MAX);
    if (service != AWS_NONE) {
        text_copy(bytes_text(aws_services[service].signing_name),
                  target.signing_name,
                  AWS_WORD_BYTES_MAX);
    }
    backend->aws = aws_target_copy(&target);
}

/* The resource's endpoint or else the node's, for free(); may be NULL. */
static char *find_endpoint(struct compile_context *c,
                           struct bytes spec,
                           enum aws_service service)
{
    const char *of_node = compile_entry_aws(c)->endpoints[service];
    char *own = json_value_string(json_value_find(spec, "endpoint"));

    return own != NULL || of_node == NULL ? own : alloc_text(of_node);
}

/* A qualifier stays in the name, because the SAM CLI refuses any query. */
void compile_aws_lambda(struct compile_context *c,
                        const struct resource *r,
                        struct backend_options *backend)
{
    AUTO_FREE char *endpoint = find_endpoint(c, r->spec, AWS_LAMBDA);
    AUTO_FREE char *arn = grounds_arn(r);
    struct compile_aws_name function = read_arn(c, arn, ':');

    if (backend->url != NULL) {
        return;
    }
    if (endpoint != NULL) {
        backend->url = aws_invoke_url(endpoint, function.name);
    }
    set_target(c, AWS_LAMBDA, function, backend);
}

static void use_table(struct compile_context *c,
                      struct bytes spec,
                      struct settings_hook *hook)
{
    struct bytes config = json_value_find(spec, "dynamodbConfig");
    AUTO_FREE char *name =
        json_value_string(json_value_find(config, "tableName"));
    struct compile_aws_name table =
        read_arn(c, hook->table != NULL ? hook->table : name, '/');

    if (!table.real) {
        table.region = json_value_inside(json_value_find(config, "awsRegion"));
    }
    if (hook->backend.url == NULL) {
        hook->backend.url = find_endpoint(c, spec, AWS_DYNAMODB);
    }
    set_target(c, AWS_DYNAMODB, table, &hook->backend);
}

static void use_bus(struct compile_context *c,
                    struct bytes spec,
                    struct backend_options *backend)
{
    AUTO_FREE char *arn =
        json_value_string(json_value_at(spec, "eventBridgeConfig.eventBusArn"));

    if (backend->url == NULL) {
        backend->url = find_endpoint(c, spec, AWS_EVENTBRIDGE);
    }
    if (backend->url != NULL) {
        set_target(c, AWS_EVENTBRIDGE, read_arn(c, arn, '/'), backend);
    }
}

static void use_signing(struct compile_context *c,
                        struct bytes spec,
                        struct backend_options *backend)
{
    struct bytes config = json_value_at(spec, SIGNING ".awsIamConfig");
    const struct compile_aws_name named = {
        .name = bytes_text(""),
        .region = json_value_inside(json_value_find(config, "signingRegion"))};

    set_target(c, AWS_NONE, named, backend);
    text_copy(json_value_inside(json_value_find(config, "signingServiceName")),
              backend->aws->signing_name,
              AWS_WORD_BYTES_MAX);
}

int compile_aws_hook(struct compile_context *c,
                     const struct resource *source,
                     struct settings_hook *hook)
{
    enum aws_service service =
        source != NULL ? grounds_service(source) : AWS_NONE;
    struct bytes spec = source != NULL ? source->spec : bytes_text("{}");

    if (hook->table != NULL && source != NULL && service != AWS_DYNAMODB) {
        return compile_entry_refuse(
            c, "table: the data source's type is not AMAZON_DYNAMODB");
    }
    if (hook->table != NULL || service == AWS_DYNAMODB) {
        use_table(c, spec, hook);
    } else if (service == AWS_LAMBDA && hook->unknown) {
        compile_aws_lambda(c, source, &hook->backend);
    } else if (service == AWS_EVENTBRIDGE && hook->channel == NULL) {
        use_bus(c, spec, &hook->backend);
    } else if (json_value_at(spec, SIGNING).len > 0) {
        use_signing(c, spec, &hook->backend);
    }
    return 0;
}
