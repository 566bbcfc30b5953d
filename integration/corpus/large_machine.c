/* Preloaded into a program, this makes the machine seem to have 192 cores. If the variable MOST_THREADS is set, only
   so many threads can run beside the main thread, as under a limit on processes. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

int sched_getaffinity(pid_t process, size_t size, cpu_set_t *cores) {
    CPU_ZERO_S(size, cores);
    for (int core = 0; core < 192; core++) CPU_SET_S(core, size, cores);
    return 0;
}

/* Hides the CPU quota of a container, which would lower the number of cores. */
int open64(const char *path, int flags, ...) {
    if (strcmp(path, "/proc/self/cgroup") == 0) {
        errno = ENOENT;
        return -1;
    }
    va_list rest;
    va_start(rest, flags);
    int mode = va_arg(rest, int);
    va_end(rest);
    return openat(AT_FDCWD, path, flags, mode);
}

struct work {
    void *(*run)(void *);
    void *argument;
};

static atomic_int running;

static void *run_counted(void *boxed) {
    struct work work = *(struct work *)boxed;
    free(boxed);
    void *result = work.run(work.argument);
    running--;
    return result;
}

int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *), void *argument) {
    int (*real)(pthread_t *, const pthread_attr_t *, void *(*)(void *), void *) = dlsym(RTLD_NEXT, "pthread_create");
    const char *most = getenv("MOST_THREADS");
    if (++running > (most ? atoi(most) : 1 << 30)) {
        running--;
        return EAGAIN;
    }
    struct work *work = malloc(sizeof *work);
    *work = (struct work){run, argument};
    return real(thread, attributes, run_counted, work);
}
