/* SPDX-License-Identifier: Apache-2.0 */
/* Properties are evaluated, checked against their shape, and then adapted by
 * the request's flags. */
#include "src/config/template/stack_wish.h"

#include "base/cleanup.h"
#include "proto/appsync/api_id.h"
#include "proto/auth/imported_key.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"
#include "src/config/catalog/grounds.h"
#include "src/config/catalog/member.h"
#include "src/config/migration/foreign_type.h"
#include "src/config/template/intrinsic.h"
#include "src/config/template/parameter.h"
#include "src/config/template/spelling.h"
#include "src/config/template/stack_ignored.h"

bool stack_wish_refuse(struct stack_scope *s,
                       const struct template_entry *e,
                       const char *sentence)
{
    struct bytes at =
        template_follow(json_value_find(e->body, "Properties"), sentence);
    /* Other errors are mistakes, for which skipping is bad advice. A missing
     * API may be a GraphQL API, which has no namespaces. */
    bool skippable =
        e->previous == NULL &&
        (bytes_contain_text(bytes_text(sentence), " support") ||
         bytes_contain_text(bytes_text(sentence), "source does not exist") ||
         (e->type != &resource_types[RESOURCE_NAMESPACE] &&
          bytes_contain_text(bytes_text(sentence), "no API")));

    return skippable ? template_fail(&s->template,
                                     at,
                                     "%s; --ignore %.200s skips this resource",
                                     sentence,
                                     stack_state_id(s, e))
                     : template_fail(&s->template, at, "%s", sentence);
}

static bool add_code(struct stack_scope *s,
                     struct bytes at,
                     struct bytes properties,
                     struct buffer *object)
{
    AUTO_FREE char *location =
        json_value_string(json_value_find(properties, "CodeS3Location"));
    AUTO_FREE char *copy =
        template_join(ASSETS_OF_RESOURCE, s->template.current->id, "");
    struct bytes code;

    if (location == NULL) {
        return template_fail(
            &s->template, at, "CodeS3Location: expected a string");
    }
    code = assets_find(&s->assets, copy);
    if (code.len > 0) {
        template_note(&s->template,
                      at,
                      "CodeS3Location: using the local file of the same name");
    } else {
        code = assets_find(&s->assets, location);
    }
    json_edit_value(object, "CodeHandlers", code);
    return code.len > 0 ||
           template_fail(&s->template,
                         at,
                         "CodeS3Location: '%.200s' is neither a file next to "
                         "the template nor an asset of its cloud assembly; "
                         "copy it next to the template",
                         location);
}

/* Its Properties and its Metadata.Weir as one object, without what says which
 * resource it is. */
static bool gather(struct stack_scope *s,
                   const struct template_entry *e,
                   enum resource_kind kind,
                   const struct bytes said[2],
                   struct buffer *object)
{
    static const char *const id[] = {"Id", NULL};
    const char *apart[3] = {0};
    size_t count = 0;

    if (resource_types[kind].place != RESOURCE_ALONE) {
        apart[count++] = "ApiId";
    }
    if (kind == RESOURCE_NAMESPACE || kind == RESOURCE_KEY) {
        apart[count++] = kind == RESOURCE_KEY ? "ApiKeyId" : "CodeS3Location";
    }
    buffer_u8(object, '{');
    json_edit_others(object, said[0], apart);
    json_edit_others(object, said[1], id);
    if (kind == RESOURCE_NAMESPACE &&
        json_value_find(said[0], "CodeS3Location").len > 0 &&
        !add_code(s,
                  json_value_at(e->body, "Properties.CodeS3Location"),
                  said[0],
                  object)) {
        return false;
    }
    buffer_u8(object, '}');
    return !object->overflowed ||
           template_fail(&s->template, e->body, "the result exceeds 4M");
}

static bool keep(struct stack_scope *s,
                 struct template_entry *e,
                 struct resource wish)
{
    struct why why;
    TEMPLATE_SCRATCH(spec);

    if (wish.kind == RESOURCE_API || wish.kind == RESOURCE_SOURCE) {
        const struct bytes functions[] = {
            json_value_find(buffer_view(&s->metadata), "Functions"),
            json_value_find(buffer_view(&s->stack->root->metadata),
                            "Functions")};

        if (overrides_apply(
                &s->run->overrides, &wish, e->path, functions, &spec, &why) !=
            0) {
            return template_fail(&s->template, e->body, "%s", why.text);
        }
        if (!stack_ignored_guard_host(s, e, &spec)) {
            return false;
        }
        wish.spec = buffer_view(&spec);
    }
    e->made = resource_new(&wish);
    return true;
}

static bool is_id(const char *id)
{
    struct channel_name name;

    return channel_name_parse(bytes_text(id), &name) == 0 &&
           name.namespace_len == strlen(id) &&
           strlen(id) < CHANGE_NAME_BYTES_MAX;
}

