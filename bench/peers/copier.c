/*
 * A TCP relay that only copies bytes: the limit for a proxy that reads and writes sockets.
 *
 *     copier LISTEN_PORT BACKEND_PORT...
 *
 * All ports are on 127.0.0.1. Each client gets its own connection to the next backend. A message costs one recv and
 * one send. The end of either stream closes both connections, so half-closing clients are not supported.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

enum { MAX_SOCKETS = 4096, MAX_EVENTS = 256, BUFFER_BYTES = 65536 };

/* Indexed by file descriptor. While a socket has unsent bytes, its peer is not read. */
static struct side {
    int open, peer;
    size_t unsent;
    char *backlog;
} sides[MAX_SOCKETS];
static int poller;

static void require(int ok, const char *what) {
    if (!ok) {
        perror(what);
        exit(1);
    }
}

static struct sockaddr_in loopback(const char *port) {
    char *end;
    long number = strtol(port, &end, 10);
    if (*end || number < 1 || number > 65535) {
        fprintf(stderr, "port: %s (expected: 1 to 65535)\n", port);
        exit(2);
    }
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(number), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static void enable(int fd, int level, int option) {
    require(setsockopt(fd, level, option, &(int){1}, sizeof(int)) == 0, "setsockopt");
}

static void watch(int fd, int operation, unsigned events) {
    struct epoll_event event = {.events = events, .data.fd = fd};
    require(epoll_ctl(poller, operation, fd, &event) == 0, "epoll_ctl");
}

static void update_interest(int fd) {
    watch(fd, EPOLL_CTL_MOD, (sides[fd].unsent ? EPOLLOUT : 0) | (sides[sides[fd].peer].unsent ? 0 : EPOLLIN));
}

static void open_side(int fd, int peer) {
    sides[fd] = (struct side){.open = 1, .peer = peer};
    enable(fd, IPPROTO_TCP, TCP_NODELAY);
    watch(fd, EPOLL_CTL_ADD, EPOLLIN);
}

static void close_side(int fd) {
    sides[fd].open = 0;
    free(sides[fd].backlog);
    close(fd);
}

static void accept_client(int listener, struct sockaddr_in address) {
    int client = accept(listener, NULL, NULL);
    if (client < 0) return;
    int backend = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    if (backend < 0 || client >= MAX_SOCKETS || backend >= MAX_SOCKETS
        || (connect(backend, (struct sockaddr *)&address, sizeof address) < 0 && errno != EINPROGRESS)) {
        close(client);
        if (backend >= 0) close(backend);
        return;
    }
    open_side(client, backend);
    open_side(backend, client);
}

/* Sends what the socket accepts and keeps the rest. Returns 0 if the connection failed. */
static int transmit(int fd, const char *bytes, size_t length) {
    struct side *side = &sides[fd];
    ssize_t sent = send(fd, bytes, length, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN) return 0;
    if (sent < 0) sent = 0;
    int was_blocked = side->unsent > 0;
    side->unsent = length - sent;
    if (side->unsent) {
        if (!side->backlog) require((side->backlog = malloc(BUFFER_BYTES)) != NULL, "malloc");
        memmove(side->backlog, bytes + sent, side->unsent);
    }
    if (was_blocked != (side->unsent > 0)) {
        update_interest(fd);
        update_interest(side->peer);
    }
    return 1;
}

/* Returns 0 if the connection has ended. */
static int serve(int fd, unsigned events) {
    static char buffer[BUFFER_BYTES];
    struct side *side = &sides[fd];
    if (events & (EPOLLERR | EPOLLHUP)) return 0;
    if ((events & EPOLLOUT) && !transmit(fd, side->backlog, side->unsent)) return 0;
    if (!(events & EPOLLIN)) return 1;
    ssize_t length = recv(fd, buffer, sizeof buffer, MSG_DONTWAIT);
    return length > 0 ? transmit(side->peer, buffer, length) : length < 0 && errno == EAGAIN;
}

int main(int argc, char **argv) {
    if (argc < 3) {
        fputs("usage: copier LISTEN_PORT BACKEND_PORT...\n", stderr);
        return 2;
    }
    unsigned count = argc - 2, next = 0;
    struct sockaddr_in address = loopback(argv[1]), backends[count];
    for (unsigned i = 0; i < count; i++) backends[i] = loopback(argv[i + 2]);

    int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    require(listener >= 0, "socket");
    enable(listener, SOL_SOCKET, SO_REUSEADDR);
    require(bind(listener, (struct sockaddr *)&address, sizeof address) == 0, "bind");
    require(listen(listener, SOMAXCONN) == 0, "listen");
    require((poller = epoll_create1(0)) >= 0, "epoll_create1");
    watch(listener, EPOLL_CTL_ADD, EPOLLIN);

    for (;;) {
        struct epoll_event events[MAX_EVENTS];
        int ready = epoll_wait(poller, events, MAX_EVENTS, -1), client_waits = 0;
        require(ready >= 0 || errno == EINTR, "epoll_wait");
        for (int i = 0; i < ready; i++) {
            int fd = events[i].data.fd;
            if (fd == listener) {
                client_waits = 1;
            } else if (sides[fd].open && !serve(fd, events[i].events)) {
                close_side(sides[fd].peer);
                close_side(fd);
            }
        }
        /* Last, so that a reused file descriptor never gets an event of the socket that was closed. */
        if (client_waits) accept_client(listener, backends[next++ % count]);
    }
}
