/* SPDX-License-Identifier: Apache-2.0 */
/* The sources' thread keeps a copy, because a reload frees the settings. */
#include "src/node/config/cell_options.h"

#include "base/alloc.h"

#include <stdlib.h>

static const char *copy_text(const char *text)
{
    return text != NULL ? alloc_text(text) : NULL;
}

struct cell_options cell_options_copy(const struct cell_options *o)
{
    return (struct cell_options){.name = copy_text(o->name),
                                 .urls = texts_copy(&o->urls),
                                 .engine = copy_text(o->engine),
                                 .topic = copy_text(o->topic),
                                 .secret = copy_text(o->secret),
                                 .catalog = o->catalog};
}

void cell_options_done(struct cell_options *o)
{
    free((void *)(uintptr_t)o->name);
    texts_done(&o->urls);
    free((void *)(uintptr_t)o->engine);
    free((void *)(uintptr_t)o->topic);
    free((void *)(uintptr_t)o->secret);
    *o = (struct cell_options){0};
}
