package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.net.tls.TlsFacts;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/**
 * Announces HTTP/3, in place of what a backend announces. The port is the one in the request's authority, which stays
 * right behind a port mapping. Spec: RFC 9114 section 3.1.1.
 */
@NullMarked
public final class AltSvc implements ResponseFilter {
    private static final HeaderName NAME = HeaderName.of("Alt-Svc");
    private static final int DEFAULT_PORT = 443;
    private static final int MAX_PORT = 65_535;

    private record Announcement(int port, ByteBuffer value) {
        Announcement(int port) {
            this(port, ByteBuffer.wrap(("h3=\":" + port + "\"; ma=86400").getBytes(StandardCharsets.US_ASCII)));
        }
    }

    /** Most listeners have one port, so that this saves an allocation for each response. */
    private volatile Announcement last = new Announcement(DEFAULT_PORT);

    @Override
    public void apply(Request request, Response response) {
        ResponseHead head = response.head();
        for (int field = head.find(NAME); field >= 0; field = head.find(NAME)) {
            head.drop(field);
        }
        int port = request.hasHead() ? port(request.head()) : 0;
        TlsFacts tls = request.client().tlsOrNull();
        boolean wasAsked = tls != null && tls.presentedOrNull() != null;
        if (port < 1 || port > MAX_PORT || (wasAsked && tls.tls().needsTcp(tls.serverNameOrNull()))) {
            return;
        }
        Announcement known = last;
        if (known.port() != port) {
            known = new Announcement(port);
            last = known;
        }
        head.add(NAME, known.value().array(), 0, known.value().limit());
    }

    private static int port(RequestHead head) {
        if (head.hostEnd() + 1 >= head.authorityEnd()) {
            return DEFAULT_PORT;
        }
        int port = 0;
        for (int at = head.hostEnd() + 1; at < head.authorityEnd() && port <= MAX_PORT; at++) {
            port = 10 * port + head.bytes()[at] - '0';
        }
        return port;
    }
}
