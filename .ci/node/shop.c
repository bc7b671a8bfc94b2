// shop VERSION: the manual's sample application. It responds "shop VERSION" on port 8080, and drops its connections
// at SIGTERM, so only the deployment's own steps can prevent errors.
#define _GNU_SOURCE
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

static void serve(int client, const char *version) {
    FILE *in = fdopen(client, "r");
    char line[8192];
    long body_bytes = 0;
    while (fgets(line, sizeof line, in)) {
        if (strncasecmp(line, "content-length:", 15) == 0) {
            body_bytes = atol(line + 15);
        } else if (strcmp(line, "\r\n") == 0) {
            for (; body_bytes > 0; body_bytes--) {
                fgetc(in);
            }
            dprintf(client, "HTTP/1.1 200 OK\r\nApp: shop\r\nContent-Length: %zu\r\n\r\nshop %s\n",
                    strlen("shop \n") + strlen(version), version);
        }
    }
}

int main(int argc, char **argv) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(8080)};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (argc != 2 || bind(listener, (struct sockaddr *) &address, sizeof address) || listen(listener, SOMAXCONN)) {
        return 1;
    }
    signal(SIGTERM, _exit);
    signal(SIGCHLD, SIG_IGN);
    for (;;) {
        int client = accept(listener, NULL, NULL);
        if (client >= 0 && fork() == 0) {
            serve(client, argv[1]);
            return 0;
        }
        close(client);
    }
}
