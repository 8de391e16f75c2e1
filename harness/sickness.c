/*
 * A library for LD_PRELOAD that gives one process a sick disk or a wrong wall clock. sickness.ts changes the file that
 * CHAOS_SICKNESS names; it is mapped, so a healthy process makes no further system call.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { STEP_MS = 10 };

static struct sickness { int32_t fsync_ms, is_frozen, clock_ahead_s; } healthy;
static volatile struct sickness *state = &healthy;

__attribute__((constructor)) static void map_state(void) {
  const char *path = getenv("CHAOS_SICKNESS");
  if (path == NULL) return;
  int file = open(path, O_RDONLY);
  void *mapped = mmap(NULL, sizeof healthy, PROT_READ, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) abort();
  close(file);
  state = mapped;
}

static void delay_fsync(void) {
  for (int64_t ms = 0; ms < state->fsync_ms || state->is_frozen; ms += STEP_MS) {
    int64_t left_ms = state->fsync_ms - ms;
    usleep((left_ms > 0 && left_ms < STEP_MS ? left_ms : STEP_MS) * 1000);
  }
}

static void delay_write(int file) {
  struct stat facts;
  if (!state->is_frozen || fstat(file, &facts) != 0 || !S_ISREG(facts.st_mode)) return;
  while (state->is_frozen) usleep(STEP_MS * 1000);
}

#define REAL(name) ({ static __typeof__(name) *real; real ? real : (real = dlsym(RTLD_NEXT, #name)); })

int fsync(int f) { delay_fsync(); return REAL(fsync)(f); }
int fdatasync(int f) { delay_fsync(); return REAL(fdatasync)(f); }
ssize_t write(int f, const void *b, size_t n) { delay_write(f); return REAL(write)(f, b, n); }
ssize_t writev(int f, const struct iovec *v, int n) { delay_write(f); return REAL(writev)(f, v, n); }
ssize_t pwrite64(int f, const void *b, size_t n, off64_t at) { delay_write(f); return REAL(pwrite64)(f, b, n, at); }
ssize_t pwritev(int f, const struct iovec *v, int n, off_t at) { delay_write(f); return REAL(pwritev)(f, v, n, at); }
ssize_t pwritev64(int f, const struct iovec *v, int n, off64_t at) { return pwritev(f, v, n, at); }

int clock_gettime(clockid_t clock, struct timespec *time) {
  int result = REAL(clock_gettime)(clock, time);
  if (result == 0 && clock == CLOCK_REALTIME) time->tv_sec += state->clock_ahead_s;
  return result;
}

int gettimeofday(struct timeval *time, void *zone) {
  int result = REAL(gettimeofday)(time, zone);
  if (result == 0) time->tv_sec += state->clock_ahead_s;
  return result;
}
