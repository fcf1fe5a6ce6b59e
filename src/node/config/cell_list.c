/* SPDX-License-Identifier: Apache-2.0 */
/* Cells are few, so each question decodes a fresh copy of their entries. */
#include "src/node/config/cell_list.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "cluster/shared/registry.h"

#include <stdlib.h>

static bool decode(struct bytes key, struct bytes value, struct cell *ret)
{
    uint8_t catalog = 0;
    bool whole = bytes_take_u64(&value, &ret->time_ms) &&
                 bytes_take_u64(&value, &ret->node) &&
                 bytes_take_u8(&value, &catalog) &&
                 bytes_take_blob(&value, &ret->urls) &&
                 bytes_take_blob(&value, &ret->sources);

    ret->name = bytes_from(key, strlen(CELL_LIST_PREFIX));
    ret->catalog = catalog != 0;
    return whole;
}

struct cell_list cell_list_read(struct registry *r, uint64_t wall_ms)
{
    struct cell_list list = {.copy = {.cap = SIZE_MAX / 4}};
    uint64_t newest_ms = 0;
    struct bytes key;
    struct bytes value;

    if (r != NULL) {
        registry_copy(r, CELL_LIST_PREFIX, &list.copy);
    }
    for (struct bytes rest = buffer_view(&list.copy);
         bytes_take_blob(&rest, &key) && bytes_take_blob(&rest, &value);) {
        struct cell cell = {0};

        if (decode(key, value, &cell)) {
            list.cells =
                alloc_array_resize(list.cells, list.count + 1, sizeof(cell));
            list.cells[list.count++] = cell;
            newest_ms = larger(newest_ms, cell.time_ms);
        }
    }
    for (size_t i = 0; i < list.count; i++) {
        list.cells[i].live = list.cells[i].time_ms + CELL_LIST_SILENCE_MS >
                             smaller(wall_ms, newest_ms);
    }
    return list;
}

void cell_list_done(struct cell_list *list)
{
    buffer_done(&list->copy);
    free(list->cells);
    *list = (struct cell_list){0};
}

bool cell_list_next_source(struct bytes *rest, struct cell_source *ret)
{
    struct bytes one;

    return bytes_take_blob(rest, &one) &&
           bytes_take_blob(&one, &ret->name_space) &&
           bytes_take_u64(&one, &ret->layout) &&
           bytes_take_u32(&one, &ret->count) &&
           ret->count <= SOURCE_RULES_PARTITIONS_MAX &&
           bytes_take_blob(&one, &ret->taken) &&
           bytes_take_blob(&one, &ret->settings);
}

bool cell_list_takes(const struct cell_source *source, uint32_t partition)
{
    return partition / 8 < source->taken.len &&
           (source->taken.data[partition / 8] >> partition % 8 & 1) != 0;
}

uint64_t cell_list_layout(const struct source_rules *source)
{
    uint64_t state = source->options.publish ? (uint64_t)source->count << 32 |
                                                   source->options.segments
                                             : 0;

    return source->partitions[0].origin ^ splitmix_next(&state);
}

bool cell_list_serves(const struct cell *cell,
                      const struct source_rules *source,
                      const uint32_t *partitions,
                      size_t count)
{
    uint64_t layout = cell_list_layout(source);
    struct bytes rest = cell->sources;
    struct cell_source theirs;

    while (cell->live && cell_list_next_source(&rest, &theirs)) {
        if (theirs.layout == layout) {
            while (count > 0 &&
                   cell_list_takes(&theirs, partitions[count - 1])) {
                count--;
            }
            return count == 0;
        }
    }
    return false;
}
