/* SPDX-License-Identifier: Apache-2.0 */
/* All files together are one number. */
#include "src/io/os/file_watch.h"

#include "base/check.h"
#include "base/hash.h"

#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOOK_MS 2000
#define NAMES_BYTES_MAX ((size_t)1 << 20)

/* One that is not there is like no other. */
static uint64_t look(const struct file_watch *w)
{
    struct bytes rest = buffer_view(&w->names);
    struct bytes name;
    uint64_t ret = 0;

    while (bytes_split(&rest, 0, &name) && name.len > 0) {
        uint64_t signs[7] = {ret};
        struct stat at;

        if (stat((const char *)name.data, &at) == 0) {
            signs[1] = at.st_dev;
            signs[2] = at.st_ino;
            signs[3] = (uint64_t)at.st_size;
            signs[4] = (uint64_t)at.st_mtim.tv_nsec;
            signs[5] = (uint64_t)at.st_ctim.tv_sec;
            signs[6] = (uint64_t)at.st_ctim.tv_nsec;
        }
        ret = hash_checksum(bytes_of((const uint8_t *)signs, sizeof(signs)));
    }
    return ret;
}

/* A change is reported only once, so it waits while no file can be opened. */
static bool has_free_descriptor(void)
{
    int fd = eventfd(0, EFD_CLOEXEC);

    return fd >= 0 && close(fd) == 0;
}

static void on_timer(uv_timer_t *timer)
{
    struct file_watch *w = timer->data;
    uint64_t now = look(w);
    bool quiet = now == w->seen;

    w->seen = now;
    if (quiet && now != w->read && has_free_descriptor()) {
        w->on_change(w->context);
    }
}

void file_watch_init(struct file_watch *w,
                     uv_loop_t *loop,
                     void (*on_change)(void *context),
                     void *context)
{
    *w = (struct file_watch){.on_change = on_change, .context = context};
    buffer_init(&w->names, NAMES_BYTES_MAX);
    check(uv_timer_init(loop, &w->timer) == 0);
    w->timer.data = w;
}

void file_watch_read(struct file_watch *w)
{
    w->read = look(w);
}

void file_watch_name(struct file_watch *w, const char *const *names)
{
    bool same = look(w) == w->read;

    buffer_clear(&w->names);
    for (size_t i = 0; names[i] != NULL; i++) {
        buffer_text(&w->names, names[i]);
        buffer_u8(&w->names, 0);
    }
    check(!w->names.overflowed);
    w->seen = look(w);
    w->read = same ? w->seen : ~w->seen;
    check(uv_timer_start(&w->timer, on_timer, LOOK_MS, LOOK_MS) == 0);
}

void file_watch_close(struct file_watch *w)
{
    uv_close((uv_handle_t *)&w->timer, NULL);
    buffer_done(&w->names);
}
