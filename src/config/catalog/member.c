/* SPDX-License-Identifier: Apache-2.0 */
/* Each is a blob, so one of a kind that a newer weir has made is passed over.
 */
#include "src/config/catalog/member.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/hash.h"

void member_put(const struct member_entry *m, struct buffer *list)
{
    CLEANUP(buffer_done) struct buffer one = {.cap = SHAPE_BYTES_MAX};

    resource_put_identity(&m->resource, &one);
    resource_put_text(m->logical_id, &one);
    buffer_u64(&one, m->sum);
    buffer_u8(&one, m->retained ? (uint8_t)(1 + m->retained_level) : 0);
    buffer_blob(list, buffer_view(&one));
}

bool member_next(struct bytes *list, struct member_entry *ret)
{
    struct bytes one;
    uint8_t retained;

    while (bytes_take_blob(list, &one)) {
        if (resource_take_identity(&one, &ret->resource) &&
            resource_take_text(&one, &ret->logical_id) &&
            bytes_take_u64(&one, &ret->sum) && bytes_take_u8(&one, &retained)) {
            ret->retained = retained != 0;
            ret->retained_level = (uint8_t)(retained - ret->retained);
            return true;
        }
    }
    return false;
}

void member_index_add(struct catalog_list *index, const struct member_entry *m)
{
    catalog_list_add(index, memcpy(alloc_raw(sizeof(*m)), m, sizeof(*m)));
}

void member_index(struct bytes list, struct catalog_list *index)
{
    struct member_entry m;

    while (member_next(&list, &m)) {
        member_index_add(index, &m);
    }
}

const struct member_entry *member_find(const struct catalog_list *index,
                                       const struct resource *r)
{
    return (const struct member_entry *)catalog_list_find(index, r);
}

bool member_stands(const struct member_entry *m, const struct resource *r)
{
    return r != NULL && hash_name(r->spec) == m->sum &&
           strcmp(r->api, m->resource.api) == 0;
}
