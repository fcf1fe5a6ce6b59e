/* SPDX-License-Identifier: Apache-2.0 */
/* No message repeats a flag's value, which may be a secret. */
#include "src/config/migration/overrides.h"

#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"
#include "src/config/migration/foreign_type.h"
#include "src/node/common/backend.h"

#define CDK_DIGITS 8
#define PATHS_MAX 64 /* resources that declare the same function */
#define SCRATCH(name) \
    CLEANUP(buffer_wipe) struct buffer name = {.cap = SHAPE_BYTES_MAX}

struct overrides_entry {
    struct map_node node;
    struct overrides_entry *next;
    struct bytes value;
    struct texts paths;
    enum overrides_kind kind;
    bool unused;
    bool is_attribute; /* in `values` */
};

static const struct {
    const char *member;
    const char *flag;
    const char *noun;
    bool warns; /* if it names nothing; scripts pass these to any template */
} kinds[OVERRIDES_KINDS] = {
    {"parameters", "parameter", "parameter", false},
    {"ignore", "ignore", "resource", true},
    {"resources", "resource", "ignored resource", true},
    {"functions", "lambda", "function", true},
    {"dataSources", "data-source", "Event API data source", false},
    {"imports", "import", "evaluated Fn::ImportValue of", false},
};

static struct overrides_entry *put(struct overrides *o,
                                   struct map *map,
                                   struct bytes name)
{
    struct overrides_entry *e = (void *)map_find(map, name);

    if (e == NULL) {
        e = map_add(map, sizeof(*e), name);
        e->next = o->entries;
        o->entries = e;
    }
    return e;
}

static void add_flag(struct overrides *o,
                     enum overrides_kind kind,
                     const char *name,
                     struct bytes value)
{
    struct bytes key = bytes_text(name);
    struct overrides_entry *e;

    if (kind == OVERRIDES_RESOURCE) {
        const char *slash = strrchr(name, '/');
        const char *id = slash != NULL ? slash : name;

        e = put(o, &o->values, key);
        e->value = value;
        e->unused = e->is_attribute = strchr(id, '.') != NULL;
        key.len = (size_t)(id - name) + strcspn(id, ".");
    }
    e = put(o, &o->flags[kind], key);
    e->value = value;
    e->kind = kind;
    e->unused = true;
}

static bool is_url(struct bytes value)
{
    AUTO_FREE char *url = json_value_string(value);

    return url != NULL && backend_url_valid(url);
}

static int read_endpoints(struct overrides *o,
                          struct bytes object,
                          struct why *why)
{
    for (JSON_WALK(m, object); json_walk_next(&m);) {
        bool lambda = strcmp(m.name, "lambda") == 0;

        if (!lambda && strcmp(m.name, "dynamodb") != 0) {
            return why_set(
                why, RC_MALFORMED, "endpoints: expected lambda or dynamodb");
        }
        if (!is_url(m.value)) {
            return why_set(why,
                           RC_MALFORMED,
                           "--%s-endpoint: " AWS_ENDPOINT_EXPECTED,
                           m.name);
        }
        o->endpoints[lambda ? AWS_LAMBDA : AWS_DYNAMODB] = m.value;
    }
    return 0;
}

int overrides_read(struct overrides *o, struct bytes request, struct why *why)
{
    const char *names[OVERRIDES_KINDS + 2] = {[OVERRIDES_KINDS] = "endpoints"};
    struct bytes v[OVERRIDES_KINDS + 1];
    struct bytes item;
    struct json j;

    for (size_t i = 0; i < OVERRIDES_KINDS; i++) {
        names[i] = kinds[i].member;
    }
    (void)json_value_pick(request, names, v);
    for (size_t i = 0; i <= OVERRIDES_KINDS; i++) {
        JSON_WALK(m, v[i]);

        if (i != OVERRIDES_IGNORE && json_value_given(v[i]) && !m.is_object) {
            return why_set(
                why, RC_MALFORMED, "%s: expected an object", names[i]);
        }
        while (i != OVERRIDES_IGNORE && i < OVERRIDES_KINDS &&
               json_walk_next(&m)) {
            add_flag(o, (enum overrides_kind)i, m.name, m.value);
        }
    }
    item = v[OVERRIDES_IGNORE]; /* one ID, or a list */
    json_value_items(&j, item);
    do {
        AUTO_FREE char *id = json_value_string(item);

        if (id != NULL) {
            add_flag(o, OVERRIDES_IGNORE, id, item);
        }
    } while (json_value_item(&j, &item));
    return read_endpoints(o, v[OVERRIDES_KINDS], why);
}

void overrides_done(struct overrides *o)
{
    while (o->entries != NULL) {
        struct overrides_entry *e = o->entries;

        o->entries = e->next;
        texts_done(&e->paths);
        free(e);
    }
    for (size_t i = 0; i < OVERRIDES_KINDS; i++) {
        map_done(&o->flags[i]);
    }
    map_done(&o->values);
    map_done(&o->functions);
}

