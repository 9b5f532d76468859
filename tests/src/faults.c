// Preloaded into a server or a client by faults.rs, to delay its syncs and to drop its packets. It needs no privileges.
//
// The folder that INJECTED_FAULTS names holds the current faults:
//
//   sync-delay   Each sync waits for as many milliseconds as this file says.
//   drop-PORT    Datagrams to this port are dropped, and new connections to it fail.
//
// The file `effect` is created there once a fault has affected a call.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { POLL_MICROSECONDS = 10000 };

static const char *folder;
static int (*real_fsync)(int);
static int (*real_fdatasync)(int);
static ssize_t (*real_sendmsg)(int, const struct msghdr *, int);
static int (*real_connect)(int, const struct sockaddr *, socklen_t);

__attribute__((constructor)) static void initialize(void) {
    folder = getenv("INJECTED_FAULTS");
    real_fsync = dlsym(RTLD_NEXT, "fsync");
    real_fdatasync = dlsym(RTLD_NEXT, "fdatasync");
    real_sendmsg = dlsym(RTLD_NEXT, "sendmsg");
    real_connect = dlsym(RTLD_NEXT, "connect");
}

static void record_effect(void) {
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/effect", folder);

    int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (file >= 0) close(file);
}

static long long now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

static long long sync_delay_ms(void) {
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/sync-delay", folder);

    FILE *file = fopen(path, "re");
    if (!file) return 0;

    long long delay;
    if (fscanf(file, "%lld", &delay) != 1) delay = 0;
    fclose(file);
    return delay;
}

// The delay is read again and again, so that a sync that hangs returns when the disk is healed.
static void delay_sync(void) {
    long long began = now_ms();
    while (now_ms() - began < sync_delay_ms()) {
        record_effect();
        usleep(POLL_MICROSECONDS);
    }
}

int fsync(int file) {
    delay_sync();
    return real_fsync(file);
}

int fdatasync(int file) {
    delay_sync();
    return real_fdatasync(file);
}

// The servers of the tests differ only in their ports. Both address families have the port at the same offset.
static bool is_dropped(const void *address) {
    const struct sockaddr_in *destination = address;
    if (!destination || (destination->sin_family != AF_INET && destination->sin_family != AF_INET6)) return false;

    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/drop-%d", folder, ntohs(destination->sin_port));
    return access(path, F_OK) == 0;
}

ssize_t sendmsg(int socket, const struct msghdr *message, int flags) {
    if (!is_dropped(message->msg_name)) return real_sendmsg(socket, message, flags);

    // A sender can't tell that the network has lost its packet.
    record_effect();
    ssize_t bytes = 0;
    for (size_t part = 0; part < message->msg_iovlen; part++) bytes += message->msg_iov[part].iov_len;
    return bytes;
}

// A client that gets no answer over UDP tries TCP.
int connect(int socket, const struct sockaddr *address, socklen_t length) {
    if (!is_dropped(address)) return real_connect(socket, address, length);

    record_effect();
    errno = EHOSTUNREACH;
    return -1;
}
