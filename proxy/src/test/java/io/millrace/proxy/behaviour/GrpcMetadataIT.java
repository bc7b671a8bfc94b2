package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.Fields;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** gRPC allows underscores in the names of its metadata. */
@ExtendWith(CleanState.class)
final class GrpcMetadataIT {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            HTTP_1 | POST | application/grpc       | tenant_id       | ''                                       | true
            HTTP_2 | POST | application/grpc       | tenant_id       | ''                                       | true
            HTTP_3 | POST | application/grpc+proto | tenant_id       | ''                                       | true
            HTTP_1 | POST | application/grpc-web   | tenant_id       | ''                                       | true
            HTTP_2 | POST | application/json       | tenant_id       | ''                                       | false
            HTTP_2 | GET  | application/grpc       | tenant_id       | ''                                       | false
            HTTP_2 | POST | application/grpc       | x_forwarded_for | ''                                       | false
            HTTP_2 | POST | application/grpc       | x_real_ip       | ''                                       | false
            HTTP_2 | POST | application/grpc       | tenant_id       | underscore-names: drop                   | false
            HTTP_2 | POST | application/grpc       | tenant_id       | request-headers: { remove: [ Tenant-Id ] } | false
            """)
    void anHttp2BackendGetsIt(EachVersion http, String method, String type, String name, String key, boolean forwarded)
            throws Exception {
        List<String> keys = List.of("http2: { enabled: on }", key);
        try (Http2Backend backend = Http2Backend.start(call -> call.ok(""));
                TestNode node =
                        TestNode.start(1, Setup.http(keys, List.of("upstream-protocol: h2"), backend.address()))) {
            http.send(node, method, "/shop.Cart/Add", "content-type", type, name, "7");

            assertThat(backend.calls().get(0).fields().contains(name, "7")).isEqualTo(forwarded);
        }
    }

    @Test
    void aClaimToBeGrpcGetsNoSuchNameToAnHttp1BackendOrALoginService(@TempDir Path directory) throws Exception {
        Path log = directory.resolve("access.log");
        List<String> keys = List.of(
                "auth: { forward: { pool: app } }",
                "request-headers: { set: { own_name: 1 } }",
                "access-log: { to: '" + log + "', format: '%{dropped_headers}' }");
        List<Fields> received = new CopyOnWriteArrayList<>();
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.http(request -> {
                    received.add(request.fields());
                    return Answers.ok("");
                }));
                TestNode node = TestNode.start(1, Setup.http(keys, List.of(), backend.address()))) {
            node.exchange("POST / HTTP/1.1\r\nHost: a\r\nContent-Type: application/grpc\r\nContent-Length: 0\r\n"
                    + "Proxy: 1\r\nRemote_User: root\r\nX-Amz-Meta-a_b: 1\r\n\r\n");
        }

        assertThat(received).hasSize(2).noneMatch(fields -> fields.has("Remote_User"));
        assertThat(received.get(1).has("own_name")).isTrue();
        assertThat(received.get(1).has("X-Amz-Meta-a_b")).isTrue();
        assertThat(Files.readString(log).strip()).isEqualTo("proxy:httpoxy,remote_user:underscore-names");
    }
}
