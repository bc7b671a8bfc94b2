package io.millrace.proxy.feature.importer.core;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.traffic.wire.HeaderFamilies;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/**
 * The headers that Millrace takes only from trusted proxies, such as X-Real-IP, and HAProxy and nginx from anyone. A
 * source that reads one shows that a proxy in front sends it, so the import passes that one on.
 */
@NullMarked
public final class ProxyReports {

    private ProxyReports() {}

    public static boolean includes(String header) {
        return HeaderFamilies.isProxyReport(header.getBytes(StandardCharsets.ISO_8859_1), 0, header.length());
    }

    /** The value for {@code request-headers.set} that passes on what the client sent. */
    public static String asSent(String header) {
        return "%{header." + header + "}";
    }

    /** For a listener that has backends and no trusted proxies. */
    public static void noteDropped(Directive listener, Translation out) {
        out.differs(
                listener,
                "backends get a client's X-Real-IP, CF-Connecting-IP, X-Original-URL and the like only if the source"
                        + " reads that header; behind another proxy, set forwarded.trusted-proxies");
    }

    /** For a limit that counts by this header, on a listener without trusted proxies. */
    public static void noteLimit(String header, Directive limit, Translation out) {
        if (includes(header)) {
            out.needsAction(
                    limit,
                    "its header counts only from a trusted proxy, so all clients of a proxy would share one limit;"
                            + " set forwarded.trusted-proxies");
        }
    }
}
