package io.millrace.proxy.control.admin;

import io.millrace.proxy.config.AdminConfig;
import io.millrace.proxy.config.value.ClientAddress;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.socket.TrustedUsers;
import io.millrace.proxy.net.tls.ServerTls;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;

/**
 * Who may ask, as of one configuration.
 *
 * <p>Threading: immutable.
 *
 * @param tokens null for none
 * @param tls null for clear text
 */
public record Access(AdminConfig config, Tokens tokens, ServerTls tls) {

    private static final String BEARER = "bearer ";

    /**
     * Refuses what a page of somebody else's made a browser send. Such a page can neither read an answer nor set a type or a token, but it
     * can make its own name stand for this address.
     */
    void refuseForeign(HttpRequest request) throws Problem {
        HttpHeaders fields = request.headers();
        List<String> hosts = fields.getAll(HttpHeaderNames.HOST);
        if (hosts.isEmpty() && request.protocolVersion().equals(HttpVersion.HTTP_1_0)) {
            // No browser: simple health checks ask so.
            return;
        }
        if (hosts.size() != 1) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, hosts.size() + " Host headers (expected: one)");
        }
        String host = hosts.get(0).toLowerCase(Locale.ROOT);
        if (!config.asksForProof() && !isOfThisMachine(host)) {
            throw new Problem(
                    HttpResponseStatus.FORBIDDEN,
                    "Host not allowed (expected: localhost or an IP address, because no token is configured)");
        }
        String own = (tls == null ? "http://" : "https://") + host;
        for (String origin : fields.getAll(HttpHeaderNames.ORIGIN)) {
            if (!origin.toLowerCase(Locale.ROOT).equals(own)) {
                throw new Problem(HttpResponseStatus.FORBIDDEN, "Origin not allowed (expected: " + own + ", or none)");
            }
        }
    }

    private static boolean isOfThisMachine(String host) {
        int port = host.lastIndexOf(':');
        boolean hasPort = port > 0 && host.substring(port + 1).chars().allMatch(Character::isDigit);
        String name = hasPort && !host.endsWith("]") ? host.substring(0, port) : host;
        if (name.equals("localhost")) {
            return true;
        }
        boolean v6 = name.startsWith("[") && name.endsWith("]");
        return IpLiteral.parseOrNull(v6 ? name.substring(1, name.length() - 1) : name) != null;
    }

    /** Whether privileged routes are only for the {@link Operators}, since clients have no credentials. */
    boolean checksUsers() {
        return TrustedUsers.ENFORCED && !config.asksForProof();
    }

    /**
     * Who asks.
     *
     * @param certified whose certificate the client has shown; null for none
     */
    Caller caller(HttpHeaders fields, String certified, InetAddress from) throws Problem {
        String address = ClientAddress.text(from);
        if (!config.asksForProof()) {
            return new Caller(Caller.ANYBODY, address, false);
        }
        Tokens.Owner owner = ownerOrNull(fields.get(HttpHeaderNames.AUTHORIZATION));
        if (certified == null && owner == null) {
            throw new Problem(
                    HttpResponseStatus.UNAUTHORIZED,
                    tokens == null
                            ? "authentication required (expected: a client certificate)"
                            : "authentication required (expected: Authorization: Bearer TOKEN)");
        }
        // A certificate does not add rights to a read-only token.
        return certified == null || (owner != null && owner.readOnly())
                ? new Caller(owner.name(), address, owner.readOnly())
                : new Caller(certified, address, false);
    }

    private Tokens.Owner ownerOrNull(String authorization) {
        boolean bearer = authorization != null
                && tokens != null
                && authorization.regionMatches(true, 0, BEARER, 0, BEARER.length());
        return bearer
                ? tokens.ownerOrNull(authorization.substring(BEARER.length()).strip())
                : null;
    }
}
