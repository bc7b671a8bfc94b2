package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import java.net.InetSocketAddress;
import org.jspecify.annotations.NullMarked;

/** The {@code http3} key of a listener, and the settings that cannot apply to QUIC. */
@NullMarked
final class Http3Spec {
    enum Enabled {
        ON,
        OFF
    }

    static final Key<Enabled> KEY = Key.withDefault(
            "http3",
            Scalars.oneOf(Enabled.class),
            "off",
            "Also serve HTTP/3 on the same UDP port, with the limits under http2, and announce it in Alt-Svc (https only)");

    private Http3Spec() {}

    static boolean enabled(Values listener) {
        return listener.of(KEY) == Enabled.ON;
    }

    static void check(Values listener, Protocol protocol, Reading reading) {
        if (!enabled(listener) || !protocol.speaksHttp()) {
            return;
        }
        if (protocol != Protocol.HTTPS) {
            reading.refuse(
                    listener.located(KEY).spot(), "http3 needs TLS (expected: protocol https, or the key left out)");
            return;
        }
        refuseIfSet(listener, ListenerSpec.PROXY_PROTOCOL, "QUIC clients send no PROXY header", reading);
        refuseIfSet(listener, BandwidthGroupSpec.OF_LISTENER, "QUIC traffic cannot be shaped", reading);
        for (Located<InetSocketAddress> bind : CrossChecks.present(listener.items(ListenerSpec.BIND))) {
            if (UnixAddress.isUnix(bind.value())) {
                refuse(bind.spot(), "a Unix socket", "QUIC needs a UDP port", reading);
            }
        }
        if (!BindsType.ranges(CrossChecks.present(listener.items(ListenerSpec.BIND)))
                .isEmpty()) {
            refuse(
                    listener.located(ListenerSpec.BIND).spot(),
                    "a port range",
                    "each port needs its own QUIC servers",
                    reading);
        }
        Values tls = listener.of(ListenerSpec.TLS);
        if (tls != null) {
            CrossChecks.present(tls.items(TlsSpec.CERTIFICATES))
                    .forEach(
                            each -> refuseIfSet(each.value(), TlsSpec.OCSP, "the QUIC library cannot staple", reading));
            if (tls.says(TlsSpec.TICKETS) && tls.of(TlsSpec.TICKETS) == null) {
                refuse(
                        tls.located(TlsSpec.TICKETS).spot(),
                        "tickets: off",
                        "the QUIC library always issues tickets",
                        reading);
            }
        }
    }

    private static void refuseIfSet(Values values, Key<?> key, String why, Reading reading) {
        if (values.says(key) && values.of(key) != null) {
            refuse(values.located(key).spot(), key.name(), why, reading);
        }
    }

    private static void refuse(Spot spot, String what, String why, Reading reading) {
        reading.refuse(spot, what + " with http3: " + why + " (expected: only one of them on a listener)");
    }
}
