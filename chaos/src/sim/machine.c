/*
 * One machine for a whole cluster: loaded with LD_PRELOAD into the process that simulates it, it answers what that process
 * asks of time, chance and the network.
 *
 * Owns, for the main thread: the clocks, which go on only while nothing is left to do; and chance, one stream of numbers that
 * follows from $SIM_SEED. For the whole process: connections by internet addresses, which never leave it. Its page is the
 * file $SIM_PAGE, which `machine.rs` writes to; its fields are those of `struct page`.
 *
 * Must not know: who asks, and what for.
 *
 * Invariants: what the main thread is told depends on the seed, on the page, and on what it asked before; each part of the
 * simulation has clocks of its own, which never go back but for the wall's; other threads, which serve the database, see the
 * real time; nothing reaches a part that the page does not count as said to it.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

enum { PARTS = 129 };
static const int64_t SECOND = 1000000000, MILLISECOND = 1000000;
/* What a look at the network seems to take, so that whoever waits without sleeping sees time pass. */
static const int64_t LOOK = 2000;
/* The wall's clock when the machine starts, in seconds after 1970; and how long it has been up by then. */
static const int64_t DAWN = 1800000000, UP = 1000000;

/* How long a part may go on beyond its turn without a rest; it never would. */
static const int64_t RESTLESS = 1000000000;

/* Each in the machine's own eight bytes; times are nanoseconds since the start. */
struct page {
    volatile int64_t part;         /* who runs: 0 is the world around the nodes, others are nodes */
    volatile int64_t now;          /* what has passed for everybody */
    volatile int64_t end;          /* when the turn is over */
    volatile int64_t wake;         /* told by the machine: when who runs has something to do again; 0 while it has */
    volatile int64_t said[PARTS];  /* told by the machine: how often something was said to each on the network */
    volatile int64_t peers;        /* the first node's port for others */
    volatile int64_t nodes;        /* the number of consecutive peer ports */
    volatile int64_t proxied;      /* connections from and to the nodes up to this number pass through `links.rs` */
    volatile int64_t ahead[PARTS]; /* nanoseconds by which each wall's clock is wrong */
    struct {
        volatile int64_t open, writes, bytes;
    } peer_io[PARTS];              /* set here: each part's open peer connections, and its writes to them */
    struct {
        volatile int64_t count, bytes;
    } allocations[PARTS];          /* set here: each part's calls to the system's allocator */
    volatile int64_t zones;        /* nodes are assigned to this many zones in turn; with 0, `link_io` is not counted */
    struct {
        volatile int64_t keep_alives, cross_zone_writes, cross_zone_bytes;
    } link_io[PARTS];              /* set here: the shares of `peer_io` */
};

static struct page *page;
static int64_t passed[PARTS];
static __thread int is_main;
static uint64_t chance;

