/* SPDX-License-Identifier: Apache-2.0 */
/* A stack is more than its Event API, so other services' resources are ignored.
 * An unknown type that may be part of an Event API is refused. */
#include "src/config/template/stack_ignored.h"

#include "base/alloc.h"
#include "base/input/meant.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/config/catalog/grounds.h"
#include "src/config/migration/foreign_type.h"
#include "src/config/template/intrinsic.h"
#include "src/config/template/spelling.h"
#include "src/config/template/stack_export.h"
#include "src/node/config/auth_rules.h"

#include <stdio.h>

bool stack_ignored_by_flag(struct stack_scope *s,
                           const struct template_entry *e)
{
    return overrides_find(&s->run->overrides, OVERRIDES_IGNORE, e->path).len >
           0;
}

static struct bytes property(const struct template_entry *e, const char *name)
{
    return json_value_find(json_value_find(e->body, "Properties"), name);
}

/* `*ret` is NULL if the value is absent, empty or unknown. */
static bool evaluate(struct template *t,
                     const struct template_entry *e,
                     struct bytes value,
                     char **ret)
{
    const struct template_entry *asking = t->current;
    TEMPLATE_SCRATCH(json);
    bool good;

    t->current = e;
    good = intrinsic_value(t, value, &json);
    t->current = asking;
    *ret = good && !json_value_is(buffer_view(&json), "")
               ? json_value_word(buffer_view(&json))
               : NULL;
    return good || t->unknown;
}

/* A web ACL can restrict who reaches an Event API, and weir cannot enforce it.
 */
static bool check_firewall(struct stack_scope *s,
                           const struct template_entry *e)
{
    AUTO_FREE char *arn = NULL;

    if (!evaluate(&s->template, e, property(e, "ResourceArn"), &arn)) {
        return false;
    }
    return arn == NULL || !bytes_contain_text(bytes_text(arn), ":apis/") ||
           bytes_contain_text(bytes_text(arn), ":apis/" FOREIGN_API_PREFIX) ||
           template_fail(&s->template,
                         e->body,
                         "weir cannot enforce a web ACL: put its rules into a "
                         "proxy or firewall, and pass --ignore %.200s",
                         stack_state_id(s, e));
}

bool stack_ignored_skip(struct stack_scope *s,
                        const struct template_entry *e,
                        const char *type,
                        bool certain)
{
    const char *meant = certain ? NULL : spelling_of_type(type);
    const struct member_entry *before =
        e->previous != NULL ? e->previous : e->previous_inside;
    struct template *t = &s->template;

    if (meant != NULL) {
        return template_fail(t,
                             e->body,
                             "unknown resource type %.100s; did you mean '%s'?",
                             type,
                             meant);
    }
    if (before != NULL && !stack_state_retains(s, before)) {
        return template_fail(t,
                             e->body,
                             "skipping this resource would delete the %s "
                             "%.100s; to delete that, remove %.100s from the "
                             "template",
                             resource_types[before->resource.kind].word,
                             before->resource.name,
                             e->id);
    }
    if (!certain && (text_starts_nocase(bytes_text(type), "AWS::AppSync::") ||
                     text_starts_nocase(bytes_text(type), "Weir::") ||
                     meant_is_near(bytes_text(type), STACK_NESTED_TYPE) ||
                     meant_is_near(bytes_text(type), STACK_APPLICATION_TYPE))) {
        return template_fail(
            t,
            e->body,
            "unsupported resource type %.100s; use --ignore %.200s to skip it",
            type,
            stack_state_id(s, e));
    }
    if (!certain && !s->run->change->world->stands_in_for_pools &&
        strcmp(type, "AWS::WAFv2::WebACLAssociation") == 0 &&
        !check_firewall(s, e)) {
        return false;
    }
    template_note(t, e->body, "%.100s is ignored", type);
    return stack_ignored_by_flag(s, e) ||
           spelling_check_resource(t, e->body, false);
}

