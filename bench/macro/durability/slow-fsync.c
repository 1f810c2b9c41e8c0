/* Preloaded into a server. While the file that SLOW_FSYNC_SWITCH names exists, each fsync and fdatasync takes
   DELAY_US longer, as on a slower disk that serves several syncs at once. */
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int delayed(long call, int fd) {
  const char *path = getenv("SLOW_FSYNC_SWITCH");
  if (path != NULL && access(path, F_OK) == 0) usleep(DELAY_US);
  return syscall(call, fd);
}

int fsync(int fd) { return delayed(SYS_fsync, fd); }
int fdatasync(int fd) { return delayed(SYS_fdatasync, fd); }