static struct bytes either(struct bytes first, struct bytes second)
{
    return first.len > 0 ? first : second;
}

static struct bytes take(const struct map *map,
                         struct bytes id,
                         const char *attribute)
{
    struct overrides_entry *e;
    SCRATCH(key);

    buffer_append(&key, id);
    buffer_printf(&key, "%s%s", attribute[0] != '\0' ? "." : "", attribute);
    e = key.len > 0 ? (void *)map_find(map, buffer_view(&key)) : NULL;
    if (e == NULL) {
        return bytes_of(NULL, 0);
    }
    e->unused = false;
    return e->value;
}

/* It goes on after a match, since a flag that loses still names something. */
static struct bytes search(const struct map *map,
                           const char *path,
                           const char *attribute)
{
    struct bytes found = {0};
    uint64_t digits;

    while (map->count > 0 && path != NULL) {
        struct bytes id = bytes_text(path);
        const char *slash = strchr(path, '/');

        found = either(found, take(map, id, attribute));
        if (id.len > CDK_DIGITS &&
            text_hex_u64(bytes_from(id, id.len - CDK_DIGITS), &digits)) {
            id.len -= CDK_DIGITS;
            found = either(found, take(map, id, attribute));
        }
        path = slash != NULL ? slash + 1 : NULL;
    }
    return found;
}

struct bytes overrides_named(struct overrides *o,
                             enum overrides_kind kind,
                             const char *name)
{
    return take(&o->flags[kind], bytes_text(name), "");
}

struct bytes overrides_find(struct overrides *o,
                            enum overrides_kind kind,
                            const char *path)
{
    return search(&o->flags[kind], path, "");
}

struct bytes overrides_value(struct overrides *o,
                             const char *path,
                             const char *attribute)
{
    (void)overrides_find(o, OVERRIDES_RESOURCE, path);
    return search(&o->values, path, attribute);
}

void overrides_declare(struct overrides *o, const char *arn, const char *path)
{
    const char *name = foreign_type_function(arn);
    struct texts *paths = &put(o, &o->functions, bytes_text(name))->paths;

    (void)overrides_named(o, OVERRIDES_FUNCTION, name);
    (void)overrides_find(o, OVERRIDES_FUNCTION, path);
    if (paths->count < PATHS_MAX && !texts_has(paths, bytes_text(path))) {
        texts_add(paths, bytes_text(path));
    }
}

static size_t common_len(const char *a, const char *b)
{
    size_t len = 0;

    while (a[len] != '\0' && a[len] == b[len]) {
        len++;
    }
    return len;
}

/* Add the paths of the function `name`. Several templates may each have one of
 * that name, and then the one nearest to `user` is meant. */
static void add_paths(const struct overrides *o,
                      const char *name,
                      const char *user,
                      struct texts *out)
{
    const struct overrides_entry *e =
        (void *)map_find(&o->functions, bytes_text(name));

    for (size_t i = 0; e != NULL && i < e->paths.count; i++) {
        const char *path = e->paths.items[i];
        bool hidden = false;

        for (size_t k = 0; k < e->paths.count && !hidden; k++) {
            const char *other = e->paths.items[k];

            hidden = common_len(other, user) > common_len(path, user) &&
                     strcmp(strrchr(other, '/'), strrchr(path, '/')) == 0;
        }
        if (!hidden) {
            texts_add(out, bytes_text(path));
        }
    }
}

static struct bytes url_by_id(struct bytes functions, const struct texts *paths)
{
    struct foreign_type f = foreign_type_of("AWS::Lambda::Function");
    struct bytes url = {0};

    for (size_t i = 0; url.len == 0 && i < paths->count; i++) {
        SCRATCH(arn);

        (void)foreign_type_print(
            &f, strrchr(paths->items[i], '/') + 1, "Arn", &arn);
        buffer_u8(&arn, '\0');
        url = grounds_url(functions, (const char *)arn.data);
    }
    return url;
}

static struct bytes url_by_flag(struct overrides *o,
                                const char *arn,
                                const char *user,
                                struct texts *ret_paths)
{
    const char *qualified = foreign_type_function(arn);
    AUTO_FREE char *name =
        texts_string(bytes_of(qualified, strcspn(qualified, ":")));
    struct bytes url =
        either(overrides_named(o, OVERRIDES_FUNCTION, arn),
               strcmp(name, qualified) != 0
                   ? overrides_named(o, OVERRIDES_FUNCTION, qualified)
                   : bytes_of(NULL, 0));

    add_paths(o, qualified, user, ret_paths);
    add_paths(o, name, user, ret_paths);
    for (size_t i = 0; i < ret_paths->count; i++) {
        url = either(
            url, overrides_find(o, OVERRIDES_FUNCTION, ret_paths->items[i]));
    }
    return either(url, overrides_find(o, OVERRIDES_FUNCTION, name));
}