/* Whether a function of the catalog is named after the logical ID. */
static bool has_backend(const struct stack_scope *s,
                        const struct template_entry *e,
                        const struct foreign_type *f)
{
    TEMPLATE_SCRATCH(arn);
    TEMPLATE_SCRATCH(spec);

    (void)foreign_type_print(f, e->id, "Arn", &arn);
    buffer_text(&spec, "{\"lambdaConfig\":{");
    json_edit_string(&spec, "lambdaFunctionArn", buffer_view(&arn));
    buffer_text(&spec, "}}");
    return grounds_function(&s->run->change->catalog,
                            &(struct resource){.spec = buffer_view(&spec)})
        .known;
}

static bool is_function(const struct foreign_type *f)
{
    return f->role == FOREIGN_FUNCTION || f->role == FOREIGN_QUALIFIER;
}

/* Add an alias to a function's name. A version has no number before it is
 * deployed, so it stands for the function itself. */
static bool qualify(struct template *t,
                    const struct template_entry *e,
                    struct bytes written,
                    char **name)
{
    AUTO_FREE char *alias = NULL;
    bool good = evaluate(t, e, written, &alias);

    if (alias != NULL && *name != NULL) {
        char *whole = template_join(*name, ":", alias);

        free(*name);
        *name = whole;
    }
    return good;
}

/* `*ret` is NULL if only the logical ID is known. */
static bool find_name(struct stack_scope *s,
                      const struct template_entry *e,
                      const struct foreign_type *f,
                      char **ret)
{
    struct bytes written;

    *ret = json_value_string(overrides_value(&s->run->overrides, e->path, ""));
    if (*ret != NULL || f->named == NULL) {
        return true;
    }
    written = property(e, f->named);
    if (is_function(f) && json_value_type(written) == JSON_OBJECT_BEGIN &&
        has_backend(s, e, f)) {
        return true;
    }
    return evaluate(&s->template, e, written, ret) &&
           (f->role != FOREIGN_QUALIFIER ||
            qualify(&s->template, e, property(e, "Name"), ret));
}

static bool print_derived(struct stack_scope *s,
                          const struct template_entry *e,
                          const struct foreign_type *f,
                          const char *attribute,
                          struct buffer *text)
{
    struct template *t = &s->template;
    AUTO_FREE char *name = NULL;
    bool good = find_name(s, e, f, &name);
    bool known = name != NULL || is_function(f);
    bool by_name;

    name = name != NULL ? name : alloc_text(e->id);
    if (is_function(f)) {
        overrides_declare(&s->run->overrides, name, e->path);
    }
    if (f->role == FOREIGN_FUNCTION && strcmp(attribute, "Alias") == 0) {
        struct bytes own = property(e, "AutoPublishAlias");

        t->work_bytes += t->globals.len;
        good = good &&
               qualify(t,
                       e,
                       own.len > 0 ? own
                                   : json_value_at(t->globals,
                                                   "Function.AutoPublishAlias"),
                       &name);
        attribute = "Arn";
    } else if (f->role == FOREIGN_FUNCTION &&
               strcmp(attribute, "Version") == 0) {
        attribute = "Arn";
    }
    by_name =
        foreign_type_print(f, name, attribute, text) || attribute[0] == '\0';
    if (!(by_name && known) && f->role != FOREIGN_UNUSED) {
        AUTO_FREE char *key = template_join(e->path, ".", attribute);

        template_use_placeholder(t, by_name ? e->path : key);
    }
    return good;
}

/* Whether the entry that is being evaluated gets the values of logicalIds
 * (stack_export.h). An API or data source needs real names, and loses nothing
 * in an update. Outputs follow the resources, or stay for their importers. */
static bool wants_logical_id(const struct stack_scope *s)
{
    const struct template_entry *user = s->template.current;
    const struct stack *stack = s->stack;

    if (!stack->logical_ids.allowed || user == NULL) {
        return false;
    }
    if (user->type != NULL) {
        return user->type != &resource_types[RESOURCE_API] &&
               user->type != &resource_types[RESOURCE_SOURCE];
    }
    return json_value_find(user->body, "Value").len > 0 && /* an output */
           (stack->logical_ids.used ||
            stack_export_is_used(&s->run->change->catalog, stack->stored));
}

