package io.millrace.proxy.feature.plugin;

import io.millrace.plugin.FilterFactory;
import io.millrace.plugin.FilterRequest;
import io.millrace.plugin.FilterResponse;
import io.millrace.plugin.FilterResult;
import io.millrace.plugin.HttpFilter;
import io.millrace.plugin.PluginContext;
import io.millrace.proxy.Millrace;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** An embedded node with one worker, whose filter "test" is made by the test. */
@ExtendWith(CleanState.class)
abstract class PluginFixture {
    @TempDir
    Path directory;

    final List<WireRequest> forwarded = new CopyOnWriteArrayList<>();
    final Millrace.Builder builder = Millrace.builder();
    volatile String backendResponse = Answers.ok("backend", "Cache-Control: max-age=600\r\n");
    RecordingBackend backend;
    Millrace millrace;

    interface Create {
        HttpFilter create(PluginContext context) throws Exception;
    }

    interface OnResponse {
        void apply(FilterRequest request, FilterResponse response) throws Exception;
    }

    record TestFilter(boolean nonBlocking, HttpFilter requests, OnResponse responses) implements HttpFilter {
        TestFilter(boolean nonBlocking, HttpFilter requests) {
            this(nonBlocking, requests, (request, response) -> {});
        }

        @Override
        public FilterResult onRequest(FilterRequest request) throws Exception {
            return requests.onRequest(request);
        }

        @Override
        public void onResponse(FilterRequest request, FilterResponse response) throws Exception {
            responses.apply(request, response);
        }
    }

    private record Factory(String name, Create code) implements FilterFactory {
        @Override
        public HttpFilter create(PluginContext context) throws Exception {
            return code.create(context);
        }
    }

    @BeforeEach
    void startBackend() throws IOException {
        backend = RecordingBackend.start(BackendScript.http(request -> {
            forwarded.add(request);
            return backendResponse;
        }));
    }

    @AfterEach
    void stop() throws IOException {
        if (millrace != null) {
            millrace.close();
        }
        backend.close();
    }

    /** The keys of the route for all paths but /open are in line 5. */
    String config(String route) {
        return """
                node: { workers: 1, shutdown-grace: 0s }
                admin: { bind: "127.0.0.1:0" }
                listeners: { name: web, bind: "127.0.0.1:0", protocol: http, http2: { enabled: on }, routes: [
                  { match: { path: /open }, pool: app },
                  { name: main, %s } ] }
                pools:
                  - { name: app, health-check: off, endpoints: [ "%s" ] }
                """.formatted(route, backend.address());
    }

    Path write(String text) throws IOException {
        return Files.writeString(directory.resolve("millrace.yaml"), text);
    }

    void start(String route, Create filter) throws IOException {
        millrace = builder.filter(new Factory("test", filter))
                .file(write(config(route)))
                .start();
    }

    void start(HttpFilter filter) throws IOException {
        start("pool: app, filters: test", context -> filter);
    }

    RawClient connect() throws IOException {
        return RawClient.connect(millrace.address("web"));
    }

    static String request(String target, String... headers) {
        return "GET " + target + " HTTP/1.1\r\nHost: Shop.test:80\r\n"
                + Stream.of(headers).map(line -> line + "\r\n").collect(Collectors.joining()) + "\r\n";
    }

    WireResponse get(String target, String... headers) throws IOException {
        try (RawClient client = connect()) {
            return client.exchange(request(target, headers));
        }
    }

    String admin(String call) {
        String rest =
                call.startsWith("POST") ? "Content-Type: application/json\r\nContent-Length: 2\r\n\r\n{}" : "\r\n";
        try (RawClient client = RawClient.connect(millrace.adminAddress())) {
            return client.exchange(call + " HTTP/1.1\r\nHost: 127.0.0.1\r\n" + rest)
                    .text();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    double failures(String reason) {
        return millrace.metrics()
                .get("millrace.plugin.failures")
                .tag("reason", reason)
                .functionCounter()
                .count();
    }
}
