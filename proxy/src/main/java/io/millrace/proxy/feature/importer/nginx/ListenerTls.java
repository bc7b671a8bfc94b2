package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes the {@code tls} of a listener from the settings of all its servers. */
@NullMarked
final class ListenerTls {

    private ListenerTls() {}

    static void write(NginxContext context, ListenSocket socket, Mapping listener) {
        Translation out = context.out();
        Mapping tls = listener.child("tls");
        NginxScope first = socket.servers().get(0);
        boolean isModern = TlsRestrictions.isModern(first, "ssl");
        Map<NginxScope, List<Mapping>> byServer = new LinkedHashMap<>();
        Set<Mapping> clientAuths = new LinkedHashSet<>();
        for (NginxScope server : socket.servers()) {
            TlsRestrictions.check(server, "ssl", server.isOn("ssl_verify_client"), out);
            if (!isModern && TlsRestrictions.isModern(server, "ssl")) {
                out.refusedGuard(
                        Objects.requireNonNull(server.find("ssl_protocols")),
                        "the default server allows TLS 1.2, and a listener has one profile; set tls.profile, or give them separate addresses");
            }
            List<Directive> keys = server.all("ssl_certificate_key");
            List<Directive> chains = server.isOn("ssl_reject_handshake") ? List.of() : server.all("ssl_certificate");
            Directive password = server.find("ssl_password_file");
            List<Mapping> own = byServer.computeIfAbsent(server, key -> new ArrayList<>());
            for (int i = 0; i < chains.size(); i++) {
                own.add(Mapping.of("certificate", context.values().file(chains.get(i)))
                        .put("key", i < keys.size() ? context.values().file(keys.get(i)) : null)
                        .put(
                                "password-file",
                                password == null ? null : context.values().file(password)));
            }
            if (!server.isOn("ssl_reject_handshake")) {
                clientAuths.add(clientAuth(context, server));
            }
        }
        List<Mapping> certificates = new CertificateOrder(byServer, out).list(tls);
        if (certificates.isEmpty()) {
            certificates.add(Mapping.of("certificate", "fullchain.pem").put("key", "privkey.pem"));
            out.needsAction(socket.listen(), tls, "the input names no certificate; correct these file names");
        }

        Directive handshake = first.find("ssl_handshake_timeout");
        Directive protocols = first.find("ssl_protocols");
        tls.put("certificates", List.copyOf(certificates))
                .put("unknown-names", first.isOn("ssl_reject_handshake") ? "strict" : null)
                .put("profile", isModern ? "modern" : null)
                .put("tickets", tickets(socket))
                .put(
                        "handshake-timeout",
                        handshake == null
                                ? null
                                : Duration.ofMillis(Math.max(
                                        100,
                                        Math.min(
                                                600_000,
                                                context.values()
                                                        .timeout(handshake, 60)
                                                        .toMillis()))))
                .put(
                        "client-auth",
                        clientAuths.stream()
                                .filter(auth -> !auth.isEmpty())
                                .findFirst()
                                .orElse(null));
        if (protocols != null
                && (!protocols.args().contains("TLSv1.3")
                        || protocols.args().stream().anyMatch(name -> !name.matches("TLSv1\\.[23]")))) {
            out.alwaysDiffers(protocols);
        }
        TlsRestrictions.narrow(socket.servers(), tls, out);
        if (clientAuths.size() > 1) {
            out.refusedGuard(
                    socket.listen(),
                    "its servers differ in ssl_verify_client, and a listener"
                            + " has one client-auth; give them separate addresses");
        }
    }

    /** A ticket is valid for two rotations, of at least a minute each and by default of twelve hours. */
    private static @Nullable Object tickets(ListenSocket socket) {
        Duration lifetime = socket.servers().stream()
                .map(server -> {
                    Duration timeout = NginxValues.time(server.value("ssl_session_timeout", "1d"));
                    return server.value("ssl_session_tickets", "on").equalsIgnoreCase("off") ? Duration.ZERO : timeout;
                })
                .map(time -> Objects.requireNonNullElse(time, Duration.ZERO))
                .min(Comparator.naturalOrder())
                .orElseThrow();
        if (lifetime.toMinutes() < 2) {
            return "off";
        }
        return lifetime.toDays() > 0 ? null : Mapping.of("rotation", Duration.ofSeconds(lifetime.toSeconds() / 2));
    }

    private static Mapping clientAuth(NginxContext context, NginxScope server) {
        Directive verify = server.enabled("ssl_verify_client");
        Directive authorities = server.find(
                server.isOn("ssl_client_certificate") ? "ssl_client_certificate" : "ssl_trusted_certificate");
        Directive revoked = server.find("ssl_crl");
        if (verify == null) {
            return new Mapping();
        }
        if (authorities == null || !verify.arg(0).matches("on|optional")) {
            context.out()
                    .refusedGuard(
                            verify,
                            "Millrace verifies every client certificate against a CA; write tls.client-auth by hand");
            return new Mapping();
        }
        context.out()
                .differs(
                        verify,
                        "a missing or invalid certificate fails the handshake"
                                + " instead of getting 400, and the chain may have any depth");
        return Mapping.of("mode", verify.arg(0).equals("on") ? "required" : "optional")
                .put("ca", context.values().file(authorities))
                .put("crl", revoked == null ? null : context.values().file(revoked));
    }
}
