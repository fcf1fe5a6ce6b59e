/* SPDX-License-Identifier: Apache-2.0 */
/* As in CloudFormation, an export is neither changed nor deleted while it is
 * imported: with an API would go what other stacks have put into it. */
#include "src/config/template/stack_export.h"

#include "proto/json/json_value.h"

static void remember(struct texts *imports, const char *name)
{
    for (size_t i = 0; i < imports->count; i++) {
        if (strcmp(imports->items[i], name) == 0) {
            return;
        }
    }
    texts_add(imports, bytes_text(name));
}

/* A search that is much faster than parsing. An escape may hide the name. */
static bool may_mention(struct bytes json, const char *name)
{
    return bytes_contain_text(json, name) || bytes_contain_text(json, "\\");
}

struct bytes stack_export_find(void *stack, const char *name)
{
    struct stack *s = stack;

    catalog_each(r, &s->change->catalog, RESOURCE_STACK, NULL)
    {
        struct bytes value;

        if (strcmp(r->name, s->name) == 0) {
            continue;
        }
        s->template.work_bytes += r->spec.len;
        value = may_mention(r->spec, name)
                    ? json_value_find(json_value_find(r->spec, "exports"), name)
                    : bytes_of(NULL, 0);
        if (value.len > 0) {
            remember(&s->imports, name);
            return value;
        }
    }
    return bytes_of(NULL, 0);
}

bool stack_export_check(struct stack *s,
                        const struct resource *before,
                        struct bytes exports)
{
    struct bytes until_now =
        before != NULL ? json_value_find(before->spec, "exports") : exports;

    if (bytes_equal(until_now, exports)) {
        return true;
    }
    catalog_each(r, &s->change->catalog, RESOURCE_STACK, NULL)
    {
        struct bytes item;
        struct json j;
        bool any = !bytes_ends_with(r->spec, bytes_text("\"imports\":[]}")) &&
                   json_value_open(&j,
                                   json_value_find(r->spec, "imports"),
                                   JSON_ARRAY_BEGIN);

        while (any && json_value_item(&j, &item)) {
            AUTO_FREE char *name = json_value_string(item);
            struct bytes value =
                json_value_find(until_now, name != NULL ? name : "");

            if (value.len > 0 &&
                !bytes_equal(value, json_value_find(exports, name))) {
                return template_fail(&s->template,
                                     s->template.text,
                                     "the export '%.100s' cannot change: the "
                                     "stack %s imports it",
                                     name,
                                     r->name);
            }
        }
    }
    return true;
}
