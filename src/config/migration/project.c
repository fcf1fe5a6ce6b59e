/* SPDX-License-Identifier: Apache-2.0 */
/* Without a matching origin, logical IDs are the only evidence. */
#include "src/config/migration/project.h"

#include "proto/json/json_value.h"
#include "src/config/catalog/member.h"

static bool comes_from(const struct resource *stack, struct bytes origin)
{
    return stack != NULL && origin.len > 0 &&
           bytes_equal(json_value_find(stack->spec, "origin"), origin);
}

/* Whether the template declares one of the stack's APIs or, if the stack has no
 * API, any of its resources. */
static bool resembles(const struct resource *stack, struct bytes template)
{
    struct bytes resources = json_value_find(template, "Resources");
    bool shares = stack->made.len == 0;
    bool has_api = false;
    struct member_entry m;

    for (struct bytes rest = stack->made; member_next(&rest, &m);) {
        bool is_api = m.resource.kind == RESOURCE_API;

        has_api = has_api || is_api;
        if ((is_api || !(shares || has_api)) &&
            json_value_find(resources, m.logical_id).len > 0) {
            if (is_api) {
                return true;
            }
            shares = true;
        }
    }
    return shares && !has_api;
}

const char *project_stack(const struct catalog *c,
                          const char *by_file,
                          const char *project,
                          struct bytes origin,
                          struct bytes template)
{
    const struct resource *old = catalog_find(c, RESOURCE_STACK, "", by_file);

    if (old == NULL ||
        comes_from(catalog_find(c, RESOURCE_STACK, "", project), origin)) {
        return project;
    }
    return comes_from(old, origin) || resembles(old, template) ? by_file
                                                               : project;
}
