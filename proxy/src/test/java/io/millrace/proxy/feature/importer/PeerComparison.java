package io.millrace.proxy.feature.importer;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.feature.importer.core.ImportResult;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Fields;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.WireResponse;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a real balancer on a source file, then Millrace on its import, on the same ports and before the same backends.
 * It needs {@link OwnNetwork}.
 *
 * <p>In the source, {@code @DIR@} is the directory, and {@code @A@} to {@code @D@} are the addresses of four backends.
 * They respond with their letter. A request can ask them for a status with {@code Want-Status: 404}, and for headers
 * with {@code Want-Header: Location: /x}.
 */
public final class PeerComparison implements AutoCloseable {

    /** The source must listen on this port of 127.0.0.1. */
    public static final int PORT = 8080;

    /** Headers that differ between any two programs, or any two requests. */
    private static final Set<String> MASKED =
            Set.of("connection", "keep-alive", "transfer-encoding", "content-length", "date", "etag", "accept-ranges");

    /**
     * One difference; a value that is absent is "".
     *
     * @param aspect "status" (0 for a closed connection), "backend", "method", "target", "body", or "request " or
     *     "response " and a header's name in lower case
     */
    public record Difference(SampleRequest request, String aspect, String peer, String millrace) {}

    /** Differences that are accepted if the importer's report contains {@code reportText}. */
    public record Reported(String reportText, Predicate<Difference> covers) {}

    /** Millrace adds its forwarding headers where the peer sends none, and replaces where the peer appends. */
    public static final Reported FORWARDED = new Reported(
            "#what-always-differs",
            each -> each.aspect().matches("request x-(forwarded-.*|request-id)")
                    && (each.peer().isEmpty() || each.peer().endsWith(", " + each.millrace())));

    /** Where the source does not write X-Forwarded-For, the peer passes a client's own on. */
    public static final Reported OWN_ADDRESS = new Reported(
            "#what-always-differs",
            each -> each.aspect().equals("request x-forwarded-for")
                    && each.request().headers().contains("X-Forwarded-For: " + each.peer()));

    private record Arrival(String backend, WireRequest request) {}

    private final PeerProgram peer;
    private final Path directory;
    private final String source;
    private final Map<String, RecordingBackend> backends = new LinkedHashMap<>();
    private final List<Arrival> arrivals = new CopyOnWriteArrayList<>();
    private final ImportResult result;

    public PeerComparison(PeerProgram peer, Path directory, String source) throws IOException, ImportException {
        this.peer = peer;
        this.directory = directory;
        String text = source;
        for (String name : List.of("A", "B", "C", "D")) {
            RecordingBackend backend = RecordingBackend.start(BackendScript.http(request -> respond(name, request)));
            backends.put(name, backend);
            text = text.replace("@" + name + "@", backend.address());
        }
        this.source = text;
        this.result = Imports.of(directory, peer.fileName, text);
    }

    public ImportResult result() {
        return result;
    }

    public RecordingBackend backend(String letter) {
        return backends.get(letter);
    }

