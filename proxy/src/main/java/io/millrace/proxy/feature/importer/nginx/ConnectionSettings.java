package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Writes the timeouts and header limits of an HTTP listener, which all its servers share. */
@NullMarked
final class ConnectionSettings {

    private static final String BUFFERS = "large_client_header_buffers";
    private static final int MIN_HEAD_BYTES = 1 << 10;
    private static final int MAX_HEAD_BYTES = 1 << 20;
    private static final int MAX_STREAMS = 10_000;

    private final NginxContext context;
    private final List<NginxScope> servers;

    /** The default server comes first. */
    ConnectionSettings(NginxContext context, List<NginxScope> servers) {
        this.context = context;
        this.servers = servers;
    }

    static boolean allowsUnderscores(NginxScope server) {
        boolean allowsInvalid = server.value("ignore_invalid_headers", "on").equals("off");
        return server.isOn("underscores_in_headers") || allowsInvalid;
    }

    void writeTo(Mapping listener) {
        NginxScope first = servers.get(0);
        NginxValues values = context.values();
        listener.child("timeouts")
                .put("request-head", values.timeout(first.find("client_header_timeout"), 60))
                .put(
                        "request-body",
                        all("client_body_timeout")
                                .map(each -> values.timeout(each, 60))
                                .min(Comparator.naturalOrder())
                                .orElse(null))
                .put("client-idle", values.timeout(first.find("keepalive_timeout"), 75));
        all("keepalive_timeout")
                .filter(each -> !values.timeout(each, 75)
                        .equals(listener.child("timeouts").get("client-idle")))
                .forEach(each ->
                        context.out().differs(each, "a listener has one idle timeout, that of its default server"));
        if (servers.stream()
                .flatMap(NginxScope::reachable)
                .anyMatch(each -> each.name().matches("(?:proxy|fastcgi)_ignore_client_abort")
                        && each.args().contains("on"))) {
            listener.child("timeouts").put("abort-on-close", "off");
        }
        all("http2_max_concurrent_streams")
                .mapToInt(each -> values.number(each, each.arg(0), 1, Integer.MAX_VALUE))
                .min()
                .ifPresent(streams -> listener.child("http2").put("max-streams", Math.min(streams, MAX_STREAMS)));
        listener.put("underscore-names", allowsUnderscores(first) ? "allow" : "drop");
        if (allowsUnderscores(first)) {
            servers.stream()
                    .filter(server -> !allowsUnderscores(server)
                            && server.reachable().anyMatch(each -> each.name().endsWith("_pass")))
                    .forEach(
                            server -> context.out()
                                    .refusedGuard(
                                            server.block(),
                                            "it drops headers with underscores, which the default server allows for the whole listener; choose one underscore-names"));
        }
        headLimits(listener);
    }

    private Stream<Directive> all(String name) {
        return servers.stream().flatMap(server -> server.all(name).stream());
    }

    private void headLimits(Mapping listener) {
        long line = servers.stream().mapToLong(this::lineBytes).max().orElseThrow();
        long head = servers.stream().mapToLong(this::headBytes).max().orElseThrow();
        listener.child("limits").put("head", NginxValues.size(head)).put("target", NginxValues.size(line));
        for (NginxScope server : servers) {
            Directive buffers = server.find(BUFFERS);
            if (buffers != null && (lineBytes(server) < line || headBytes(server) < head)) {
                context.out()
                        .refusedGuard(
                                buffers, "another server of the listener allows more; choose the listener's limits");
            } else if (buffers != null) {
                context.out().differs(buffers, "limits the target and all headers together, not each header");
            }
        }
    }

    private long lineBytes(NginxScope server) {
        Directive buffers = server.find(BUFFERS);
        long large = buffers == null ? 8 << 10 : NginxValues.bytes(buffers.arg(1));
        long small = context.values().bytes(server.find("client_header_buffer_size"), MIN_HEAD_BYTES);
        return Math.max(MIN_HEAD_BYTES, Math.min(Math.max(large, small), MAX_HEAD_BYTES));
    }

    private long headBytes(NginxScope server) {
        Directive buffers = server.find(BUFFERS);
        int count = buffers == null ? 4 : context.values().number(buffers, buffers.arg(0), 1, Integer.MAX_VALUE);
        return Math.min(count * lineBytes(server), MAX_HEAD_BYTES);
    }
}
