/* Preloaded into a program, this makes the folder MOUNT act like a mounted bucket. Hard links fail there with the
   error number LINK_ERROR, and renames with RENAME_ERROR, if these variables are set. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

static int is_refused(const char *path, const char *variable) {
    const char *mount = getenv("MOUNT"), *error = getenv(variable);
    if (!error || strncmp(path, mount, strlen(mount)) != 0) return 0;
    errno = atoi(error);
    return 1;
}

int linkat(int from_folder, const char *from, int to_folder, const char *to, int flags) {
    int (*real)(int, const char *, int, const char *, int) = dlsym(RTLD_NEXT, "linkat");
    return is_refused(to, "LINK_ERROR") ? -1 : real(from_folder, from, to_folder, to, flags);
}

int rename(const char *from, const char *to) {
    int (*real)(const char *, const char *) = dlsym(RTLD_NEXT, "rename");
    return is_refused(to, "RENAME_ERROR") ? -1 : real(from, to);
}
