package io.millrace.bench.compare;

import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.recovery.Situation;
import java.util.List;
import java.util.Map;

/** Everything that can be measured, in the order of the tables. Another workload is one entry more. */
final class Studies {
    private static final PeakRate PRODUCTION_PEAK = new PeakRate(Door.PRODUCTION);

    private static final List<Study> ALL = List.of(
            new ProductionStudy("production-http1", "Production, HTTP/1.1", ProductionStudy.HTTP1, false),
            new ProductionStudy("production-tls", "Production, HTTP/1.1 over TLS", ProductionStudy.HTTP1_TLS, false),
            new ProductionStudy("production-h2", "Production, HTTP/2 over TLS", ProductionStudy.HTTP2_TLS, false),
            new ProductionStudy("varied-http1", "Varied requests, HTTP/1.1", ProductionStudy.HTTP1, true),
            new ProductionStudy("varied-tls", "Varied requests, HTTP/1.1 over TLS", ProductionStudy.HTTP1_TLS, true),
            new ProductionStudy("varied-h2", "Varied requests, HTTP/2 over TLS", ProductionStudy.HTTP2_TLS, true),
            new QuotaStudy("peak-http1", "Peak under a CPU quota, HTTP/1.1", ProductionStudy.HTTP1),
            new QuotaStudy("peak-tls", "Peak under a CPU quota, TLS", ProductionStudy.HTTP1_TLS),
            new QuotaStudy("peak-h2", "Peak under a CPU quota, HTTP/2", ProductionStudy.HTTP2_TLS),
            new Latency("latency-30", "Varied requests at 30 % of the peak rate", PRODUCTION_PEAK, 30),
            new Latency("latency-60", "Varied requests at 60 % of the peak rate", PRODUCTION_PEAK, 60),
            new Latency("latency-90", "Varied requests at 90 % of the peak rate", PRODUCTION_PEAK, 90),
            new Http3Study("production-h3", "Production, HTTP/3"),
            new ContentStudy("static-8k-http1", "Static file of 8 KB, HTTP/1.1", Door.STATIC, "8k"),
            new ContentStudy("static-8k-h2", "Static file of 8 KB, HTTP/2 over TLS", Door.STATIC_TLS, "8k"),
            new ContentStudy("static-1m-http1", "Static file of 1 MB, HTTP/1.1", Door.STATIC, "1m"),
            new ContentStudy("static-1m-h2", "Static file of 1 MB, HTTP/2 over TLS", Door.STATIC_TLS, "1m"),
            new ContentStudy("json-gzip", "30 KB of JSON, gzip", Door.COMPRESSION, "orders.json", ContentStudy.GZIP),
            new ContentStudy(
                    "json-browser",
                    "30 KB of JSON, a browser's encodings",
                    Door.COMPRESSION,
                    "orders.json",
                    ContentStudy.BROWSER),
            new ContentStudy("cache-http1", "Cache hit of 8 KB, HTTP/1.1", Door.CACHE, "8k"),
            new ContentStudy("cache-h2", "Cache hit of 8 KB, HTTP/2 over TLS", Door.CACHE_TLS, "8k"),
            new Throughput("http-keep-alive", "HTTP/1.1, keep-alive", Door.HTTP, "/", false, 1),
            new Throughput(
                    "http-policies",
                    "HTTP/1.1, header edits, rewrite and rate limit",
                    Door.POLICIES,
                    "/api/",
                    false,
                    1),
            new Throughput("http-close", "HTTP/1.1, connection per request", Door.HTTP, "/", true, 1),
            new Throughput("http-64k", "HTTP/1.1, 64 KB answers", Door.HTTP_BULK, "/64k", false, 1),
            new Throughput("http-10m", "HTTP/1.1, 10 MB answers", Door.HTTP_BULK, "/10m", false, 4),
            new Throughput("tcp-small", "TCP, small messages", Door.TCP, "/", false, 1),
            new Throughput("tcp-connect", "TCP, connection per request", Door.TCP, "/", true, 1),
            new Throughput(
                    "tcp-half-close", "TCP, connection per request, half-close", Door.TCP_HALF_CLOSE, "/", true, 1),
            new Throughput("tcp-64k", "TCP, 64 KB answers", Door.TCP_BULK, "/64k", false, 1),
            new Throughput("tcp-10m", "TCP, 10 MB answers", Door.TCP_BULK, "/10m", false, 4),
            new ClosedLoop("h2", "HTTP/2, 16 connections of 32 streams", Door.H2, "http2", false, 16, 32),
            new ClosedLoop("tls-keep-alive", "TLS, HTTP/1.1, keep-alive", Door.TLS, "http1", true, 64, 1),
            new ClosedLoop("tls-handshakes", "TLS, handshake per request", Door.TLS, "http1-close", true, 16, 1),
            new Latency("http-latency", "HTTP/1.1 at a fixed rate", new PeakRate(Door.HTTP), 60),
            new MemoryStudy("idle-memory", "idle connection", MemoryStudy.Holding.IDLE, Integer.MAX_VALUE),
            new MemoryStudy(
                    "idle-tls-memory", "idle connection over TLS", MemoryStudy.Holding.IDLE_TLS, Integer.MAX_VALUE),
            new MemoryStudy("download-memory", "stalled download", MemoryStudy.Holding.STALLED_DOWNLOAD, 200),
            new MemoryStudy("upload-memory", "stalled upload", MemoryStudy.Holding.STALLED_UPLOAD, 200),
            new ChecksStudy("checks-tcp", "4,000 TCP health checks every 2 s", Door.TCP_CHECKS),
            new ChecksStudy("checks-http", "4,000 HTTP health checks every 2 s", Door.HTTP_CHECKS),
            new ManySitesStudy("many-sites-10", "10 sites, start and memory", new Fleet(10)),
            new ManySitesStudy("many-sites", "1,000 sites, start and memory", Fleet.SITES),
            new ManySitesStudy("many-sites-10000", "10,000 sites, start and memory", new Fleet(10_000)),
            new WorkersStudy(1),
            new WorkersStudy(2),
            new WorkersStudy(4),
            new WorkersStudy(8),
            new WorkersStudy(16),
            new WorkersStudy(32),
            new GoodputStudy(50),
            new GoodputStudy(90),
            new GoodputStudy(125),
            new GoodputStudy(200),
            new GoodputStudy(500),
            new GoodputStudy(1000),
            new RecoveryStudy(Situation.SLOW),
            new RecoveryStudy(Situation.FULL),
            new RecoveryStudy(Situation.ERRORS),
            new RecoveryStudy(Situation.STALLS),
            new RecoveryStudy(Situation.FIREWALL),
            new RecoveryStudy(Situation.THRASHING));