static void keep_logical_id(struct stack_scope *s,
                            const struct template_entry *e,
                            const struct foreign_type *f,
                            const char *attribute,
                            struct buffer *text)
{
    AUTO_FREE char *function = json_value_string(property(e, "FunctionName"));
    const char *dot = attribute[0] != '\0' ? "." : "";
    AUTO_FREE char *path = template_join(e->path, dot, attribute);
    TEMPLATE_SCRATCH(old);

    if (strcmp(f->type, "AWS::Lambda::Function") == 0 ||
        strcmp(f->type, "AWS::Lambda::Alias") == 0) {
        (void)foreign_type_print(f,
                                 function != NULL ? function : e->id,
                                 dot[0] != '\0' ? "Arn" : "",
                                 &old);
    } else {
        buffer_printf(&old, "%s%s%s", e->id, dot, attribute);
    }
    if (!bytes_equal(buffer_view(&old), buffer_view(text))) {
        buffer_clear(text);
        buffer_append(text, buffer_view(&old));
        template_use_placeholder(&s->template, path);
        s->stack->logical_ids.used = true;
    }
}

bool stack_ignored_print(struct stack_scope *s,
                         const struct template_entry *e,
                         const char *name,
                         struct bytes at,
                         struct buffer *text)
{
    AUTO_FREE char *type = json_value_string(json_value_find(e->body, "Type"));
    struct foreign_type f = foreign_type_of(type != NULL ? type : "");
    struct bytes given = overrides_value(&s->run->overrides, e->path, name);
    AUTO_FREE char *value = json_value_string(given);

    /* Stored specs have this form, and another would count as an update. */
    if (given.len == 0 && f.role == FOREIGN_UNUSED &&
        s->template.current != NULL && s->template.current->type != NULL) {
        buffer_printf(text, "%s%s%s", e->id, name[0] != '\0' ? "." : "", name);
        return true;
    }
    if (given.len == 0) {
        bool good = print_derived(s, e, &f, name, text);

        if (good && wants_logical_id(s)) {
            keep_logical_id(s, e, &f, name, text);
        }
        return good;
    }
    if (value == NULL) {
        return template_fail(
            &s->template, at, "the value of %.200s is not a string", e->id);
    }
    if (is_function(&f)) {
        overrides_declare(&s->run->overrides, value, e->path);
    }
    buffer_text(text, value);
    return true;
}

void stack_ignored_accept_flags(struct stack_scope *s,
                                const struct template_entry *e)
{
    AUTO_FREE char *type = json_value_string(json_value_find(e->body, "Type"));
    struct foreign_type f = foreign_type_of(type != NULL ? type : "");
    struct overrides *o = &s->run->overrides;
    AUTO_FREE char *name = NULL;

    (void)overrides_find(o, OVERRIDES_RESOURCE, e->path);
    /* A name that cannot be evaluated is one that no flag can match. */
    if (is_function(&f) && o->flags[OVERRIDES_FUNCTION].count > 0) {
        (void)find_name(s, e, &f, &name);
        overrides_declare(o, name != NULL ? name : e->id, e->path);
    } else if (e->state == TEMPLATE_FALSE &&
               strcmp(f.type, resource_types[RESOURCE_SOURCE].type) == 0) {
        (void)find_name(s, e, &f, &name);
        (void)overrides_find(o, OVERRIDES_SOURCE, e->path);
        (void)overrides_named(o, OVERRIDES_SOURCE, name != NULL ? name : e->id);
    }
}

bool stack_ignored_property(void *scope, const char *property)
{
    const struct stack_scope *s = scope;

    return strcmp(property, "ServiceRoleArn") == 0 ||
           strcmp(property, "CloudWatchLogsRoleArn") == 0 ||
           strcmp(property, "CertificateArn") == 0 ||
           (strcmp(property, "UserPoolId") == 0 &&
            s->run->change->world->stands_in_for_pools);
}

bool stack_ignored_guard_host(struct stack_scope *s,
                              const struct template_entry *e,
                              struct buffer *spec)
{
    struct bytes json = buffer_view(spec);
    struct bytes url =
        json_value_inside(json_value_at(json, "httpConfig.endpoint"));
    struct template *t = &s->template;
    struct bytes host = {0};
    bool invented = bytes_starts_with(url, bytes_text(FOREIGN_URL));

