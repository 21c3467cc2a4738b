/* Gives the programs of one host a wall clock of their own, because all hosts share a kernel. Preloaded; the first eight
 * bytes of /etc/clock-step are the seconds to add, and take effect at once. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t *step;
static int (*real_clock)(clockid_t, struct timespec *);

__attribute__((constructor)) static void begin(void) {
    int file = open("/etc/clock-step", O_RDONLY);
    void *mapped = file < 0 ? MAP_FAILED : mmap(NULL, sizeof *step, PROT_READ, MAP_SHARED, file, 0);
    step = mapped == MAP_FAILED ? NULL : mapped;
    real_clock = dlsym(RTLD_NEXT, "clock_gettime");
    close(file);
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    if (!real_clock) {
        begin();
    }
    int result = real_clock(clock, now);
    if (result == 0 && step && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) {
        now->tv_sec += *step;
    }
    return result;
}

int gettimeofday(struct timeval *now, void *zone __attribute__((unused))) {
    struct timespec exact;
    int result = clock_gettime(CLOCK_REALTIME, &exact);
    *now = (struct timeval){exact.tv_sec, exact.tv_nsec / 1000};
    return result;
}
