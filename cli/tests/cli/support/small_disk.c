/* Preloaded into a program, this lets the files below the folder DISK have at most DISK_BYTES in all. */
#define _GNU_SOURCE
#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static __thread long long used;

static int count(const char *path, const struct stat *file, int kind) {
    if (kind == FTW_F) used += file->st_size;
    return 0;
}

ssize_t write(int descriptor, const void *bytes, size_t length) {
    const char *disk = getenv("DISK");
    char link[64], path[4096] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
    if (readlink(link, path, sizeof path - 1) > 0 && strncmp(path, disk, strlen(disk)) == 0) {
        used = length;
        ftw(disk, count, 8);
        if (used > atoll(getenv("DISK_BYTES"))) {
            errno = ENOSPC;
            return -1;
        }
    }
    return syscall(SYS_write, descriptor, bytes, length);
}
