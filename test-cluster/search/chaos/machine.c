// An LD_PRELOAD library that injects clock and disk faults into a node during chaos tests.
//
// MACHINE_CONTROL names a shared file of 64-bit numbers (struct control). The test writes the
// faults there, and reads how often they occurred. MACHINE_UNDO names a folder of undo journals,
// one for each inode and birth time. They hold the bytes that unsynced writes have replaced, so
// that machine.ts can simulate a power failure by restoring them.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

struct control {
  // The wall clock is ahead by ahead_us, plus a drift of rate_ppm that starts at since_us.
  int64_t ahead_us, rate_ppm, since_us;
  int64_t sync_delay_us, sync_errno, write_errno;
  // While this is set, no sync returns.
  volatile int64_t is_stalled;
  // This library increments these counters, and the test reads them.
  int64_t clock_lies, syncs_delayed, syncs_failed, writes_failed, writes_undoable;
};

static struct control nothing;
static struct control *control = &nothing;
static const char *undo_folder;

static void begin(void);
static pthread_once_t begun = PTHREAD_ONCE_INIT;

// Finds the real function. It also initializes the library, since some compilers lack constructors.
#define REAL(name) \
  pthread_once(&begun, begin); \
  static typeof(&name) real; \
  if (!real) real = (typeof(&name))dlsym(RTLD_NEXT, #name)

static void begin(void) {
  const char *path = getenv("MACHINE_CONTROL");
  undo_folder = getenv("MACHINE_UNDO");
  int file = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
  if (file < 0) return;
  void *mapped = mmap(0, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  close(file);
  if (mapped != MAP_FAILED) control = mapped;
}

static int64_t count(int64_t *counter) {
  static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
  pthread_mutex_lock(&lock);
  int64_t counted = ++*counter;
  pthread_mutex_unlock(&lock);
  return counted;
}

// ------------------------------------------------------------------------------------------ clock

static int64_t lie_us(int64_t real_us) {
  int64_t late_us = real_us - control->since_us;
  int64_t lie = control->ahead_us + late_us / 1000000 * control->rate_ppm +
                late_us % 1000000 * control->rate_ppm / 1000000;
  if (lie) count(&control->clock_lies);
  return lie;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  REAL(clock_gettime);
  int result = real(clock, time);
  if (result || (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE)) return result;
  int64_t us = time->tv_sec * 1000000ll + time->tv_nsec / 1000;
  us += lie_us(us);
  *time = (struct timespec){us / 1000000, us % 1000000 * 1000 + time->tv_nsec % 1000};
  return 0;
}

int gettimeofday(struct timeval *time, void *zone) {
  (void)zone;
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
  return 0;
}

time_t time(time_t *result) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  if (result) *result = now.tv_sec;
  return now.tv_sec;
}

// ------------------------------------------------------------------------------------------- undo

// A journal record is this header, followed by the bytes that the write replaced.
struct before {
  int64_t offset, length, size;
};

static pthread_mutex_t journal_lock = PTHREAD_MUTEX_INITIALIZER;

// Builds the path of a file's journal. Returns 0 if journals are off or it is not a regular file.
static int journal_of(int file, char *path, int64_t *size) {
  struct statx found;
  if (!undo_folder || statx(file, "", AT_EMPTY_PATH, STATX_INO | STATX_SIZE | STATX_BTIME, &found)) return 0;
  if (!S_ISREG(found.stx_mode)) return 0;
  *size = found.stx_size;
  snprintf(path, 4096, "%s/%llu-%lld-%u", undo_folder, (unsigned long long)found.stx_ino,
           (long long)found.stx_btime.tv_sec, found.stx_btime.tv_nsec);
  return 1;
}

static void keep(int file, int64_t offset, int64_t length) {
  REAL(write);
  char path[4096];
  int64_t size;
  if (!journal_of(file, path, &size)) return;
  if (offset < 0) {
    int flags = fcntl(file, F_GETFL);
    offset = flags & O_APPEND ? size : lseek(file, 0, SEEK_CUR);
  }
  int64_t there = offset >= size ? 0 : offset + length > size ? size - offset : length;
  char *record = malloc(sizeof(struct before) + there);
  if (!record) abort();
  // The file may be open for writing only.
  char self[64];
  snprintf(self, sizeof self, "/proc/self/fd/%d", file);
  int reader = there ? open(self, O_RDONLY | O_CLOEXEC) : -1;
  ssize_t got = there ? pread(reader, record + sizeof(struct before), there, offset) : 0;
  if (reader >= 0) close(reader);
  if (got != there) abort();
  *(struct before *)record = (struct before){offset, there, size};
  pthread_mutex_lock(&journal_lock);
  int journal = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (journal < 0 || real(journal, record, sizeof(struct before) + there) < 0) abort();
  close(journal);
  pthread_mutex_unlock(&journal_lock);
  free(record);
  count(&control->writes_undoable);
}

// Syncs a file. Writes during the sync may still be lost, so they go into a new journal.
static int sync_with(int (*sync)(int), int file) {
  char path[4096], synced[4200];
  int64_t size;
  int has_journal = journal_of(file, path, &size);
  if (has_journal) {
    static int64_t serial;
    snprintf(synced, sizeof synced, "%s.%lld", path, (long long)count(&serial));
    pthread_mutex_lock(&journal_lock);
    has_journal = rename(path, synced) == 0;
    pthread_mutex_unlock(&journal_lock);
  }
  if (control->is_stalled) count(&control->syncs_delayed);
  while (control->is_stalled) nanosleep(&(struct timespec){0, 5000000}, 0);
  int64_t delay_us = control->sync_delay_us, error = control->sync_errno;
  if (delay_us) {
    count(&control->syncs_delayed);
    nanosleep(&(struct timespec){delay_us / 1000000, delay_us % 1000000 * 1000}, 0);
  }
  if (error) {
    count(&control->syncs_failed);
    errno = error;
    return -1;
  }
  int result = sync(file);
  if (result == 0 && has_journal) unlink(synced);
  return result;
}

// ------------------------------------------------------------------------------------------- disk

static int fails(int file) {
  struct stat found;
  if (!control->write_errno || fstat(file, &found) || !S_ISREG(found.st_mode)) return 0;
  count(&control->writes_failed);
  errno = control->write_errno;
  return 1;
}

static int64_t length_of(const struct iovec *parts, int number) {
  int64_t sum = 0;
  for (int i = 0; i < number; i++) sum += parts[i].iov_len;
  return sum;
}

int fsync(int file) { REAL(fsync); return sync_with(real, file); }
int fdatasync(int file) { REAL(fdatasync); return sync_with(real, file); }

// What is written with O_DSYNC is synced when the call returns.
static ssize_t durable(int file, ssize_t written) {
  if (written < 0 || !(fcntl(file, F_GETFL) & O_DSYNC)) return written;
  return fdatasync(file) ? -1 : written;
}

ssize_t write(int file, const void *bytes, size_t length) {
  REAL(write);
  if (fails(file)) return -1;
  keep(file, -1, length);
  return durable(file, real(file, bytes, length));
}

ssize_t writev(int file, const struct iovec *parts, int number) {
  REAL(writev);
  if (fails(file)) return -1;
  keep(file, -1, length_of(parts, number));
  return durable(file, real(file, parts, number));
}

ssize_t pwrite64(int file, const void *bytes, size_t length, off64_t offset) {
  REAL(pwrite64);
  if (fails(file)) return -1;
  keep(file, offset, length);
  return durable(file, real(file, bytes, length, offset));
}
ssize_t pwrite(int file, const void *bytes, size_t length, off_t offset) {
  return pwrite64(file, bytes, length, offset);
}

ssize_t pwritev64(int file, const struct iovec *parts, int number, off64_t offset) {
  REAL(pwritev64);
  if (fails(file)) return -1;
  keep(file, offset, length_of(parts, number));
  return durable(file, real(file, parts, number, offset));
}
ssize_t pwritev(int file, const struct iovec *parts, int number, off_t offset) {
  return pwritev64(file, parts, number, offset);
}

int ftruncate64(int file, off64_t length) {
  REAL(ftruncate64);
  struct stat found;
  if (!fstat(file, &found) && found.st_size > length) keep(file, length, found.st_size - length);
  else keep(file, length, 0);
  return real(file, length);
}
int ftruncate(int file, off_t length) { return ftruncate64(file, length); }
