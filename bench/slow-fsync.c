// Makes every sync take DELAY_US microseconds longer, and counts the syncs in COUNTER_FILE.
// slow-fsync.ts compiles this library and preloads it.
//
// schedd's log does not call fsync. It writes at a position to a descriptor that has O_DSYNC, so
// such writes are delayed too. Plain `write` is left alone, because sockets would pay for the check.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static uint64_t *counter;

__attribute__((constructor)) static void map_counter(void) {
  int fd = open(COUNTER_FILE, O_RDWR);
  counter = mmap(NULL, sizeof *counter, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  close(fd);
}

static void wait_for_disk(void) {
  struct timespec left = {DELAY_US / 1000000, DELAY_US % 1000000 * 1000L};
  // A signal, such as the profiler's, must not shorten the delay.
  while (nanosleep(&left, &left) != 0) {}
  if (counter != MAP_FAILED) __atomic_add_fetch(counter, 1, __ATOMIC_RELAXED);
}

#define WRAP(type, name, is_sync, parameters, arguments) \
  type name parameters {                                 \
    static type(*real) parameters;                       \
    if (!real) real = dlsym(RTLD_NEXT, #name);           \
    if (is_sync) wait_for_disk();                        \
    return real arguments;                               \
  }
#define WRAP_WRITE(name, Data, Size, Offset)        \
  WRAP(ssize_t, name, fcntl(fd, F_GETFL) & O_DSYNC, \
       (int fd, const Data *data, Size size, Offset at), (fd, data, size, at))

WRAP(int, fsync, 1, (int fd), (fd))
WRAP(int, fdatasync, 1, (int fd), (fd))
WRAP_WRITE(pwrite, void, size_t, off_t)
WRAP_WRITE(pwrite64, void, size_t, off64_t)
WRAP_WRITE(pwritev, struct iovec, int, off_t)
WRAP_WRITE(pwritev64, struct iovec, int, off64_t)
