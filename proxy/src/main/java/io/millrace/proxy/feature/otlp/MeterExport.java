package io.millrace.proxy.feature.otlp;

import io.micrometer.core.instrument.MeterRegistry;
import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.proxy.net.loop.WallClock;
import io.opentelemetry.exporter.otlp.http.metrics.OtlpHttpMetricExporter;
import io.opentelemetry.sdk.common.CompletableResultCode;
import java.lang.management.ManagementFactory;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** All meters of a node, for a collector. */
final class MeterExport implements Export {

    private static final InstantSource CLOCK = WallClock.source();

    private final OtlpHttpMetricExporter exporter;
    private final MeterPoints points;
    private final Supplier<MeterRegistry> meters;

    MeterExport(String node, OtlpConfig to, OutgoingHttp http, Supplier<MeterRegistry> meters) {
        Map<String, String> headers = ExportHeaders.of(to, "METRICS", System.getenv());
        this.exporter = OtlpHttpMetricExporter.builder()
                .setEndpoint(to.url().toString())
                .setComponentLoader(new ExportSender(http, to.url(), "data points"))
                .setHeaders(() -> headers)
                .build();
        this.points = new MeterPoints(Origin.of(node), processStartEpochNanos());
        this.meters = meters;
    }

    /** When this process began, since then the oldest meters count: a collector that is told later learns of the same totals. */
    private static long processStartEpochNanos() {
        return TimeUnit.MILLISECONDS.toNanos(
                ManagementFactory.getRuntimeMXBean().getStartTime());
    }

    private static long epochNanos() {
        return TimeUnit.MILLISECONDS.toNanos(CLOCK.millis());
    }

    @Override
    public boolean tell(Predicate<CompletableResultCode> succeeds) {
        return succeeds.test(exporter.export(points.of(meters.get(), epochNanos())));
    }

    @Override
    public void close() {
        exporter.shutdown();
    }
}
