/* Preloaded into a server. While the file that SLOW_FSYNC_SWITCH names exists, each fsync, fdatasync and write with
   O_DSYNC takes longer. The file has the delay in microseconds, and then 1 if the disk serves one sync at a time, or 0
   if it serves several at once. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static long long now_us(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000LL + time.tv_nsec / 1000;
}

/* Queues a sync behind the earlier ones, and returns the time until it ends. */
static long long queued_us(int delay_us) {
  static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
  static long long idle_at_us;
  pthread_mutex_lock(&lock);
  long long now = now_us();
  idle_at_us = (idle_at_us > now ? idle_at_us : now) + delay_us;
  long long left_us = idle_at_us - now;
  pthread_mutex_unlock(&lock);
  return left_us;
}

static void delay(void) {
  const char *path = getenv("SLOW_FSYNC_SWITCH");
  FILE *file = path == NULL ? NULL : fopen(path, "re");
  if (file == NULL) return;
  int delay_us, is_serial, fields = fscanf(file, "%d %d", &delay_us, &is_serial);
  fclose(file);
  if (fields == 2) usleep(is_serial ? queued_us(delay_us) : delay_us);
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