__attribute__((constructor)) static void start(void) {
    const char *path = getenv("SIM_PAGE"), *seed = getenv("SIM_SEED");
    int file = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
    void *seen = file < 0 ? MAP_FAILED : mmap(NULL, sizeof *page, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (seen == MAP_FAILED || !seed) {
        dprintf(STDERR_FILENO, "machine.c: SIM_PAGE and SIM_SEED are to be set\n");
        abort();
    }
    close(file);
    page = seen;
    chance = strtoull(seed, NULL, 10);
    is_main = 1;
}

/* Time. */

static int64_t *clock_of_part(void) {
    int64_t *own = &passed[page->part];
    if (*own < page->now)
        *own = page->now;
    return own;
}

static void pass(int64_t nanoseconds) {
    *clock_of_part() += nanoseconds;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    static __typeof__(&clock_gettime) real;
    if (is_main) {
        int64_t now = *clock_of_part();
        switch (clock) {
        case CLOCK_REALTIME:
        case CLOCK_REALTIME_COARSE:
            now += DAWN * SECOND + page->ahead[page->part];
            break;
        case CLOCK_MONOTONIC:
        case CLOCK_MONOTONIC_RAW:
        case CLOCK_MONOTONIC_COARSE:
        case CLOCK_BOOTTIME:
            now += UP * SECOND;
            break;
        default:
            now = -1;
        }
        if (now >= 0) {
            time->tv_sec = now / SECOND;
            time->tv_nsec = now % SECOND;
            return 0;
        }
    }
    real = real ? real : REAL(clock_gettime);
    return real(clock, time);
}

int clock_nanosleep(clockid_t clock, int flags, const struct timespec *wanted, struct timespec *left) {
    struct timespec now = {0};
    if (!is_main)
        return REAL(clock_nanosleep)(clock, flags, wanted, left);
    if (flags & TIMER_ABSTIME)
        clock_gettime(clock, &now);
    int64_t due = (wanted->tv_sec - now.tv_sec) * SECOND + wanted->tv_nsec - now.tv_nsec;
    if (due > 0)
        pass(due);
    return 0;
}

int nanosleep(const struct timespec *wanted, struct timespec *left) {
    return clock_nanosleep(CLOCK_MONOTONIC, 0, wanted, left);
}

/* Who waits has nothing left to do: its time passes at once, up to the end of its turn. */
int epoll_wait(int epoll, struct epoll_event *events, int most, int timeout) {
    static __typeof__(&epoll_wait) real;
    real = real ? real : REAL(epoll_wait);
    if (!is_main)
        return real(epoll, events, most, timeout);
    int count = real(epoll, events, most, 0);
    int64_t now = *clock_of_part();
    if (count || !timeout) {
        if (page->end && now > page->end + RESTLESS) {
            dprintf(STDERR_FILENO, "machine.c: part %d never rests\n", (int)page->part);
            abort();
        }
        pass(LOOK);
        return count;
    }
    int64_t wake = timeout < 0 ? INT64_MAX : now + timeout * MILLISECOND;
    if (page->end && wake >= page->end)
        page->wake = wake;
    else if (timeout > 0)
        pass(timeout * MILLISECOND);
    else
        return real(epoll, events, most, timeout);
    return 0;
}

/* The page's file, once the main thread has written to it or read it; nobody closes it. */
static int is_page(int file) {
    static int known = -1;
    static ino_t inode;
    struct stat seen;
    if (!is_main)
        return 0;
    if (known < 0 && (inode || !stat(getenv("SIM_PAGE"), &seen))) {
        inode = inode ? inode : seen.st_ino;
        if (!fstat(file, &seen) && seen.st_ino == inode)
            known = file;
    }
    return file == known;
}

/* The page is at hand. */
ssize_t pread64(int file, void *bytes, size_t count, off64_t from) {
    static __typeof__(&pread64) real;
    if (is_page(file))
        return memcpy(bytes, (char *)page + from, count) ? (ssize_t)count : 0;
    real = real ? real : REAL(pread64);
    return real(file, bytes, count, from);
}

ssize_t pwrite64(int file, const void *bytes, size_t count, off64_t from) {
    static __typeof__(&pwrite64) real;
    if (is_page(file))
        return memcpy((char *)page + from, bytes, count) ? (ssize_t)count : 0;
    real = real ? real : REAL(pwrite64);
    return real(file, bytes, count, from);
}

/* A line that a node logs begins with its number. */
ssize_t write(int file, const void *bytes, size_t count) {
    static __typeof__(&write) real;
    static int is_within;
    real = real ? real : REAL(write);
    if (file == STDERR_FILENO && is_main && page->part && count) {
        char who[16];
        if (!is_within)
            real(file, who, (size_t)snprintf(who, sizeof who, "%d ", (int)page->part));
        is_within = ((const char *)bytes)[count - 1] != '\n';
    }
    return real(file, bytes, count);
}

/* Room that is put by for a file without making it longer would be memory, all of it cleared. */
int fallocate(int file, int mode, off_t from, off_t length) {
    return mode & FALLOC_FL_KEEP_SIZE ? 0 : REAL(fallocate)(file, mode, from, length);
}

/* Allocations are counted. These functions use glibc's aliases, because dlsym can allocate. */

void *__libc_malloc(size_t), *__libc_calloc(size_t, size_t), *__libc_realloc(void *, size_t);

static void count_allocation(size_t bytes) {
    if (is_main) {
        page->allocations[page->part].count++;
        page->allocations[page->part].bytes += (int64_t)bytes;
    }
}

void *malloc(size_t bytes) {
    count_allocation(bytes);
    return __libc_malloc(bytes);
}

void *calloc(size_t count, size_t size) {
    count_allocation(count * size);
    return __libc_calloc(count, size);
}

void *realloc(void *memory, size_t bytes) {
    count_allocation(bytes);
    return __libc_realloc(memory, bytes);
}

int posix_memalign(void **memory, size_t alignment, size_t bytes) {
    static __typeof__(&posix_memalign) real;
    real = real ? real : REAL(posix_memalign);
    count_allocation(bytes);
    return real(memory, alignment, bytes);
}

/* Chance: splitmix64. */

ssize_t getrandom(void *bytes, size_t count, unsigned flags) {
    if (!is_main)
        return REAL(getrandom)(bytes, count, flags);
    for (size_t at = 0; at < count; at += sizeof chance) {
        uint64_t drawn = chance += 0x9e3779b97f4a7c15;
        drawn = (drawn ^ drawn >> 30) * 0xbf58476d1ce4e5b9;
        drawn = (drawn ^ drawn >> 27) * 0x94d049bb133111eb;
        drawn ^= drawn >> 31;
        memcpy((char *)bytes + at, &drawn, count - at < sizeof drawn ? count - at : sizeof drawn);
    }
    return (ssize_t)count;
}

/*
 * The network: a port is a name that only this process uses. What others may notice counts as said. Files don't: whether it is
 * the main thread that closes one of the database's depends on the others.
 */

enum { FILES = 1 << 17, PORTS = 1 << 16, CONNECTION = 1, FULL = 2 };
static char kind[FILES];
/* Who is at the other end; everybody, as long as there is none. */
static unsigned char hearer[FILES];
static unsigned char listener[PORTS];
/* Whether a socket listens on a peer port. */
static char accepts_peers[FILES];
/* The node that owns this end of a peer connection; 0 for every other file. */
static unsigned char peer_owner[FILES];
/* Connections that had no room for all that was written last. */
static int full;

static int is_connection(int file) {
    return is_main && file >= 0 && file < FILES && kind[file];
}

static int connection(int file) {
    if (is_main && file >= 0 && file < FILES) {
        kind[file] = CONNECTION;
        hearer[file] = PARTS;
    }
    return file;
}

static int is_peer_port(int port) {
    return port >= page->peers && port < page->peers + page->nodes;
}

static void count_peer_connection(int file) {
    if (is_connection(file) && page->part) {
        peer_owner[file] = (unsigned char)page->part;
        page->peer_io[page->part].open++;
    }
}

static void fill(int file, int is_full) {
    full += is_full - (kind[file] == FULL);
    kind[file] = is_full ? FULL : CONNECTION;
}

static void say(int file) {
    if (!is_connection(file))
        return;
    if (hearer[file] < PARTS)
        page->said[hearer[file]]++;
    else
        for (int part = 0; part < PARTS; part++)
            page->said[part]++;
}

/* A connection through a proxy has no node at its other end, and counts as staying within a zone. */
static void count_link_write(int file, ssize_t bytes) {
    enum { PING_FRAME_BYTES = 17, HEARTBEAT_BYTES = 14 };
    int from = peer_owner[file], to = hearer[file];
    page->link_io[from].keep_alives += bytes == PING_FRAME_BYTES || bytes == HEARTBEAT_BYTES;
    if (to && (from - to) % page->zones) {
        page->link_io[from].cross_zone_writes++;
        page->link_io[from].cross_zone_bytes += bytes;
    }
}

static ssize_t sent(int file, ssize_t count, size_t wanted) {
    if (!is_connection(file))
        return count;
    if (count > 0)
        say(file);
    if (count > 0 && peer_owner[file]) {
        page->peer_io[peer_owner[file]].writes++;
        page->peer_io[peer_owner[file]].bytes += count;
        if (page->zones)
            count_link_write(file, count);
    }
    fill(file, count < 0 ? errno == EAGAIN : (size_t)count < wanted);
    return count;
}

/* Whoever had found no room may have some now. */
static ssize_t received(int file, ssize_t count) {
    if (full && count > 0)
        say(file);
    return count;
}

ssize_t send(int file, const void *bytes, size_t count, int flags) {
    static __typeof__(&send) real;
    real = real ? real : REAL(send);
    return sent(file, real(file, bytes, count, flags), count);
}

ssize_t writev(int file, const struct iovec *parts, int count) {
    static __typeof__(&writev) real;
    real = real ? real : REAL(writev);
    size_t wanted = 0;
    for (int part = 0; part < count; part++)
        wanted += parts[part].iov_len;
    return sent(file, real(file, parts, count), wanted);
}

ssize_t recv(int file, void *bytes, size_t count, int flags) {
    static __typeof__(&recv) real;
    real = real ? real : REAL(recv);
    return received(file, real(file, bytes, count, flags));
}

ssize_t readv(int file, const struct iovec *parts, int count) {
    static __typeof__(&readv) real;
    real = real ? real : REAL(readv);
    return received(file, real(file, parts, count));
}

int shutdown(int file, int how) {
    say(file);
    return REAL(shutdown)(file, how);
}

int close(int file) {
    static __typeof__(&close) real;
    real = real ? real : REAL(close);
    if (is_connection(file)) {
        say(file);
        fill(file, 0);
        if (peer_owner[file])
            page->peer_io[peer_owner[file]].open--;
        kind[file] = accepts_peers[file] = peer_owner[file] = 0;
    }
    return real(file);
}

static int port_of(const struct sockaddr *address, int away) {
    struct sockaddr_in wanted;
    memcpy(&wanted, address, sizeof wanted);
    int port = ntohs(wanted.sin_port);
    /* Each node has a block of proxy ports, as in `links.rs`. */
    int from = (int)page->part, to = port - (int)page->peers + 1;
    if (away && from && is_peer_port(port) && to != from && (from <= page->proxied || to <= page->proxied))
        port += ((int)page->nodes + 1) * from;
    return port;
}

/* Of a port, or of whoever connects: the first byte says which part that is. */
static socklen_t name_of(char who, int number, struct sockaddr_un *name) {
    memset(name, 0, sizeof *name);
    name->sun_family = AF_UNIX;
    int length = snprintf(name->sun_path + 1, sizeof name->sun_path - 1, "%csim-%d-%d", who, getpid(), number);
    return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)length);
}

