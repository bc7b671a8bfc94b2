package io.millrace.proxy.behaviour.multiplexed;

import static io.millrace.proxy.testing.Http2Client.ENHANCE_YOUR_CALM;
import static io.millrace.proxy.testing.Http2Client.GOAWAY;
import static io.millrace.proxy.testing.Http2Client.PING;
import static io.millrace.proxy.testing.Http2Client.PROTOCOL_ERROR;
import static io.millrace.proxy.testing.Http2Client.RST_STREAM;
import static io.millrace.proxy.testing.Http2Client.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.pkitesting.X509Bundle;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** One of each kind of what HTTP/2 clients do wrong, and how connections leave, over TLS; all kinds are tested in clear text. */
@ExtendWith(CleanState.class)
class Http2OverTlsIT {
    private static final X509Bundle CERTIFICATE = Certificates.ecdsa("localhost");

    @TempDir
    private static Path folder;

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("body"));
        node = TestNode.start(setup("http2: { enabled: on }"));
    }

    private String setup(String http2) {
        Certificates.PemFiles files = Certificates.write(folder, "node", CERTIFICATE);
        String tls = "tls: { certificates: [ { certificate: " + files.chain() + ", key: " + files.key() + " } ] }";
        return Setup.listener("web", "https", List.of(tls, http2))
                + Setup.pool(List.of(), Setup.zone("a", "primary", backend.address()));
    }

    private Http2Client connect() throws IOException {
        return Http2Client.over(TlsClients.connect(node.web(), "localhost", "h2"));
    }

    private static void requireServed(Http2Client client, int stream) throws IOException {
        assertThat(client.get(stream, "/").answer(stream).body()).isEqualTo("body");
    }

    @Test
    void aFloodEndsItsConnectionAndNoOther() throws IOException {
        ByteArrayOutputStream flood = new ByteArrayOutputStream();
        for (int i = 0; i < 600; i++) {
            flood.writeBytes(Http2Client.bytes(PING, 0, 0, new byte[8]));
        }
        try (Http2Client bystander = connect();
                Http2Client client = connect()) {
            client.send(flood.toByteArray());
            assertThat(client.next(GOAWAY).code()).isEqualTo(ENHANCE_YOUR_CALM);
            assertThat(client.ends()).isTrue();
            requireServed(bystander, 1);
        }
    }

    @Test
    void aMalformedRequestIsResetAndReachesNobody() throws IOException {
        try (Http2Client client = connect()) {
            client.headers(1, true, request("GET", "/", "a", "1\r\nx-evil: 1"));
            assertThat(client.next(RST_STREAM).code()).isEqualTo(PROTOCOL_ERROR);
            assertThat(backend.connections()).isEmpty();
            requireServed(client, 3);
        }
    }

    @Test
    void aConnectionLeavesInOrder() throws Exception {
        node.reload(setup("http2: { max-requests: 1 }"));
        try (Http2Client client = connect()) {
            client.get(1, "/");
            assertThat(client.next(GOAWAY).lastStream()).isEqualTo(Integer.MAX_VALUE);
            client.get(3, "/").frame(PING, 1, 0, client.next(PING).payload());
            assertThat(client.next(GOAWAY).lastStream()).isEqualTo(3);
            assertThat(client.ends()).isTrue();
        }
    }
}