/* Name it and keep it. What has no name among its properties keeps the one that
 * it was given first. */
static bool finish(struct stack_scope *s,
                   struct template_entry *e,
                   struct resource wish,
                   struct bytes own)
{
    const char *named = resource_types[wish.kind].named;
    AUTO_FREE char *name =
        json_value_word(named != NULL ? json_value_find(wish.spec, named)
                                      : json_value_find(own, "Id"));
    char drawn[CHANGE_NAME_BYTES_MAX];
    const struct member_entry *before = e->previous;

    if (named == NULL && name != NULL && !is_id(name) &&
        !(wish.kind == RESOURCE_KEY && imported_key_is_id(name))) {
        return template_fail(&s->template,
                             json_value_at(e->body, "Metadata.Weir.Id"),
                             "Id: not a valid ID");
    }
    if (name != NULL) {
        wish.name = name;
    } else if (before != NULL && before->resource.kind == wish.kind &&
               strcmp(before->resource.api, wish.api) == 0) {
        wish.name = before->resource.name;
    } else {
        change_name(s->run->change, wish.kind, drawn);
        wish.name = drawn;
    }
    return keep(s, e, wish);
}

static bool work_out(struct template *t, struct bytes value, struct buffer *out)
{
    return intrinsic_value(t, value, out) &&
           (!json_value_given(buffer_view(out)) ||
            json_value_type(buffer_view(out)) == JSON_OBJECT_BEGIN ||
            template_fail(t, value, "expected an object"));
}

/* Anybody can guess a placeholder, and could sign tokens with it. */
static bool check_secrets(struct template *t, struct bytes written)
{
    bool good = true;

    for (JSON_WALK(m, written); good && json_walk_next(&m);) {
        struct texts others = t->placeholders;
        TEMPLATE_SCRATCH(value);

        if (!bytes_ends_with(bytes_text(m.name), bytes_text("secrets"))) {
            good = check_secrets(t, m.value);
            continue;
        }
        t->placeholders = (struct texts){0};
        good =
            intrinsic_value(t, m.value, &value) &&
            (t->placeholders.count == 0 ||
             template_fail(t,
                           m.value,
                           "a secret needs the real value of an ignored "
                           "resource: set it with --resource %.200s=VALUE",
                           template_short_path(t, t->placeholders.items[0])));
        texts_done(&t->placeholders);
        t->placeholders = others;
    }
    return good;
}

static bool read_as(struct stack_scope *s,
                    struct template_entry *e,
                    enum resource_kind kind)
{
    const struct resource_type *type = &resource_types[kind];
    struct bytes written = json_value_find(e->body, "Properties");
    struct resource wish = {.kind = kind, .api = "", .stack = s->stack->name};
    struct template *t = &s->template;
    AUTO_FREE char *api = NULL;
    struct why why;
    TEMPLATE_SCRATCH(properties);
    TEMPLATE_SCRATCH(own);
    TEMPLATE_SCRATCH(object);
    TEMPLATE_SCRATCH(spec);

    if (!work_out(t, written, &properties) ||
        !work_out(t, json_value_at(e->body, "Metadata.Weir"), &own) ||
        !check_secrets(t, json_value_at(e->body, "Metadata.Weir.Settings")) ||
        !check_secrets(t, json_value_find(written, "Settings")) ||
        !gather(s,
                e,
                kind,
                (struct bytes[]){buffer_view(&properties), buffer_view(&own)},
                &object)) {
        return false;
    }
    if (shape_read(
            type->shape, buffer_view(&object), SHAPE_TEMPLATE, &spec, &why) !=
        0) {
        return stack_wish_refuse(s, e, why.text);
    }
    if (type->place != RESOURCE_ALONE) {
        struct bytes id = json_value_find(buffer_view(&properties), "ApiId");

        wish.api = api =
            json_value_string(id.len == 0 && kind == RESOURCE_SINK
                                  ? bytes_text("\"" API_ID_DEFAULT "\"")
                                  : id);
    }
    if (wish.api == NULL) {
        return template_fail(t, written, "ApiId: expected an API ID");
    }
    wish.spec = buffer_view(&spec);
    return finish(s, e, wish, buffer_view(&own));
}

void stack_wish_match(struct stack_scope *s)
{
    for (size_t i = 0; i < s->stack->before_index.count; i++) {
        const struct member_entry *m = (void *)s->stack->before_index.items[i];
        const char *id = stack_state_local(s, m->logical_id);
        struct template_entry *e =
            id != NULL ? template_find(&s->template, TEMPLATE_RESOURCES, id)
                       : NULL;

        if (e != NULL) {
            e->previous = m;
        } else if (id != NULL && !stack_state_retains(s, m)) {
            AUTO_FREE char *outer =
                texts_string(bytes_of(id, strcspn(id, "/")));

            e = template_find(&s->template, TEMPLATE_RESOURCES, outer);
            if (e != NULL) {
                e->previous_inside = m;
            }
        }
    }
}

