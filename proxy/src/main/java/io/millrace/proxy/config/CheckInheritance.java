package io.millrace.proxy.config;

import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Probe.TlsTrust;
import io.millrace.healthcheck.probe.TlsMaterial;
import io.millrace.proxy.config.tls.PoolTlsConfig;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a health check takes over from its pool when it goes to an endpoint's own address and port: TLS settings and the HTTP
 * version.
 *
 * @param tls of the pool; null for clear text
 * @param protocol the pool's {@code upstream-protocol}
 * @param ownVerify whether the check itself decides on verification, as by {@code verify} or {@code ca-file}
 */
@NullMarked
public record CheckInheritance(@Nullable PoolTlsConfig tls, UpstreamProtocol protocol, boolean ownVerify) {

    /** The status with which TLS servers respond to clear text. A check that expects it is meant to stay in clear text. */
    private static final int BAD_REQUEST = 400;

    /**
     * {@code probe} with everything from the pool that it does not set itself.
     *
     * @param material the pool's current certificates; null for a pool without TLS
     */
    Probe applyTo(Probe probe, @Nullable Supplier<TlsMaterial> material) {
        boolean http2Only = protocol == UpstreamProtocol.H2;
        if (probe instanceof Probe.Tls handshake && tls != null) {
            return new Probe.Tls(merged(handshake.trust(), http2Only ? List.of("h2") : tls.alpn(), material));
        }
        if (probe instanceof Probe.Steps steps && tls != null) {
            return new Probe.Steps(
                    merged(steps.trust(), http2Only ? List.of("h2") : tls.alpn(), material), steps.steps());
        }
        if (probe instanceof Probe.Grpc grpc) {
            return new Probe.Grpc(merged(grpc.trust(), List.of(), material), grpc.service());
        }
        if (probe instanceof Probe.Http http && !expectsRefusal(http)) {
            List<String> alpn = protocol == UpstreamProtocol.AUTO ? List.of("h2", "http/1.1") : List.of("http/1.1");
            boolean fastCgi = protocol == UpstreamProtocol.FASTCGI;
            return http.over(merged(http.trust(), fastCgi ? List.of() : alpn, material), http2Only, fastCgi);
        }
        return probe;
    }

    private boolean expectsRefusal(Probe.Http http) {
        return tls != null
                && http.trust() == null
                && http.expectedStatus().stream().anyMatch(range -> range.contains(BAD_REQUEST));
    }

    private @Nullable TlsTrust merged(
            @Nullable TlsTrust own, List<String> alpn, @Nullable Supplier<TlsMaterial> material) {
        if (tls == null) {
            return own;
        }
        if (own == null) {
            return new TlsTrust(tls.serverName(), null, tls.verify(), alpn, material, tls.verifyName());
        }
        return new TlsTrust(
                own.serverName() == null ? tls.serverName() : own.serverName(),
                own.caFile(),
                ownVerify ? own.verify() : tls.verify(),
                alpn,
                material,
                ownVerify ? own.verifyName() : tls.verifyName());
    }
}
