package io.millrace.proxy.control.admin;

import io.millrace.proxy.net.socket.SocketOwner;
import io.millrace.proxy.net.socket.TrustedUsers;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/** The check that a client of an admin API without tokens or mTLS is one of the {@link TrustedUsers}. */
@NullMarked
final class Operators {

    private static final List<String> PROXY_HEADERS = List.of("forwarded", "x-forwarded-for", "x-real-ip", "via");

    private static final String RULE =
            "without admin.token-file, only root and the node's user may make changes, tap or read the configuration";

    private Operators() {}

    /** The socket of a proxy belongs to the proxy's user, whoever its client is. */
    static void refuseProxied(HttpHeaders headers) throws Problem {
        if (PROXY_HEADERS.stream().anyMatch(headers::contains)) {
            throw forbidden("through a proxy", "connect directly");
        }
    }

    /** Refuses the client of a connection unless it is one of them. Threading: it blocks, so not the loop. */
    static void require(Channel client) throws Problem {
        try {
            require(TrustedUsers.ofThisProcess(), SocketOwner.ofPeer(client));
        } catch (IOException unreadable) {
            throw forbidden("for an unknown user (" + unreadable + ")", "try again");
        }
    }

    static void require(TrustedUsers trusted, OptionalLong clientUid) throws Problem {
        long uid = clientUid.orElseThrow(Operators::unknownUser);
        if (!trusted.include(uid)) {
            throw uid == trusted.ambiguousUid()
                    ? unknownUser()
                    : forbidden("for uid " + uid, "run millrace ctl with sudo");
        }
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