enum resource_kind stack_wish_kind(const struct template_entry *e)
{
    struct bytes type = json_value_find(e->body, "Type");
    enum resource_kind kind = 0;

    while (kind < RESOURCE_KINDS &&
           (resource_types[kind].type == NULL ||
            !json_value_is(type, resource_types[kind].type))) {
        kind++;
    }
    return kind;
}

bool stack_wish_read(struct stack_scope *s, struct template_entry *e)
{
    AUTO_FREE char *type = json_value_string(json_value_find(e->body, "Type"));
    enum resource_kind kind = stack_wish_kind(e);
    struct template *t = &s->template;
    bool certain;
    TEMPLATE_SCRATCH(api);

    if (type == NULL) {
        return template_fail(t, e->body, "a resource needs a Type");
    }
    certain = stack_ignored_by_flag(s, e) || foreign_type_is_graphql(type);
    if (certain || kind == RESOURCE_KINDS) {
        return stack_ignored_skip(s, e, type, certain);
    }
    if (!spelling_check_resource(t, e->body, true) ||
        !intrinsic_value(t, json_value_at(e->body, "Properties.ApiId"), &api)) {
        return false;
    }
    if (bytes_starts_with(buffer_view(&api),
                          bytes_text("\"" FOREIGN_API_PREFIX))) {
        return stack_ignored_skip(s, e, type, true);
    }
    e->type = &resource_types[kind];
    if (!read_as(s, e, kind)) {
        return false;
    }
    for (size_t i = 0; i < t->placeholders.count; i++) {
        stack_ignored_report(s, e, t->placeholders.items[i]);
    }
    return true;
}

static bool print_output(struct template *t,
                         const struct template_entry *e,
                         const char *name,
                         struct bytes at,
                         struct buffer *text)
{
    const struct template_values *outputs = &e->nested->outputs;
    const char *output = strncmp(name, "Outputs.", 8) == 0 ? name + 8 : "";

    t->work_bytes += outputs->values.len;
    return template_inherit(t, buffer_view(&outputs->caveats), output, at) &&
           (json_value_text(
                json_value_find(buffer_view(&outputs->values), output), text) ||
            template_fail(
                t, at, "%.100s has no attribute '%.100s'", e->id, name));
}

enum stack_wish_part { PART_ARN, PART_NAME, PART_DNS, PART_KEY, PART_NODE };

static const struct {
    enum resource_kind kind;
    enum stack_wish_part part;
    const char *name; /* "": Ref */
} attributes[] = {
    {RESOURCE_API, PART_ARN, ""},
    {RESOURCE_API, PART_ARN, "ApiArn"},
    {RESOURCE_API, PART_NAME, "ApiId"},
    {RESOURCE_API, PART_DNS, "Dns.Http"},
    {RESOURCE_API, PART_DNS, "Dns.Realtime"},
    {RESOURCE_NAMESPACE, PART_ARN, ""},
    {RESOURCE_NAMESPACE, PART_ARN, "ChannelNamespaceArn"},
    {RESOURCE_KEY, PART_ARN, ""},
    {RESOURCE_KEY, PART_ARN, "Arn"},
    {RESOURCE_KEY, PART_KEY, "ApiKey"},
    {RESOURCE_KEY, PART_KEY, "ApiKeyId"},
    {RESOURCE_SOURCE, PART_ARN, ""},
    {RESOURCE_SOURCE, PART_ARN, "DataSourceArn"},
    {RESOURCE_SOURCE, PART_NAME, "Name"},
    {RESOURCE_DOMAIN, PART_NAME, ""},
    {RESOURCE_DOMAIN, PART_NAME, "DomainName"},
    {RESOURCE_DOMAIN, PART_ARN, "DomainNameArn"},
    {RESOURCE_DOMAIN, PART_NODE, "AppSyncDomainName"},
    {RESOURCE_DOMAIN, PART_NAME, "HostedZoneId"},
    {RESOURCE_ASSOCIATION, PART_NAME, ""},
    {RESOURCE_ASSOCIATION, PART_NAME, "ApiAssociationIdentifier"},
    {RESOURCE_SINK, PART_NAME, ""},
    {RESOURCE_FUNCTION, PART_NAME, ""},
};

/* For free(); NULL if the resource has none. A key is its own ID, except in
 * the properties of a created resource, which exports and monitors show, and in
 * a stack with keyIds. */
