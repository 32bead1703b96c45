// A network switch between TAP devices, which can cut, delay or drop traffic in each direction.
//
//   network-switch COUNT      makes the devices sw0 to sw<COUNT-1>, says "ready", and then reads
//     link FROM TO DELAY_US JITTER_US LOSS_PPM DOUBLE_PPM CUT    configures one direction
//     count                   answers "FROM TO PASSED LOST ..." for all directions, in one line
// It exits at the end of its input. The last byte of a device's MAC address is its number.

#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#define DEVICES_MAX 16
#define FRAME_BYTES_MAX 10000
// This limit keeps a busy device from starving the others.
#define FRAMES_PER_TURN 64

struct link {
  long delay_us, jitter_us, loss_ppm, double_ppm, cut;
  unsigned long passed, lost;
};

struct frame {
  uint64_t due_ns, order;
  int to, length;
  unsigned char bytes[];
};

static struct link links[DEVICES_MAX][DEVICES_MAX];
static int devices[DEVICES_MAX];
static int count;

// The delayed frames, in a heap ordered by (due_ns, order).
static struct frame **heap;
static int heap_length, heap_room;
static uint64_t orders;

static int is_before(const struct frame *a, const struct frame *b) {
  return a->due_ns != b->due_ns ? a->due_ns < b->due_ns : a->order < b->order;
}

static void push(struct frame *frame) {
  if (heap_length == heap_room) {
    heap_room = heap_room ? heap_room * 2 : 1024;
    heap = realloc(heap, heap_room * sizeof *heap);
    if (!heap) abort();
  }
  int at = heap_length++;
  for (; at && is_before(frame, heap[(at - 1) / 2]); at = (at - 1) / 2) heap[at] = heap[(at - 1) / 2];
  heap[at] = frame;
}

static struct frame *pop(void) {
  struct frame *first = heap[0], *last = heap[--heap_length];
  int at = 0;
  for (;;) {
    int child = 2 * at + 1;
    if (child >= heap_length) break;
    if (child + 1 < heap_length && is_before(heap[child + 1], heap[child])) child++;
    if (!is_before(heap[child], last)) break;
    heap[at] = heap[child];
    at = child;
  }
  heap[at] = last;
  return first;
}

static uint64_t now_ns(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec * 1000000000ull + t.tv_nsec;
}

static int happens(long ppm) { return ppm > 0 && random() % 1000000 < ppm; }

static void pass(int from, int to, const unsigned char *bytes, int length) {
  struct link *link = &links[from][to];
  if (link->cut || happens(link->loss_ppm)) {
    link->lost++;
    return;
  }
  link->passed++;
  for (int copies = happens(link->double_ppm) ? 2 : 1; copies > 0; copies--) {
    long late_us = link->delay_us + (link->jitter_us ? random() % (link->jitter_us + 1) : 0);
    if (late_us == 0) {
      // A device that is down or full loses frames, as cables do.
      if (write(devices[to], bytes, length) < 0) link->lost++;
      continue;
    }
    struct frame *frame = malloc(sizeof *frame + length);
    if (!frame) abort();
    *frame = (struct frame){now_ns() + late_us * 1000ull, orders++, to, length};
    memcpy(frame->bytes, bytes, length);
    push(frame);
  }
}

static void take(int from) {
  unsigned char bytes[FRAME_BYTES_MAX];
  for (int turn = 0; turn < FRAMES_PER_TURN; turn++) {
    int length = read(devices[from], bytes, sizeof bytes);
    if (length < 14) return;
    int is_for_all = bytes[0] & 1;
    for (int to = 0; to < count; to++) {
      if (to != from && (is_for_all || bytes[5] == to)) pass(from, to, bytes, length);
    }
  }
}

static void obey(const char *line) {
  int from, to;
  struct link link = {0};
  if (sscanf(line, "link %d %d %ld %ld %ld %ld %ld", &from, &to, &link.delay_us, &link.jitter_us,
             &link.loss_ppm, &link.double_ppm, &link.cut) == 7) {
    if (from < 0 || to < 0 || from >= count || to >= count) return;
    link.passed = links[from][to].passed;
    link.lost = links[from][to].lost;
    links[from][to] = link;
  } else if (strncmp(line, "count", 5) == 0) {
    for (from = 0; from < count; from++)
      for (to = 0; to < count; to++)
        if (from != to) printf("%d %d %lu %lu ", from, to, links[from][to].passed, links[from][to].lost);
    printf("\n");
    fflush(stdout);
  }
}

// Reads standard input and executes each complete line. Returns 0 at the end of the input.
static int listen_to_input(void) {
  static char text[65536];
  static size_t length;
  ssize_t got = read(0, text + length, sizeof text - 1 - length);
  if (got <= 0) return 0;
  length += got;
  text[length] = 0;
  char *line = text;
  for (char *end; (end = strchr(line, '\n')); line = end + 1) {
    *end = 0;
    obey(line);
  }
  length -= line - text;
  memmove(text, line, length);
  return 1;
}

static int open_device(int number) {
  struct ifreq request = {.ifr_flags = IFF_TAP | IFF_NO_PI};
  snprintf(request.ifr_name, sizeof request.ifr_name, "sw%d", number);
  int device = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  if (device < 0 || ioctl(device, TUNSETIFF, &request)) {
    perror("/dev/net/tun");
    exit(1);
  }
  return device;
}

int main(int arguments, char **values) {
  count = arguments > 1 ? atoi(values[1]) : 0;
  if (count < 2 || count > DEVICES_MAX) return 2;
  struct pollfd watched[DEVICES_MAX + 2];
  for (int i = 0; i < count; i++) {
    devices[i] = open_device(i);
    watched[i] = (struct pollfd){devices[i], POLLIN, 0};
  }
  int timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK);
  watched[count] = (struct pollfd){timer, POLLIN, 0};
  watched[count + 1] = (struct pollfd){0, POLLIN, 0};
  printf("ready\n");
  fflush(stdout);
  for (;;) {
    while (heap_length && heap[0]->due_ns <= now_ns()) {
      struct frame *frame = pop();
      if (write(devices[frame->to], frame->bytes, frame->length) < 0) { /* lost, as on a cable */ }
      free(frame);
    }
    uint64_t next_ns = heap_length ? heap[0]->due_ns : 0;
    struct itimerspec wake = {{0, 0}, {next_ns / 1000000000ull, next_ns % 1000000000ull}};
    timerfd_settime(timer, TFD_TIMER_ABSTIME, &wake, 0);
    poll(watched, count + 2, -1);
    uint64_t expirations;
    if (watched[count].revents && read(timer, &expirations, 8) < 0) { /* The timer was reset. */ }
    for (int i = 0; i < count; i++) if (watched[i].revents) take(i);
    if (watched[count + 1].revents && !listen_to_input()) return 0;
  }
}
