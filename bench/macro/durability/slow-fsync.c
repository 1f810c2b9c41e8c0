/* Preloaded into a server. While the file that SLOW_FSYNC_SWITCH names exists, each fsync, fdatasync and write with
   O_DSYNC takes DELAY_US longer, as on a slower disk that serves several syncs at once. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static void delay(void) {
  const char *path = getenv("SLOW_FSYNC_SWITCH");
  if (path != NULL && access(path, F_OK) == 0) usleep(DELAY_US);
}

static void delay_if_synced(int fd) {
  int flags = fcntl(fd, F_GETFL);
  if (flags != -1 && (flags & O_DSYNC) != 0) delay();
}

int fsync(int fd) {
  delay();
  return syscall(SYS_fsync, fd);
}

int fdatasync(int fd) {
  delay();
  return syscall(SYS_fdatasync, fd);
}

ssize_t pwrite64(int fd, const void *from, size_t bytes, off64_t at) {
  delay_if_synced(fd);
  return syscall(SYS_pwrite64, fd, from, bytes, at);
}

ssize_t pwritev64(int fd, const struct iovec *from, int count, off64_t at) {
  delay_if_synced(fd);
  return syscall(SYS_pwritev, fd, from, count, at, 0);
}
