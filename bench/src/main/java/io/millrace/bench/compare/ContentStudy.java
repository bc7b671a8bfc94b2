package io.millrace.bench.compare;

import io.millrace.bench.compare.fixture.BrowserRequest;
import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.compare.host.Proc;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Requests per CPU second for a static file, a compressed response or a cache hit.
 *
 * <p>Errors: {@link CannotCompare} if the sample response before a run is not the file, with the study's protocol and
 * encoding. Bodies of another size and cache misses during the run count as its errors.
 *
 * @param file the name of one of the backend's files
 * @param encodings what the client accepts; empty for no compression
 */
@NullMarked
record ContentStudy(String name, String title, Door door, String file, List<String> encodings)
        implements RequestsPerCpuSecond {
    static final List<String> GZIP = List.of("gzip");
    static final List<String> BROWSER = List.of("gzip", "deflate", "br", "zstd");

    /** The size of a compressed body depends a little on how the proxy's reads split it. */
    private static final double COMPRESSED_SIZE_TOLERANCE = 0.05;

    /** One response: its Content-Encoding, and the size of its body as sent. */
    private record Sample(String encoding, long bytes) {}

    ContentStudy(String name, String title, Door door, String file) {
        this(name, title, door, file, List.of());
    }

    @Override
    public List<Figure> figures() {
        return List.of(
                Figure.PER_CPU_SECOND,
                Figure.BODY_BYTES,
                Figure.USER_MICROS,
                Figure.SYSTEM_MICROS,
                Figure.PER_SECOND,
                Figure.CORE_PERCENT,
                Figure.LOAD_CORE_PERCENT,
                Figure.RESIDENT_MIB,
                Figure.ERRORS);
    }

    @Override
    public List<Figure> compared() {
        return figures().subList(0, encodings.isEmpty() ? 1 : 2);
    }

    @Override
    public void warmUp(Lab lab, Contender contender, Server server) {
        if (contender.side() == Contender.Side.OURS
                && encodings.equals(BROWSER)
                && sample(lab, server).encoding().equals("gzip")) {
            throw new CannotCompare(name + ": " + server.name() + " fell back to gzip (expected: zstd or br)");
        }
        RequestsPerCpuSecond.super.warmUp(lab, contender, server);
    }

    @Override
    public Load load(Lab lab, Server server, int seconds) {
        long size = sample(lab, server).bytes();
        long missesBefore = cacheMisses(lab);
        String output = new H2load(lab.loadCore()).output(traffic(), request(), server.port(door), seconds);
        return checked(output, seconds, size, cacheMisses(lab) - missesBefore);
    }

    /** The load in h2load's {@code output}, with errors if it was not the work that this study claims. */
    Load checked(String output, int seconds, long size, long misses) {
        Load load = H2load.parse(output, seconds);
        Map<String, Long> errors = new LinkedHashMap<>(load.errors());
        double tolerance = encodings.isEmpty() ? 0 : COMPRESSED_SIZE_TOLERANCE;
        int unfinished = traffic().connections() * traffic().streams();
        double bodies = (double) H2load.bodyBytes(output) / size;
        if (bodies < load.completed() * (1 - tolerance) || bodies > (load.completed() + unfinished) * (1 + tolerance)) {
            errors.put("wrong size", load.completed());
        }
        if (misses > 0) {
            errors.put("cache miss", misses);
        }
        return new Load(
                load.completed(), load.answeredInAll(), seconds, errors, Map.of(Figure.BODY_BYTES, (double) size));
    }

    /** The backend logs a line for each request for the cacheable file. */
    private static long cacheMisses(Lab lab) {
        return Proc.read(lab.file("cache-misses.log").toString()).lines().count();
    }

    private Sample sample(Lab lab, Server server) {
        boolean tls = traffic().tls();
        Path body = lab.file("sample");
        List<String> command = new ArrayList<>(List.of("curl", "-qsSk", "--noproxy", "*", "-o", body.toString()));
        command.addAll(List.of("-w", "%{http_code},%{http_version},%header{content-encoding},%{size_download}"));
        command.addAll(request().headerOptions());
        if (!encodings.isEmpty()) {
            command.add("--compressed");
        }
        command.add((tls ? "https" : "http") + "://127.0.0.1:" + server.port(door)
                + request().path());
        String[] response = Commands.output(30, command).split(",", -1);

        require(server, "status", response[0], List.of("200"));
        require(server, "HTTP version", response[1], List.of(tls ? "2" : "1.1"));
        require(server, "Content-Encoding", response[2], encodings.isEmpty() ? List.of("") : encodings);
        try {
            if (Files.mismatch(body, lab.file("files").resolve(file)) >= 0) {
                throw new CannotCompare(name + ": " + server.name() + " sent a body that differs from " + file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new Sample(response[2], Long.parseLong(response[3]));
    }

    private void require(Server server, String what, String value, List<String> expected) {
        if (!expected.contains(value)) {
            throw new CannotCompare("%s: %s sent the %s \"%s\" (expected: \"%s\")"
                    .formatted(name, server.name(), what, value, String.join("\" or \"", expected)));
        }
    }

    private Traffic traffic() {
        return door == Door.STATIC_TLS || door == Door.CACHE_TLS ? ProductionStudy.HTTP2_TLS : ProductionStudy.HTTP1;
    }

    private BrowserRequest request() {
        return new BrowserRequest(
                "/" + file,
                encodings.isEmpty() ? List.of() : List.of("Accept-Encoding: " + String.join(", ", encodings)));
    }
}