static int tell_address(struct sockaddr *address, socklen_t *length) {
    struct sockaddr_in told = {.sin_family = AF_INET, .sin_port = htons(40000), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    if (address && length) {
        memcpy(address, &told, *length < sizeof told ? *length : sizeof told);
        *length = sizeof told;
    }
    return 0;
}

int socket(int domain, int type, int protocol) {
    int is_internet = domain == AF_INET || domain == AF_INET6;
    return connection(REAL(socket)(is_internet ? AF_UNIX : domain, type, is_internet ? 0 : protocol));
}

int bind(int file, const struct sockaddr *address, socklen_t length) {
    struct sockaddr_un name;
    if (address->sa_family != AF_INET)
        return REAL(bind)(file, address, length);
    int port = port_of(address, 0);
    listener[port] = (unsigned char)page->part;
    if (is_connection(file))
        accepts_peers[file] = (char)is_peer_port(port);
    length = name_of('@', port, &name);
    return REAL(bind)(file, (struct sockaddr *)&name, length);
}

int connect(int file, const struct sockaddr *address, socklen_t length) {
    static int connected;
    struct sockaddr_un name;
    if (address->sa_family != AF_INET)
        return REAL(connect)(file, address, length);
    length = name_of((char)('a' + page->part), connected++, &name);
    REAL(bind)(file, (struct sockaddr *)&name, length);
    int port = port_of(address, 1);
    if (is_connection(file))
        hearer[file] = listener[port];
    if (is_peer_port(port_of(address, 0)))
        count_peer_connection(file);
    say(file);
    length = name_of('@', port, &name);
    return REAL(connect)(file, (struct sockaddr *)&name, length);
}

int accept4(int file, struct sockaddr *address, socklen_t *length, int flags) {
    struct sockaddr_un name = {0};
    socklen_t room = sizeof name;
    int accepted = connection(REAL(accept4)(file, (struct sockaddr *)&name, &room, flags));
    if (is_connection(accepted))
        hearer[accepted] = (unsigned char)(name.sun_path[1] - 'a');
    if (is_connection(file) && accepts_peers[file])
        count_peer_connection(accepted);
    if (accepted >= 0)
        tell_address(address, length);
    return accepted;
}

int getsockname(int file, struct sockaddr *address, socklen_t *length) {
    (void)file;
    return tell_address(address, length);
}

int getpeername(int file, struct sockaddr *address, socklen_t *length) {
    (void)file;
    return tell_address(address, length);
}

/* What is asked of an internet connection is granted: there is nothing that it would change. */
int setsockopt(int file, int level, int option, const void *value, socklen_t length) {
    if (level != SOL_SOCKET || option == SO_KEEPALIVE || option == SO_REUSEADDR)
        return 0;
    return REAL(setsockopt)(file, level, option, value, length);
}
