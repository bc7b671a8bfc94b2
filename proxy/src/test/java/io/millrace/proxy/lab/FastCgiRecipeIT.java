package io.millrace.proxy.lab;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.RawClient;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The parameters that the real nginx sends to PHP with "Keep nginx for FastCGI" of {@code FROM-NGINX.md}. */
@NullMarked
@Tag("import")
class FastCgiRecipeIT {
    private static final int TIMEOUT_MILLIS = 30_000;

    /** The lines of nginx's own {@code fastcgi_params} that the recipe overrides. */
    private static final String STOCK = "fastcgi_param SERVER_PORT $server_port; fastcgi_param REQUEST_SCHEME $scheme;";

    @Test
    void phpGetsThePublicPortAndScheme(@TempDir Path directory) throws IOException {
        List<String> recipe = Files.readAllLines(Path.of("../docs/start/FROM-NGINX.md")).stream()
                .filter(line -> line.startsWith("fastcgi_param "))
                .toList();
        try (ServerSocket php = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
            php.setSoTimeout(TIMEOUT_MILLIS);
            String location = "location /php { fastcgi_pass_request_headers off; %s %s fastcgi_pass 127.0.0.1:%d; }"
                    .formatted(STOCK, String.join(" ", recipe), php.getLocalPort());
            try (Nginx nginx = new Nginx("a", directory, location);
                    RawClient client = RawClient.connect(new InetSocketAddress(
                            InetAddress.getLoopbackAddress(),
                            URI.create("//" + nginx.address()).getPort()))) {
                client.send("GET /php HTTP/1.1\r\nHost: a\r\n\r\n");
                try (Socket request = php.accept()) {
                    request.setSoTimeout(TIMEOUT_MILLIS);
                    assertThat(parameters(new DataInputStream(request.getInputStream())))
                            .isEqualTo(Map.of("SERVER_PORT", "443", "REQUEST_SCHEME", "https", "HTTPS", "on"));
                }
            }
        }
    }

    /** Reads the first FCGI_PARAMS record, whose names and values are short. As in PHP, a name's last value counts. */
    private static Map<String, String> parameters(DataInputStream in) throws IOException {
        // FCGI_BEGIN_REQUEST, then this record's version, type and request ID.
        in.skipNBytes(16 + 4);
        int leftBytes = in.readUnsignedShort();
        in.skipNBytes(2);
        Map<String, String> parameters = new HashMap<>();
        while (leftBytes > 0) {
            int nameBytes = in.readUnsignedByte();
            int valueBytes = in.readUnsignedByte();
            parameters.put(
                    new String(in.readNBytes(nameBytes), ISO_8859_1),
                    new String(in.readNBytes(valueBytes), ISO_8859_1));
            leftBytes -= 2 + nameBytes + valueBytes;
        }
        return parameters;
    }
}
