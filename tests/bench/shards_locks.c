/* SPDX-License-Identifier: Apache-2.0 */
/* Times a process's mutexes for `tests/bench/shards --locks`, which compiles
 * and preloads this file. The totals go to the file that WEIR_LOCKS names.
 * Read-write locks and the allocator's own locks are not seen. */
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define SLOTS 4096

/* Apart from its address, a slot is guarded by the mutex that it describes. */
struct slot {
    _Atomic uint64_t address;
    uint64_t thread;    /* that had it last */
    uint64_t handovers; /* to another thread */
    uint64_t waited_ns;
    uint64_t held_ns;
    uint64_t since_ns;
    uint64_t unused[2]; /* fills a cache line */
};

static struct slot *slots;
static int (*real_lock)(pthread_mutex_t *);
static int (*real_unlock)(pthread_mutex_t *);
static int (*real_wait)(pthread_cond_t *,
                        pthread_mutex_t *,
                        const struct timespec *);

/* Another library's constructor may take a lock first, so both call this. */
static __attribute__((constructor)) void begin(void)
{
    const char *path = getenv("WEIR_LOCKS");
    size_t size = SLOTS * sizeof(*slots);
    int fd;

    if (slots != NULL) {
        return;
    }
    *(void **)&real_lock = dlsym(RTLD_NEXT, "pthread_mutex_lock");
    *(void **)&real_unlock = dlsym(RTLD_NEXT, "pthread_mutex_unlock");
    *(void **)&real_wait = dlsym(RTLD_NEXT, "pthread_cond_timedwait");
    fd = path != NULL ? open(path, O_RDWR | O_CREAT | O_EXCL, 0600) : -1;
    if (fd < 0 || ftruncate(fd, (off_t)size) != 0) {
        abort();
    }
    slots = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (slots == MAP_FAILED) {
        abort();
    }
    close(fd);
}

static uint64_t now_ns(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

static struct slot *slot_of(const pthread_mutex_t *mutex)
{
    uint64_t address = (uintptr_t)mutex;

    begin();
    for (uint64_t i = 0; i < SLOTS; i++) {
        struct slot *s = &slots[(address % (SLOTS - 3) + i) % SLOTS];
        uint64_t found = s->address;

        if (found == address ||
            (found == 0 &&
             (atomic_compare_exchange_strong(&s->address, &found, address) ||
              found == address))) {
            return s;
        }
    }
    abort();
}

static void acquired(struct slot *s)
{
    s->handovers += s->thread != pthread_self();
    s->thread = pthread_self();
    s->since_ns = now_ns();
}

/* A mutex that was taken with trylock has no starting time. */
static void releasing(struct slot *s)
{
    s->held_ns += s->since_ns > 0 ? now_ns() - s->since_ns : 0;
    s->since_ns = 0;
}

int pthread_mutex_lock(pthread_mutex_t *mutex)
{
    struct slot *s = slot_of(mutex);
    int rc = pthread_mutex_trylock(mutex);

    if (rc != 0) {
        uint64_t begin_ns = now_ns();

        rc = real_lock(mutex);
        s->waited_ns += now_ns() - begin_ns;
    }
    acquired(s);
    return rc;
}

int pthread_mutex_unlock(pthread_mutex_t *mutex)
{
    releasing(slot_of(mutex));
    return real_unlock(mutex);
}

int pthread_cond_timedwait(pthread_cond_t *cond,
                           pthread_mutex_t *mutex,
                           const struct timespec *until)
{
    struct slot *s = slot_of(mutex);
    int rc;

    releasing(s);
    rc = real_wait(cond, mutex, until);
    acquired(s);
    return rc;
}
