/* A preloaded library that blocks fsync while the working directory has a file named "stall". */
#define _GNU_SOURCE
#include <sys/syscall.h>
#include <unistd.h>

static int call_after_stall(long number, int fd) {
  while (access("stall", F_OK) == 0) usleep(100000);
  return syscall(number, fd);
}

int fsync(int fd) { return call_after_stall(SYS_fsync, fd); }

int fdatasync(int fd) { return call_after_stall(SYS_fdatasync, fd); }