static void print_functions(struct overrides *o,
                            const struct resource *r,
                            const char *path,
                            const struct bytes functions[2],
                            struct buffer *out)
{
    struct bytes own = json_value_find(r->spec, "functions");
    CLEANUP(texts_done) struct texts paths = {0};
    AUTO_FREE char *arn = grounds_arn(r);
    struct bytes url = {0};

    if (arn != NULL) {
        url = url_by_flag(o, arn, path, &paths);
        for (size_t i = 0; url.len == 0 && i < 2; i++) {
            url = either(grounds_url(functions[i], arn),
                         url_by_id(functions[i], &paths));
        }
        if (url.len == 0 && grounds_url(own, arn).len == 0) {
            url = url_by_id(own, &paths);
        }
    }
    if (url.len == 0) {
        json_edit_value(out, "functions", own);
        return;
    }
    json_edit_open(out, "functions", '{');
    json_edit_value(out, arn, url);
    buffer_u8(out, '}');
}

/* Print the settings without their own destination, and with `value` if any. */
static void redirect(struct bytes settings,
                     const char *name,
                     struct bytes value,
                     struct buffer *out)
{
    static const char *const destinations[] = {"url", "channel", NULL};

    if (settings.len + value.len > 0) {
        json_edit_open(out, "settings", '{');
        json_edit_others(out, settings, destinations);
        json_edit_value(out, name, value);
        buffer_u8(out, '}');
    }
}

int overrides_apply(struct overrides *o,
                    const struct resource *r,
                    const char *path,
                    const struct bytes functions[2],
                    struct buffer *out,
                    struct why *why)
{
    static const char *const last[] = {
        "settings", "functions", "endpoint", NULL};
    enum aws_service service = grounds_service(r);
    bool http = json_value_is(json_value_find(r->spec, "type"), "HTTP");
    struct bytes settings = json_value_find(r->spec, "settings");
    struct bytes flag =
        r->kind == RESOURCE_SOURCE
            ? either(overrides_find(o, OVERRIDES_SOURCE, path),
                     overrides_named(o, OVERRIDES_SOURCE, r->name))
            : bytes_of(NULL, 0);
    struct bytes endpoint = either(
        flag,
        either(o->endpoints[service], json_value_find(r->spec, "endpoint")));
    bool channel = service == AWS_EVENTBRIDGE &&
                   bytes_starts_with(flag, bytes_text("\"/"));

    if (flag.len > 0 && !http && service == AWS_NONE) {
        return why_set(
            why,
            RC_MALFORMED,
            "--data-source: a data source of this type calls nothing");
    }
    if (flag.len > 0 && !channel && !is_url(flag)) {
        return why_set(why,
                       RC_MALFORMED,
                       "--data-source: expected an http:// or https:// URL%s",
                       service == AWS_EVENTBRIDGE ? ", or /CHANNEL" : "");
    }
    buffer_u8(out, '{');
    json_edit_others(out, r->spec, last);
    /* Stored sources have the address in settings.url, and must not change. */
    if (channel || (http && flag.len > 0)) {
        redirect(settings, http ? "url" : "channel", flag, out);
        endpoint.len = 0;
    } else if (flag.len > 0) {
        redirect(settings, "url", bytes_of(NULL, 0), out);
    } else {
        json_edit_value(out, "settings", settings);
    }
    print_functions(o, r, path, functions, out);
    json_edit_value(out, "endpoint", endpoint);
    buffer_u8(out, '}');
    return out->overflowed ? why_set(why, RC_MALFORMED, "the result exceeds 4M")
                           : 0;
}

void overrides_accept_removed(struct overrides *o, const struct resource *r)
{
    CLEANUP(texts_done) struct texts paths = {0};
    AUTO_FREE char *arn = grounds_arn(r);

    if (arn != NULL) {
        (void)url_by_flag(o, arn, "", &paths);
    }
}

int overrides_check(const struct overrides *o,
                    struct texts *warnings,
                    struct why *why)
{
    for (const struct overrides_entry *e = o->entries; e != NULL; e = e->next) {
        AUTO_FREE char *name = e->unused ? texts_string(e->node.key) : NULL;

        if (name == NULL) {
            continue;
        }
        if (e->is_attribute) {
            (void)why_set(
                why,
                RC_NOT_FOUND,
                "--resource %.200s has no effect: no resource that weir "
                "creates and no output uses this attribute",
                name);
        } else {
            (void)why_set(
                why,
                RC_NOT_FOUND,
                "there is no %s '%.200s'; correct or remove that --%s",
                kinds[e->kind].noun,
                name,
                kinds[e->kind].flag);
        }
        if (!e->is_attribute && !kinds[e->kind].warns) {
            return RC_NOT_FOUND;
        }
        texts_add(warnings, bytes_text(why->text));
    }
    return 0;
}