static char *key_of(const struct stack_scope *s,
                    const struct resource *wish,
                    const char *attribute)
{
    const struct resource *stored =
        catalog_same(&s->run->change->catalog, wish);
    const struct template_entry *user = s->template.current;
    bool is_id = strcmp(attribute, "ApiKey") != 0;

    if (stored == NULL || wish->kind != RESOURCE_KEY) {
        return NULL;
    }
    if (is_id && (user == NULL || user->type == NULL)) {
        is_id = s->stack->key_ids.used = s->stack->key_ids.allowed;
    }
    return is_id ? texts_string(bytes_text(wish->name))
                 : json_value_string(json_value_find(stored->made, "key"));
}

static bool print_own(struct stack_scope *s,
                      const struct template_entry *e,
                      const char *name,
                      struct bytes at,
                      struct buffer *text)
{
    const size_t count = sizeof(attributes) / sizeof(attributes[0]);
    const struct resource *wish = e->made;
    AUTO_FREE char *key = key_of(s, wish, name);
    struct resource named = *wish;
    size_t i = 0;

    while (i < count && (attributes[i].kind != wish->kind ||
                         strcmp(attributes[i].name, name) != 0)) {
        i++;
    }
    if (i == count) {
        return template_fail(
            &s->template, at, "%.100s has no attribute '%.100s'", e->id, name);
    }
    switch (attributes[i].part) {
    case PART_ARN:
        named.name = key != NULL ? key : wish->name;
        resource_arn(&named, text);
        break;
    case PART_NAME:
        buffer_text(text, wish->name);
        break;
    case PART_DNS:
        change_dns(s->run->change, wish->name, text);
        break;
    case PART_KEY:
        buffer_text(text, key != NULL ? key : "");
        break;
    case PART_NODE:
        change_dns(s->run->change, API_ID_DEFAULT, text);
        break;
    }
    return true;
}

bool stack_wish_attribute(void *scope,
                          const struct template_entry *e,
                          const char *name,
                          struct bytes at,
                          struct buffer *out)
{
    struct stack_scope *s = scope;
    TEMPLATE_SCRATCH(text);
    bool good;

    if (e->nested != NULL && name[0] == '\0') {
        return parameter_print(&e->nested->template, "AWS::StackId", at, out);
    }
    good = e->made != NULL     ? print_own(s, e, name, at, &text)
           : e->nested != NULL ? print_output(&s->template, e, name, at, &text)
                               : stack_ignored_print(s, e, name, at, &text);
    s->template.work_bytes += e->body.len;
    json_value_quote(buffer_view(&text), out);
    return good;
}

static void remark_endpoint(struct stack_scope *s,
                            const struct template_entry *e)
{
    const struct aws_options *node = s->run->change->world->aws;
    enum aws_service service =
        grounds_lacks_endpoint(&s->run->change->catalog, e->made);
    AUTO_FREE char *arn = grounds_arn(e->made);
    struct template *t = &s->template;

    if (node != NULL && node->endpoints[service] != NULL) {
        return;
    }
    if (service == AWS_LAMBDA && arn != NULL) {
        template_warn(t,
                      e->body,
                      "no URL is configured for %.200s, so calls to it fail: "
                      "use --lambda-endpoint URL or --lambda %.100s=URL",
                      arn,
                      foreign_type_function(arn));
    } else if (service == AWS_DYNAMODB) {
        template_warn(
            t, e->body, "calls to DynamoDB fail: use --dynamodb-endpoint URL");
    } else if (service == AWS_EVENTBRIDGE) {
        template_warn(
            t,
            e->body,
            "PutEvents fails: use --data-source %.100s=URL or =/CHANNEL",
            e->made->name);
    }
}

void stack_wish_remark(struct stack_scope *s, const struct template_entry *e)
{
    const struct resource *wish = e->made;
    struct bytes written = json_value_find(e->body, "Properties");
    struct change trial = {.world = s->run->change->world};
    struct template *t = &s->template;

    remark_endpoint(s, e);
    stack_ignored_report_roles(s, e);
    if (wish->kind == RESOURCE_API &&
        member_find(&s->stack->before_index, wish) == NULL &&
        change_needs_host(s->run->change, wish)) {
        template_note(t,
                      e->body,
                      "Dns.Http ends in /apis/ID, which some clients drop, "
                      "such as AWS's Swift client: set admin.dns to *.DOMAIN "
                      "to give each API a host name");
    }
    /* An earlier release stored it, so change_put() lets it pass. */
    if (!change_check_tags(&trial, wish, NULL)) {
        template_warn(t, written, "ignored: %s", trial.why.text);
    }
    if (json_value_at(wish->spec, "eventConfig.logConfig").len > 0) {
        template_note(t,
                      json_value_at(written, "EventConfig.LogConfig"),
                      "LogConfig is ignored: nodes log to standard error");
    }
    if (json_value_find(wish->spec, "certificateArn").len > 0) {
        template_note(
            t,
            json_value_find(written, "CertificateArn"),
            "CertificateArn is ignored: tls.certificate must cover this name");
    }
}
