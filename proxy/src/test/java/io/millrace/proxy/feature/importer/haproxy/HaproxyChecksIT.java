package io.millrace.proxy.feature.importer.haproxy;

import static io.millrace.proxy.feature.importer.SampleRequest.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.PeerComparison;
import io.millrace.proxy.feature.importer.PeerProgram;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.RecordingBackend;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The health checks of an import connect as HAProxy's do. */
@Tag("import")
@ExtendWith(OwnNetwork.class)
final class HaproxyChecksIT {

    private static final String START = """
            defaults
            timeout connect 5s
            timeout client 30s
            timeout server 30s
            listen web
            bind 127.0.0.1:8080
            """;
    private static final String V2_SIGNATURE = "\r\n\r\n\0\r\nQUIT\n";

    /** A connect rule, the server's options, and the first protocols that arrive at its own or the other port. */
    private static final String CASES = """
            ; send-proxy ; own v1 text
            ; send-proxy-v2 ssl ; own v2 tls
            ; send-proxy ssl port OTHER ; other text
            ; send-proxy port OWN ; own text
            ; send-proxy addr 127.0.0.1 ; own text
            ; send-proxy-v2 port OWN check-send-proxy ; own v2 text
            ; send-proxy-v2 port OTHER check-send-proxy check-ssl ; other v2 tls
            ; check-send-proxy ; own v1 text
            ; addr 127.0.0.1:OTHER ; other text
            connect ; send-proxy-v2 ; own text
            connect ; check-send-proxy check-ssl port OTHER ; other text
            connect send-proxy ; ; own v1 text
            connect port OWN ; send-proxy-v2 ; own text
            connect port OWN send-proxy ; send-proxy-v2 ; own v2 text
            connect port OWN ; port OTHER ; own text
            connect port OTHER ; send-proxy ssl ; other text
            connect port OTHER send-proxy ssl linger ; send-proxy ; other v1 tls
            connect addr 127.0.0.1:OTHER ; port OWN ; other text
            connect comment ssl ; ; own text
            connect default ; send-proxy ssl ; own v1 tls
            connect default port OTHER ; send-proxy-v2 ssl ; other v2 tls
            connect default ; send-proxy ssl port OTHER ; other text
            """;

    @Test
    void aServerThatRequiresAProxyHeaderPassesItsCheckAndServes(@TempDir Path directory) throws Exception {
        try (RecordingBackend backend = RecordingBackend.start(connection -> {
            if (header(connection.stream()).equals("v2 ")) {
                connection.send(Answers.ok("ready"));
            }
            connection.ending();
        })) {
            String source = START + """
                    option tcp-check
                    tcp-check connect port %d send-proxy
                    tcp-check expect string OK
                    server a %s check send-proxy-v2
                    """.formatted(backend.port(), backend.address());
            try (PeerComparison site = new PeerComparison(PeerProgram.HAPROXY, directory, source)) {
                assertThat(site.withPeer(() -> site.observe(get("/")))).containsEntry("body", "ready");
                assertThat(site.withMillrace(() -> site.observe(get("/")))).containsEntry("body", "ready");
            }
        }
    }

    @Test
    void aCheckHasTheSamePortProxyHeaderAndTls(@TempDir Path directory) throws Exception {
        Map<String, String> expected = new TreeMap<>();
        Map<String, String> seen = new ConcurrentHashMap<>();
        List<RecordingBackend> backends = new ArrayList<>();
        StringBuilder source = new StringBuilder(START + "server a @A@\n");
        try {
            for (String family : List.of("tcp", "http")) {
                for (String line : CASES.lines().toList()) {
                    String[] parts = line.split(";", -1);
                    String name = family + " " + line;
                    expected.put(name, parts[2].strip());
                    RecordingBackend own = RecordingBackend.start(noting(name, "own", seen));
                    RecordingBackend other = RecordingBackend.start(noting(name, "other", seen));
                    backends.addAll(List.of(own, other));
                    source.append(("backend b" + expected.size()
                                    + (family.equals("tcp") ? "\noption tcp-check\n" : "\noption httpchk\n")
                                    + (parts[0].isBlank() ? "" : family + "-check " + parts[0] + "\n")
                                    + (family.equals("tcp") ? "tcp-check send HELLO\n" : "")
                                    + "server s 127.0.0.1:OWN check inter 1s verify none" + parts[1] + "\n")
                            .replace("OWN", String.valueOf(own.port()))
                            .replace("OTHER", String.valueOf(other.port())));
                }
            }
            try (PeerComparison site = new PeerComparison(PeerProgram.HAPROXY, directory, source.toString())) {
                Imports.valid(directory, site.result());
                assertThat(Imports.report(site.result())).doesNotContain("To do");
                Callable<Map<String, String>> firstChecks = () -> {
                    Await.until("every server was checked", () -> seen.size() == expected.size());
                    return new TreeMap<>(seen);
                };
                assertThat(site.withPeer(firstChecks)).as("HAProxy").isEqualTo(expected);
                Await.until(
                        "HAProxy's checks have ended",
                        () -> backends.stream()
                                .flatMap(backend -> backend.connections().stream())
                                .allMatch(connection -> connection.socket().isClosed()));
                seen.clear();
                assertThat(site.withMillrace(firstChecks)).as("Millrace").isEqualTo(expected);
            }
        } finally {
            for (RecordingBackend backend : backends) {
                backend.close();
            }
        }
    }

    @Test
    void anSmtpCheckHoldsTheSameDialogue(@TempDir Path directory) throws Exception {
        BlockingQueue<String> dialogues = new LinkedBlockingQueue<>();
        try (RecordingBackend backend = RecordingBackend.start(connection -> {
            BufferedReader in =
                    new BufferedReader(new InputStreamReader(connection.stream(), StandardCharsets.US_ASCII));
            // HAProxy 2.6 fails a greeting of several lines.
            connection.send("220 ready\r\n");
            String hello = in.readLine();
            connection.send("250-first\r\n250 last\r\n");
            String quit = in.readLine();
            connection.send("221 bye\r\n");
            dialogues.add(hello + ", " + quit);
        })) {
            String source =
                    START + "option smtpchk EHLO lb.test\nserver a %s check inter 1m\n".formatted(backend.address());
            try (PeerComparison site = new PeerComparison(PeerProgram.HAPROXY, directory, source)) {
                Callable<String> next = () -> dialogues.poll(60, TimeUnit.SECONDS);
                assertThat(site.withPeer(next)).isEqualTo("EHLO lb.test, QUIT");
                assertThat(site.withMillrace(next)).isEqualTo("EHLO lb.test, QUIT");
            }
        }
    }

    private static BackendScript noting(String name, String port, Map<String, String> seen) {
        return connection -> {
            PushbackInputStream in = new PushbackInputStream(connection.stream());
            int first = in.read();
            in.unread(first);
            String header = first == 'P' || first == '\r' ? header(in) : "";
            int next = in.read();
            if (first >= 0 && next >= 0) {
                seen.putIfAbsent(name, port + " " + header + (next == 0x16 ? "tls" : "text"));
            }
        };
    }

    /** Reads a PROXY header, and returns its version with a space. */
    private static String header(InputStream in) throws IOException {
        if (new String(in.readNBytes(V2_SIGNATURE.length()), StandardCharsets.ISO_8859_1).equals(V2_SIGNATURE)) {
            in.skipNBytes(2);
            in.skipNBytes(new DataInputStream(in).readUnsignedShort());
            return "v2 ";
        }
        int next = 0;
        while (next >= 0 && next != '\n') {
            next = in.read();
        }
        return "v1 ";
    }
}