    for (int i = 0; i < 3; i++) {
        (void)bytes_split(&url, '/', &host);
    }
    for (size_t i = 0; host.len > 0 && i < t->placeholders.count; i++) {
        const char *slash = strrchr(t->placeholders.items[i], '/');

        invented =
            invented || (slash != NULL && bytes_contain_text(host, slash + 1));
    }
    if (!invented || t->placeholders.count == 0 ||
        json_value_at(json, "settings.url").len +
                json_value_find(json, "endpoint").len >
            0) {
        return true;
    }
    template_warn(t,
                  e->body,
                  "its address comes from an ignored resource, so calls to it "
                  "fail: use --data-source %.200s=URL",
                  e->id);
    texts_done(&t->placeholders);
    spec->len--;
    buffer_text(spec, ",\"endpoint\":\"" FOREIGN_URL "\"}");
    return !spec->overflowed ||
           template_fail(t, e->body, "the result exceeds 4M");
}

void stack_ignored_report(struct stack_scope *s,
                          const struct template_entry *e,
                          const char *path)
{
    struct template *t = &s->template;
    const char *key = template_short_path(&s->stack->root->template, path);
    const char *slash = strrchr(path, '/');
    AUTO_FREE char *as_pool = template_join(
        "\"userPoolId\":\"", slash != NULL ? slash + 1 : path, "\"");

    if (s->run->change->world->stands_in_for_pools &&
        bytes_contain_text(e->made->spec, as_pool)) {
        template_note(t,
                      e->body,
                      "this development node stands in for the user pool "
                      "%.200s: 'weir dev token' prints a token",
                      key);
    } else if (json_value_at(e->made->spec, "settings.url").len +
                       json_value_at(e->made->spec, "settings.channel").len ==
                   0 ||
               e->made->kind != RESOURCE_SOURCE) {
        template_warn(t,
                      e->body,
                      "%.150s has no value, so its name is used: set one with "
                      "--resource %.200s=VALUE%s",
                      key,
                      key,
                      key == path ? " when you apply that stack" : "");
    }
}

/* An admin's key is valid for every API, but is not meant for its clients,
 * except on a development node. */
static bool has_access_key(const struct change_world *world,
                           const struct api *api)
{
    const struct auth_accounts *keys = &world->auth->access_keys;

    for (size_t i = 0; i < keys->count; i++) {
        if (world->stands_in_for_pools
                ? auth_rules_opens(&keys->items[i], api)
                : auth_rules_lists_api(&keys->items[i].apis, api)) {
            return true;
        }
    }
    return false;
}

void stack_ignored_report_roles(struct stack_scope *s,
                                const struct template_entry *e)
{
    const struct change_world *world = s->run->change->world;
    const struct resource *r = e->made;
    struct bytes providers =
        json_value_at(r->spec, "eventConfig.authProviders");
    AUTO_FREE char *name = json_value_string(json_value_find(r->spec, "name"));
    struct api api = {.name = name};

    if (r->kind != RESOURCE_API || world->auth == NULL ||
        (grounds_modes(providers) & AUTH_BIT(AUTH_AWS_IAM)) == 0) {
        return;
    }
    if (strcmp(r->name, API_ID_DEFAULT) != 0) {
        (void)snprintf(api.id, sizeof(api.id), "%s", r->name);
    }
    for (size_t i = 0; i < world->auth->iam_provider_count; i++) {
        if (auth_rules_lists_api(&world->auth->iam_providers[i].apis, &api)) {
            return;
        }
    }
    if (has_access_key(world, &api)) {
        template_note(&s->template,
                      e->body,
                      "AWS_IAM accepts only the node's access keys: roles and "
                      "identity pools need an auth.iam.provider");
    } else {
        template_warn(&s->template,
                      e->body,
                      "AWS_IAM clients are refused, because weir cannot verify "
                      "the credentials of a role: list this API in apis of an "
                      "auth.iam.provider, or in weir_apis of an access key");
    }
}
