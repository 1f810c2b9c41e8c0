/*
 * Preloaded into a server (Linux, glibc): calls on the files of a directory hold the thread that makes them, as those to a
 * stalled device do. They wait while the link $HELD_DISK/syncs, /data or /paths names that directory, and leave
 * $HELD_DISK/met as a sign of it.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

/* Not by <fcntl.h>, whose open64 has another signature. */
#include <asm/fcntl.h>
int fcntl(int, int, ...);

/* The file is known by its path, or else by its descriptor. */
static void hold(const char *calls, const char *path, int fd) {
  char link[PATH_MAX], directory[PATH_MAX], descriptor[32], file[PATH_MAX];
  snprintf(link, sizeof link, "%s/%s", getenv("HELD_DISK"), calls);
  ssize_t length = readlink(link, directory, sizeof directory);
  if (length < 0) return;
  snprintf(descriptor, sizeof descriptor, "/proc/self/fd/%d", fd);
  if (path == NULL && readlink(descriptor, file, sizeof file) < length) return;
  if (strncmp(path == NULL ? file : path, directory, length) != 0) return;
  snprintf(file, sizeof file, "%s/met", getenv("HELD_DISK"));
  mkdir(file, 0700);
  while (access(link, F_OK) == 0) usleep(10000);
}

#define AFTER(wait, result, name, parameters, arguments) \
  result name parameters {                               \
    static result(*real) parameters;                     \
    if (real == NULL) real = dlsym(RTLD_NEXT, #name);    \
    wait;                                                \
    return real arguments;                               \
  }
#define HELD(calls, ...) AFTER(hold(calls, NULL, fd), __VA_ARGS__)
/* A write is a sync too where the file was opened for that. */
#define HELD_WRITE(...) \
  AFTER(if (fcntl(fd, F_GETFL) & O_DSYNC) hold("syncs", NULL, fd); hold("data", NULL, fd), ssize_t, __VA_ARGS__)
#define HELD_BY_PATH(...) AFTER(hold("paths", path, -1), int, __VA_ARGS__)

HELD("syncs", int, fsync, (int fd), (fd))
HELD("syncs", int, fdatasync, (int fd), (fd))
HELD("data", ssize_t, pread64, (int fd, void *to, size_t bytes, off64_t at), (fd, to, bytes, at))
HELD_WRITE(pwrite64, (int fd, const void *from, size_t bytes, off64_t at), (fd, from, bytes, at))
HELD_WRITE(pwritev64, (int fd, const struct iovec *from, int count, off64_t at), (fd, from, count, at))
HELD("data", ssize_t, sendfile, (int to, int fd, off_t *at, size_t bytes), (to, fd, at, bytes))
HELD("data", int, ftruncate64, (int fd, off64_t bytes), (fd, bytes))
HELD("data", int, futimens, (int fd, const struct timespec times[2]), (fd, times))
HELD_BY_PATH(open64, (const char *path, int flags, mode_t mode), (path, flags, mode))
HELD_BY_PATH(rename, (const char *path, const char *to), (path, to))
HELD_BY_PATH(unlink, (const char *path), (path))
