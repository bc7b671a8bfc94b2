package io.millrace.proxy.feature.kubernetes.ingress;

import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.withSpec;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.kubernetes.FakeApi;
import io.millrace.proxy.feature.kubernetes.Manifests;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.ExpectedLog;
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
import org.junit.jupiter.api.Test;

/** Requests through a node that serves Ingresses. */
class IngressIT {

    private final List<RecordingBackend> backends = new ArrayList<>();
    private FakeApi api;
    private TestNode node;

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

    private String service(String name, BackendScript script) throws IOException {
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

    private void start(String... manifests) throws Exception {
        api.apply(manifests);
        node = TestNode.start(file("", ""));
    }

    private String file(String listenerKeys, String ingressKeys) {
        return """
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, %s } ]
                kubernetes: { server: "%s", ingress: { listeners: web, %s } }
                """.formatted(listenerKeys, api.url(), ingressKeys);
    }

    private WireResponse send(String method, String url, String... headers) {
        int slash = url.indexOf('/');
        try {
            return node.exchange(method + " " + url.substring(slash) + " HTTP/1.1\r\nHost: " + url.substring(0, slash)
                    + "\r\n" + Stream.of(headers).map(line -> line + "\r\n").collect(Collectors.joining()) + "\r\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The Service with the target that it got, or else the status with any Location. */
    private String get(String url, String... headers) {
        WireResponse response = send("GET", url, headers);
        return response.status() == 200
                ? response.text()
                : (response.status() + " " + String.join("", response.fields().all("Location"))).strip();
    }

    /** Each line is {@code URL -> RESULT}. */
    private void expect(String table) {
        assertThat(table.lines().map(line -> line.replaceFirst(" .*", "")).map(url -> url + " -> " + get(url)))
                .containsExactlyElementsOf(table.lines().toList());
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void theMostSpecificHostAndPathWin() throws Exception {
        start(
                ingress("other/wild", "*.test", "", "Prefix / c"),
                ingress("other/any", "", "", "Prefix /any c"),
                ingress(
                        "one",
                        "a.test",
                        "",
                        "Prefix /p/ a",
                        "Exact /p b",
                        "ImplementationSpecific /i b",
                        "Prefix /gone gone",
                        "Prefix /é a"),
                withSpec("defaultBackend: " + Ingresses.backend("b"), ingress("two", "b.test", "", "Prefix /p a")));
        expect("""
                a.test/p -> b /p
                a.test/p/x -> a /p/x
                a.test/px -> 404
                a.test/ix -> b /ix
                a.test/%C3%A9 -> a /%C3%A9
                a.test/gone -> 503
                a.test/any -> 404
                b.test/any -> b /any
                x.test/ -> other/c /
                y.x.test/ -> 404
                y.x.test/any -> other/c /any
                """);
    }
}
