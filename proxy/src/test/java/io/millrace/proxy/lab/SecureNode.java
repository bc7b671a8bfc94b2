package io.millrace.proxy.lab;

import io.millrace.proxy.node.Node;
import io.millrace.proxy.testing.TestTransport;
import io.millrace.proxy.testing.tls.Certificates;
import java.nio.file.Path;
import java.time.Duration;

/**
 * A node in the test's process with two listeners in front of one endpoint: {@code clear} speaks HTTP/2 by prior knowledge and
 * HTTP/1.1, {@code secure} both over TLS, with an ECDSA certificate for 127.0.0.1 and localhost.
 *
 * @param authority the file of the authority that issued it
 */
public record SecureNode(Node node, Path authority) implements AutoCloseable {

    /** Starts it with further keys of the pool, one a line; {@code folder} exists and gets the certificate. */
    public static SecureNode start(Path folder, String endpoint, String... poolLines) throws Exception {
        Certificates.PemFiles server =
                Certificates.write(folder, "server", Certificates.ecdsa("localhost", "127.0.0.1"));
        Path authority = Certificates.writeAuthority(folder, "authority", Certificates.authority());
        StringBuilder lines = new StringBuilder();
        for (String line : poolLines) {
            lines.append("    ").append(line).append('\n');
        }
        String config = """
                node: { name: lab, workers: 2, transport: TRANSPORT }
                listeners:
                  - { name: clear, bind: "127.0.0.1:0", protocol: http, http2: { enabled: on }, pool: web }
                  - name: secure
                    bind: "127.0.0.1:0"
                    protocol: https
                    tls: { certificates: [ { certificate: "CHAIN", key: "KEY" } ] }
                    pool: web
                pools:
                  - name: web
                LINES    zones: [ { name: a, endpoints: [ "ENDPOINT" ] } ]
                """.replace("TRANSPORT", TestTransport.name())
                .replace("CHAIN", server.chain().toString())
                .replace("KEY", server.key().toString())
                .replace("LINES", lines)
                .replace("ENDPOINT", endpoint);
        return new SecureNode(Node.start(Configs.read(config)), authority);
    }

    public int port(String listener) {
        return node.addresses(listener).get(0).getPort();
    }

    @Override
    public void close() {
        node.stop(Duration.ZERO);
    }
}
