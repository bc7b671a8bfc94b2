package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Millrace's own errors have the request ID of the access log. */
@ExtendWith(CleanState.class)
@ExpectedLog({"^ENDPOINT_", "^ZONE_", "^POOL_", "^PANIC_"})
final class ErrorRequestIdIT {
    private static final String ID = "x-request-id";

    @TempDir
    private Path directory;

    @AutoClose
    private RecordingBackend app;

    private TestNode start(String line) throws Exception {
        app = RecordingBackend.start(BackendScript.http(request ->
                "HTTP/1.1 404 No\r\nConnection: close\r\nCache-Control: max-age=60\r\nContent-Length: 0\r\n\r\n"));
        Files.writeString(directory.resolve("page.html"), "sorry");
        return TestNode.start("""
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    limits: { target: 64 }
                    access-log: { to: DIR/log }
                    %s
                    routes: [ { name: shop, match: { path: /shop }, pool: app, cache: on } ]
                pools: [ { name: app, connect-retry: off, endpoints: [ "%s" ] } ]
                """.formatted(line, app.address()).replace("DIR", directory.toString()));
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void errorsHaveTheLoggedIdAndCachedResponsesHaveNone(EachVersion http) throws Exception {
        List<String> ids = new ArrayList<>();
        try (TestNode node = start("")) {
            assertThat(http.get(node, "/shop").headers()).doesNotContainKey(ID);
            app.refuse();
            assertThat(http.get(node, "/shop").headers()).containsKey("age").doesNotContainKey(ID);
            ids.add(http.get(node, "/shop/other").headers().get(ID));
            ids.add(http.get(node, "/unrouted", ID, "forged").headers().get(ID));
            ids.add(http.get(node, "/" + "a".repeat(100)).headers().get(ID));
        }
        assertThat(ids).doesNotHaveDuplicates().allMatch(id -> id.matches("[0-9a-f]{32}"));
        assertThat(directory.resolve("log"))
                .content()
                .contains(ids)
                .contains(
                        "\"referer\":null,\"route\":\"shop\",\"reason\":\"connect_refused\",\"real_client\":\"127.0.0.1\",\"trial\":null}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            forwarded: { trusted-proxies: [ 127.0.0.1 ] }                  | theirs
            forwarded: { request-id: false }                               | ''
            response-headers: { remove: [ X-Request-Id ] }                 | ''
            response-headers: { add: { X-Request-Id: "%{request_id}" } }   | [0-9a-f]{32}
            error-pages: { 404: DIR/page.html }                            | [0-9a-f]{32}
            """)
    void followsTheListenersSettings(String line, String expected) throws Exception {
        try (TestNode node = start(line)) {
            WireResponse response = node.exchange("GET / HTTP/1.1\r\nHost: a\r\nX-Request-Id: theirs\r\n\r\n");
            assertThat(String.join(",", response.fields().all(ID))).matches(expected);
        }
    }
}
