package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.IpLiteral;
import java.util.List;
import java.util.Set;

/** The rules of listeners whose clients speak TLS, and of keys that have to do with it. */
final class ListenerTlsChecks {
    private final Reading reading;
    private final Set<String> tlsPools;

    /** @param tlsPools names of the pools whose endpoints are spoken to over TLS */
    ListenerTlsChecks(Reading reading, Set<String> tlsPools) {
        this.reading = reading;
        this.tlsPools = tlsPools;
    }

    void check(Located<Values> listener, Protocol protocol, List<Located<Values>> routes) {
        checkTls(listener, protocol);
        if (protocol.tellsServerName() && !protocol.speaksHttp()) {
            PolicySpec.checkConnectionAction(listener.value(), reading);
            routes.forEach(route -> checkMatch(route.value().of(RouteSpec.MATCH)));
        }
        if (protocol == Protocol.TLS_PASSTHROUGH) {
            PolicySpec.actionPools(listener.value()).forEach(this::checkPassedTo);
            routes.forEach(route -> PolicySpec.actionPools(route.value()).forEach(this::checkPassedTo));
        }
    }

    private void checkTls(Located<Values> listener, Protocol protocol) {
        boolean said = listener.value().says(ListenerSpec.TLS);
        Values tls = listener.value().of(ListenerSpec.TLS);
        if (protocol.endsTls() && !said) {
            reading.refuse(listener.spot(), Section.missing(ListenerSpec.TLS));
        } else if (!protocol.endsTls() && said) {
            Spot spot = listener.value().located(ListenerSpec.TLS).spot();
            String where = spot.file().equals(listener.spot().file()) ? "" : " on " + reading.lineOf(listener.spot());
            reading.refuse(
                    spot,
                    "tls is for https and tls listeners (expected: protocol https or tls" + where
                            + ", or the key left out)");
        }
        if (tls == null) {
            return;
        }
        if (!tls.says(TlsSpec.CERTIFICATES) && TlsSpec.source(tls).isEmpty()) {
            reading.refuse(listener.value().located(ListenerSpec.TLS).spot(), Section.missing(TlsSpec.CERTIFICATES));
        }
        if (protocol == Protocol.TLS && tls.of(TlsSpec.HSTS) != null) {
            reading.refuse(
                    tls.located(TlsSpec.HSTS).spot(),
                    "hsts is for https listeners (expected: protocol https, or the key left out)");
        }
        Values auth = tls.of(TlsSpec.CLIENT_AUTH);
        if (protocol == Protocol.TLS && auth != null && Boolean.TRUE.equals(auth.of(TlsSpec.FORWARD_CHAIN))) {
            reading.refuse(
                    auth.located(TlsSpec.FORWARD_CHAIN).spot(),
                    "forward-chain is for https listeners (expected: protocol https, or the key left out)");
        }
        if (protocol == Protocol.HTTPS && tls.says(TlsSpec.ALPN)) {
            reading.refuse(
                    tls.located(TlsSpec.ALPN).spot(),
                    "alpn is for tls listeners (expected: protocol tls, or the key left out, since http2.enabled says what https offers)");
        }
        TlsSpec.checkProtocols(tls.items(TlsSpec.ALPN), reading);
        List<Located<Values>> certificates = CrossChecks.present(tls.items(TlsSpec.CERTIFICATES));
        CrossChecks.refuseRepeated(
                "certificate", CrossChecks.said(certificates, TlsSpec.CERTIFICATE), FileRef::toString, reading);
    }

    /** Before the handshake there is nothing but a name, and that is never an address (RFC 6066, section 3). */
    private void checkMatch(Values match) {
        if (match == null) {
            return;
        }
        for (Key<?> key : MatchSpec.HTTP_ONLY) {
            if (match.says(key)) {
                reading.refuse(
                        match.located(key).spot(),
                        key.name()
                                + " of a route by server name (expected: host, host-regex or source, or protocol http or https)");
            }
        }
        CrossChecks.present(match.items(MatchSpec.NOT)).forEach(other -> checkMatch(other.value()));
        for (Located<String> host : CrossChecks.present(match.items(MatchSpec.HOST))) {
            if (host.value().startsWith("[") || IpLiteral.parseOrNull(host.value()) != null) {
                reading.refuse(
                        host.spot(),
                        new Refused("address as server name", "a name, since clients send no other"),
                        host.value());
            }
        }
    }

    private void checkPassedTo(Located<String> pool) {
        if (pool != null && pool.value() != null && tlsPools.contains(pool.value())) {
            reading.refuse(
                    pool.spot(),
                    new Refused(
                            "TLS within TLS, by the pool",
                            "a pool without tls, since the client's own TLS is passed on, or protocol tls"),
                    pool.value());
        }
    }
}