    /** Names that stand for several studies. */
    private static final Map<String, List<String>> SETS = Map.of(
            "production",
            List.of(
                    "production-http1",
                    "production-tls",
                    "production-h2",
                    "varied-http1",
                    "varied-tls",
                    "varied-h2",
                    "production-h3"),
            "peak",
            List.of("peak-http1", "peak-tls", "peak-h2"),
            "production-latency",
            List.of("latency-30", "latency-60", "latency-90"),
            "goodput",
            ALL.stream().filter(GoodputStudy.class::isInstance).map(Study::name).toList(),
            "recovery",
            ALL.stream()
                    .filter(RecoveryStudy.class::isInstance)
                    .map(Study::name)
                    .toList(),
            "workers",
            ALL.stream().filter(WorkersStudy.class::isInstance).map(Study::name).toList(),
            "content",
            namesOf(Door.Group.CONTENT),
            "minimal",
            namesOf(Door.Group.MINIMAL));

    private Studies() {}

    /** The studies of requests per CPU second in a group. */
    private static List<String> namesOf(Door.Group group) {
        return ALL.stream()
                .filter(study ->
                        study instanceof RequestsPerCpuSecond && study.door().group() == group)
                .map(Study::name)
                .toList();
    }

    static List<Study> all() {
        return ALL;
    }

    static List<String> names() {
        return ALL.stream().map(Study::name).toList();
    }

    /** The studies of those names or sets, in their own order. Errors: {@link CannotCompare} for a name that is none. */
    static List<Study> named(List<String> namesOrSets) {
        List<String> names = namesOrSets.stream()
                .flatMap(name -> SETS.getOrDefault(name, List.of(name)).stream())
                .toList();
        names.stream().filter(name -> !names().contains(name)).findFirst().ifPresent(unknown -> {
            throw new CannotCompare("--studies: \"" + unknown + "\" (expected: " + String.join(", ", names()) + ")");
        });
        return ALL.stream().filter(study -> names.contains(study.name())).toList();
    }
}
