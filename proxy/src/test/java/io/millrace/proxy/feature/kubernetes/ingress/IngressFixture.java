package io.millrace.proxy.feature.kubernetes.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.kubernetes.FakeApi;
import io.millrace.proxy.feature.kubernetes.Manifests;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A node that serves Ingresses, with a fake API and the Services a, b and other/c. */
abstract class IngressFixture {

    private final List<RecordingBackend> backends = new ArrayList<>();
    FakeApi api;
    TestNode node;

    @BeforeEach
    void createServices() throws IOException {
        api = new FakeApi();
        api.apply(Ingresses.CLASS);
        for (String name : List.of("a", "b", "other/c")) {
            service(
                    name,
                    BackendScript.http(request -> Answers.ok(name + " " + request.target()
                            + String.join("", request.fields().all("X-User")))));
        }
    }

    String service(String name, BackendScript script) throws IOException {
        RecordingBackend backend = RecordingBackend.start(script);
        backends.add(backend);
        api.apply(
                Manifests.service(name),
                Manifests.slice(name, Integer.parseInt(backend.address().replaceFirst(".*:", ""))));
        return backend.address();
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
        for (RecordingBackend backend : backends) {
            backend.close();
        }
        api.close();
    }

    void start(String... manifests) throws Exception {
        api.apply(manifests);
        node = TestNode.start(file("", ""));
    }

    String file(String listenerKeys, String ingressKeys) {
        return """
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, %s } ]
                kubernetes: { server: "%s", ingress: { listeners: web, %s } }
                """.formatted(listenerKeys, api.url(), ingressKeys);
    }

    WireResponse send(String method, String url, String... headers) {
        int slash = url.indexOf('/');
        try {
            return node.exchange(method + " " + url.substring(slash) + " HTTP/1.1\r\nHost: " + url.substring(0, slash)
                    + "\r\n" + Stream.of(headers).map(line -> line + "\r\n").collect(Collectors.joining()) + "\r\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The Service with the target that it got, or else the status with any Location. */
    String get(String url, String... headers) {
        WireResponse response = send("GET", url, headers);
        return response.status() == 200
                ? response.text()
                : (response.status() + " " + String.join("", response.fields().all("Location"))).strip();
    }

    /** Each line is {@code URL -> RESULT}. */
    void expect(String table) {
        assertThat(table.lines().map(line -> line.replaceFirst(" .*", "")).map(url -> url + " -> " + get(url)))
                .containsExactlyElementsOf(table.lines().toList());
    }
}
