package io.millrace.proxy.lab.http3;

import io.millrace.proxy.lab.Programs;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;

/** The HTTP/3 clients of the lab. Both take gtlsclient's options for a body, a download directory and packet loss. */
enum Http3Program {
    NGTCP2,
    AIOQUIC;

    /** The start of its command line. gtlsclient verifies no certificate. */
    List<String> command(Path ca) throws URISyntaxException {
        return switch (this) {
            case NGTCP2 ->
                List.of(Programs.gtlsclient(), "--exit-on-all-streams-close", "--no-quic-dump", "--no-http-dump");
            case AIOQUIC -> {
                Path script = Path.of(
                        Http3Program.class.getResource("http3-client.py").toURI());
                yield List.of(Programs.aioquicPython(), script.toString(), "--ca=" + ca);
            }
        };
    }
}