    /** Runs an action while the real balancer serves. */
    public <T> T withPeer(Callable<T> action) throws Exception {
        Process process = peer.start(directory);
        try {
            Await.until(peer + " listens", () -> !process.isAlive() || listens());
            assertThat(process.isAlive())
                    .as("%s%s", Files.readString(directory.resolve("peer.log")), source)
                    .isTrue();
            return action.call();
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    /** Runs an action while Millrace serves the import. */
    public <T> T withMillrace(Callable<T> action) throws Exception {
        Node node = Node.start(Imports.config(directory, result));
        try {
            return action.call();
        } finally {
            node.stop(Duration.ZERO);
        }
    }

    /**
     * Requires that the import refused nothing, that no request which the peer keeps from the backends reaches one,
     * and that every other difference was reported.
     */
    public void assertSameBehaviour(List<SampleRequest> requests, Reported... reported) throws Exception {
        Imports.valid(directory, result);
        List<Map<String, String>> expected = withPeer(() -> observeAll(requests));
        List<Map<String, String>> actual = withMillrace(() -> observeAll(requests));
        assertThat(expected)
                .as("the peer's responses")
                .anyMatch(seen -> !seen.get("status").equals("0"));
        String report = Imports.report(result);
        List<Difference> unreported = new ArrayList<>();
        for (int i = 0; i < requests.size(); i++) {
            for (Difference difference : differences(requests.get(i), expected.get(i), actual.get(i))) {
                boolean bypass = difference.aspect().equals("backend")
                        && difference.peer().isEmpty()
                        && expected.get(i).get("status").matches("0|40[135]|413|429");
                if (bypass
                        || Stream.of(reported)
                                .noneMatch(each -> report.contains(each.reportText())
                                        && each.covers().test(difference))) {
                    unreported.add(difference);
                }
            }
        }
        if (!unreported.isEmpty() && report.contains("a guard also covers its path in another case")) {
            unreported.removeAll(withPeer(() -> refusalsOfOtherSpellings(unreported)));
        }
        if (!unreported.isEmpty()) {
            throw new AssertionError(unreported.size() + " unreported differences:\n"
                    + unreported.stream().limit(12).map(each -> each + "\n").collect(Collectors.joining()) + source
                    + Imports.describe(result));
        }
    }

    /** The refusals of a path with capitals, and those that the peer gives too with or without a final slash. */
    private List<Difference> refusalsOfOtherSpellings(List<Difference> differences) throws IOException {
        List<Difference> refusals = new ArrayList<>();
        for (Difference difference : differences) {
            SampleRequest request = difference.request();
            if (difference.aspect().equals("status")
                    && difference.millrace().matches("[45]..")
                    && (request.target().matches("[^?%]*[A-Z].*")
                            || difference
                                    .millrace()
                                    .equals(observe(request.withOtherFinalSlash())
                                            .get("status")))) {
                refusals.add(difference);
            }
        }
        return refusals;
    }

    /** Sends one request to whichever balancer serves, and returns the value of each aspect. */
    public Map<String, String> observe(SampleRequest request) throws IOException {
        arrivals.clear();
        WireResponse response = send(request);
        Map<String, String> seen = new TreeMap<>();
        seen.put("status", response == null ? "0" : Integer.toString(response.status()));
        for (Arrival arrival : arrivals) {
            seen.put("backend", arrival.backend());
            seen.put("method", arrival.request().method());
            seen.put("target", arrival.request().target());
            addHeaders("request ", arrival.request().fields(), seen);
        }
        if (response != null) {
            addHeaders("response ", response.fields(), seen);
            if (response.status() < 300 || response.fields().has("X-Backend")) {
                seen.put("body", response.text());
            } else {
                seen.keySet()
                        .removeAll(List.of(
                                "response content-type", "response x-content-type-options", "response x-request-id"));
            }
            if (!response.fields().has("X-Backend")) {
                seen.remove("response server");
            }
        }
        return seen;
    }

    public List<Map<String, String>> observeAll(List<SampleRequest> requests) throws IOException {
        List<Map<String, String>> all = new ArrayList<>();
        for (SampleRequest request : requests) {
            all.add(observe(request));
        }
        return all;
    }

    /** Once the backend or the status differs, the other aspects are not compared. */
    public static List<Difference> differences(
            SampleRequest request, Map<String, String> expected, Map<String, String> actual) {
        Set<String> aspects = new TreeSet<>(expected.keySet());
        aspects.addAll(actual.keySet());
        List<Difference> all = aspects.stream()
                .map(aspect -> new Difference(
                        request, aspect, expected.getOrDefault(aspect, ""), actual.getOrDefault(aspect, "")))
                .filter(each -> !each.peer().equals(each.millrace()))
                .toList();
        List<Difference> decisive = all.stream()
                .filter(each -> each.aspect().equals("status")
                        || (each.aspect().equals("backend") && !each.millrace().isEmpty()))
                .toList();
        return decisive.isEmpty() ? all : decisive;
    }

    private static @Nullable WireResponse send(SampleRequest request) throws IOException {
        InetAddress from = InetAddress.getByName(request.source());
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), request.port(), from, 0)) {
            RawClient client = RawClient.over(socket).send(request.head());
            try {
                client.send(new byte[request.bodyLength()]);
            } catch (SocketException rejectedEarly) {
                // The response may still be readable.
            }
            return client.finalResponse(request.method());
        } catch (EOFException | SocketException closed) {
            return null;
        }
    }

    private static void addHeaders(String direction, Fields fields, Map<String, String> seen) {
        for (Fields.Field field : fields.lines()) {
            String name = field.name().toLowerCase(Locale.ROOT);
            if (!MASKED.contains(name)) {
                seen.merge(direction + name, field.value(), (one, other) -> one + ", " + other);
            }
        }
    }

    private String respond(String name, WireRequest request) {
        if (request.fields().has(SampleRequest.MARK)) {
            arrivals.add(new Arrival(name, request));
        }
        String status = wanted(request, "Status").findFirst().orElse("200");
        return "HTTP/1.1 " + status + " Status\r\nX-Backend: " + name + "\r\nServer: backend\r\n"
                + wanted(request, "Header").map(line -> line + "\r\n").collect(Collectors.joining())
                + "Content-Type: text/plain\r\nContent-Length: 1\r\n\r\n"
                + (request.method().equals("HEAD") ? "" : name);
    }

    /** {@code User-Agent: Want-Status: 404} asks too, and keeps a request anonymous to the cache. */
    private static Stream<String> wanted(WireRequest request, String what) {
        String prefix = "Want-" + what + ": ";
        return Stream.concat(
                request.fields().all("Want-" + what).stream(),
                request.fields().all("User-Agent").stream()
                        .filter(value -> value.startsWith(prefix))
                        .map(value -> value.substring(prefix.length())));
    }

    /** Looks without connecting, which a layer-4 balancer would pass on. */
    private static boolean listens() {
        try (Stream<String> sockets = Stream.concat(
                Files.readAllLines(Path.of("/proc/net/tcp")).stream(),
                Files.readAllLines(Path.of("/proc/net/tcp6")).stream())) {
            return sockets.anyMatch(line -> line.matches(".*:%04X 0+:0000 0A .*".formatted(PORT)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        for (RecordingBackend backend : backends.values()) {
            backend.close();
        }
    }
}
