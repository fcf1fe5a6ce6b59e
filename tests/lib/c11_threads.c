/* SPDX-License-Identifier: Apache-2.0 */
/* ThreadSanitizer intercepts POSIX threads but not glibc's C11 threads, and
 * crashes in a thread that it has not seen. librdkafka uses the latter, so a
 * build with that sanitizer links these in their place. Both kinds of object
 * have the same layout in glibc. */
#include <errno.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <threads.h>

#define MUTEX(m) ((pthread_mutex_t *)(m))
#define COND(c) ((pthread_cond_t *)(c))

/* librdkafka is not instrumented, so the sanitizer misses its atomic reference
 * counts, and would take the end of a shared object for a race with its last
 * use. So it ignores the library's own calls of free() and the like, and
 * mtx_destroy() stays glibc's. It still checks weir's accesses, with the locks
 * below. */
const char *suppressions(void) __asm__("__tsan_default_suppressions");

__attribute__((visibility("default"))) const char *suppressions(void)
{
    return "called_from_lib:librdkafka.so\n";
}

struct start {
    thrd_start_t function;
    void *argument;
};

static int result_of(int error)
{
    return error == 0           ? thrd_success
           : error == ETIMEDOUT ? thrd_timedout
                                : thrd_error;
}

static void *run(void *start)
{
    struct start s = *(struct start *)start;

    free(start);
    return (void *)(intptr_t)s.function(s.argument);
}

int thrd_create(thrd_t *thread, thrd_start_t function, void *argument)
{
    struct start *s = malloc(sizeof(*s));
    int error;

    if (s == NULL) {
        return thrd_nomem;
    }
    *s = (struct start){function, argument};
    error = pthread_create(thread, NULL, run, s);
    if (error != 0) {
        free(s);
    }
    return result_of(error);
}

int thrd_join(thrd_t thread, int *ret)
{
    void *value = NULL;
    int error = pthread_join(thread, &value);

    if (ret != NULL) {
        *ret = (int)(intptr_t)value;
    }
    return result_of(error);
}

void call_once(once_flag *flag, void (*function)(void))
{
    (void)pthread_once((pthread_once_t *)flag, function);
}

int mtx_lock(mtx_t *m)
{
    return result_of(pthread_mutex_lock(MUTEX(m)));
}

int mtx_unlock(mtx_t *m)
{
    return result_of(pthread_mutex_unlock(MUTEX(m)));
}

int cnd_wait(cnd_t *c, mtx_t *m)
{
    return result_of(pthread_cond_wait(COND(c), MUTEX(m)));
}

int cnd_timedwait(cnd_t *c, mtx_t *m, const struct timespec *until)
{
    return result_of(pthread_cond_timedwait(COND(c), MUTEX(m), until));
}
