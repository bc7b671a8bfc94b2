package io.millrace.proxy.control.admin;

import io.millrace.proxy.net.socket.SocketOwner;
import io.netty.channel.Channel;
import io.netty.channel.nio.AbstractNioChannel;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/**
 * The local users who may control a node that has neither tokens nor mTLS: root, and the node's own.
 *
 * @param nodeUid the user that the node runs as
 * @param ambiguousUid what the kernel reports for all users outside the node's user namespace; -1 if there are none
 */
@NullMarked
record Operators(long nodeUid, long ambiguousUid) {

    /** Other systems do not reveal who owns a socket. */
    static final boolean ENFORCED = System.getProperty("os.name").equals("Linux");

    private static final List<String> PROXY_HEADERS = List.of("forwarded", "x-forwarded-for", "x-real-ip", "via");
    private static final List<String> ALL_USERS_MAPPED = List.of("0", "0", "4294967295");

    private static final String RULE =
            "without admin.token-file, only root and the node's user may make changes, tap or read the configuration";

    /** The socket of a proxy belongs to the proxy's user, whoever its client is. */
    static void refuseProxied(HttpHeaders headers) throws Problem {
        if (PROXY_HEADERS.stream().anyMatch(headers::contains)) {
            throw forbidden("through a proxy", "connect directly");
        }
    }

    /** Refuses the client of a connection unless it is one of them. Threading: it blocks, so not the loop. */
    static void require(Channel client) throws Problem {
        try {
            SocketChannel socket =
                    (SocketChannel) ((AbstractNioChannel) client).unsafe().ch();
            OptionalLong uid = SocketOwner.ofPeer(socket);
            ofThisProcess().require(uid);
        } catch (IOException unreadable) {
            throw forbidden("for an unknown user (" + unreadable + ")", "try again");
        }
    }

    void require(OptionalLong clientUid) throws Problem {
        long uid = clientUid.orElseThrow(Operators::unknownUser);
        if (uid == ambiguousUid) {
            throw unknownUser();
        }
        if (uid != 0 && uid != nodeUid) {
            throw forbidden("for uid " + uid, "run millrace ctl with sudo");
        }
    }

    private static Operators ofThisProcess() throws IOException {
        List<String> status = words(Path.of("/proc/self/status"));
        // The real, effective, saved and file system IDs follow. A new socket gets the last.
        long uid = Long.parseLong(status.get(status.lastIndexOf("Uid:") + 4));
        Path map = Path.of("/proc/self/uid_map");
        boolean seesAllUsers = !Files.exists(map) || words(map).equals(ALL_USERS_MAPPED);
        return new Operators(
                uid,
                seesAllUsers
                        ? -1
                        : Long.parseLong(
                                words(Path.of("/proc/sys/kernel/overflowuid")).get(0)));
    }

    private static List<String> words(Path file) throws IOException {
        // Unlike readString, this asks for the whole value in its first read, as files in /proc/sys require.
        List<String> lines = Files.readAllLines(file, StandardCharsets.ISO_8859_1);
        return List.of(String.join(" ", lines).strip().split("\\s+", -1));
    }

    private static Problem unknownUser() {
        return forbidden("for an unknown user", "connect from the node's own network and user namespace");
    }

    private static Problem forbidden(String who, String remedy) {
        return new Problem(
                HttpResponseStatus.FORBIDDEN,
                "permission denied " + who + ": " + RULE + "; " + remedy + ", or set admin.token-file and use a token");
    }
}
