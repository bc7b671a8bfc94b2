package io.millrace.proxy.feature.acme;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.tls.ManagedCertificates;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The metrics of automatic certificates. */
@NullMarked
final class AcmeMetrics {
    private AcmeMetrics() {}

    static Map<Object, Consumer<Registration>> of(
            AcmeRuntime runtime, OrderCounters counters, ManagedCertificates certificates) {
        Map<Object, Consumer<Registration>> groups = new HashMap<>();
        groups.put(runtime, metrics -> {
            String orders = "Certificate orders of this node, by their result";
            metrics.counter("millrace.acme.orders", orders, Tags.of("result", "issued"), counters.issued());
            metrics.counter("millrace.acme.orders", orders, Tags.of("result", "failed"), counters.failed());
            metrics.gauge(
                    "millrace.acme.failing",
                    "Names whose certificate cannot be obtained, or whose renewal is overdue",
                    Tags.empty(),
                    runtime,
                    AcmeMetrics::failing);
        });
        certificates.listeners().forEach((listener, tls) -> {
            // Also the names that a file covers: they are ordered without a reload when it expires.
            for (String name : tls.plan().config().managed().names()) {
                groups.put(
                        List.of(runtime, listener, name),
                        metrics -> metrics.gauge(
                                "millrace.tls.certificate.left.seconds",
                                "Time until the certificate or CRL expires; negative once it has expired",
                                Tags.of("listener", listener, "certificate", "acme:" + name),
                                certificates,
                                all -> secondsLeft(all.certificate(name))));
            }
        });
        return groups;
    }

    private static double failing(AcmeRuntime runtime) {
        long nowMillis = WallClock.source().millis();
        return (double) runtime.view().renewals().stream()
                .filter(each -> each.failing(nowMillis))
                .count();
    }

    private static double secondsLeft(@Nullable X509Certificate certificate) {
        return certificate == null
                ? Double.NaN
                : (double) Duration.between(
                                WallClock.source().instant(),
                                certificate.getNotAfter().toInstant())
                        .toSeconds();
    }
}
