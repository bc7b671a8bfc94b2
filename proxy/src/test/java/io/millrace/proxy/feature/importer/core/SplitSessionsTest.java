package io.millrace.proxy.feature.importer.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.importer.Imports;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An expected text of "-" means that one client keeps its server, or does not in the source either. */
class SplitSessionsTest {

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            @FTP|stick-table type ip size 1k|stick on src|@SERVERS ; -
            @FTP|stick match src|stick store-request src|@SERVERS ; -
            @FTP|bind :21|balance source|@SERVERS ; -
            @FTP|balance hash src|server a 10.0.0.1:+1|server b 10.0.0.1:+9 ; 3 pools for ports 2021-2023 each
            @FTP|mode http|balance uri|@SERVERS ; 3 pools for ports 2021-2023 each
            @FTP|mode http|appsession SID len 9 timeout 1h|@SERVERS ; 3 pools for ports 2021-2023 each
            @FTP|mode http|cookie S insert dynamic|@SERVERS ; 3 pools for ports 2021-2023 each
            frontend f|bind :80,:81|default_backend b|backend b|stick on src|@SERVERS ; -
            listen a|bind :1-9|balance source|server a h:1|server b i:1|listen b|bind :20|balance source|server a h|server b i ; 2 pools for ports 1-9, 20 each
            @IMAP|stick-table type ip size 1k|stick on src|@SMTP|stick on src table imap ; 2 pools for ports 143, 587 each
            @IMAP|stick on src table lb/t|@SMTP|stick on src table lb/t ; 2 pools for ports 143, 587 each
            @IMAP|balance source|@SMTP|balance source ; 2 pools for ports 143, 587 each
            @IMAP|stick on src|@SMTP|stick on src ; -
            @IMAP|bind :993|stick on src|balance source ; -
            @FTP|@SERVERS ; -
            @FTP|balance source|stick on dst|@SERVERS ; -
            @FTP|stick on src|server a 10.0.0.1 ; -
            @FTP|mode http|cookie S insert|server a 10.0.0.1 cookie a|server b 10.0.0.2 cookie b ; -
            """)
    void haproxy(String lines, String expected) throws Exception {
        String source = lines.replace("@FTP", "listen ftp|bind :2021|bind :2022-2023")
                .replace("@SERVERS", "server a 10.0.0.1|server b 10.0.0.2|server c 10.0.0.3")
                .replace("@IMAP", "listen imap|bind :143|server a 10.0.0.1:143|server b 10.0.0.2:143")
                .replace("@SMTP", "listen smtp|bind :587|server a 10.0.0.1:587|server b 10.0.0.2:587");
        assertToDo("haproxy.cfg", source, expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            hash $remote_addr            | 587 | 2 pools for ports 143, 587 each
            hash $remote_addr consistent | 587 | -
            hash $remote_addr            | 143 | -
            least_conn                   | 587 | -
            """)
    void nginxStreams(String method, int secondPort, String expected) throws Exception {
        assertToDo("nginx.conf", """
                stream {
                    upstream imap { METHOD; server 10.0.0.1:143; server 10.0.0.2:143; }
                    upstream smtp { METHOD; server 10.0.0.1:PORT; server 10.0.0.2:PORT; }
                    server { listen 143; proxy_pass imap; }
                    server { listen 587; proxy_pass smtp; }
                }
                """.replace("METHOD", method).replace("PORT", String.valueOf(secondPort)), expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            sticky cookie s | grpc_pass grpc://app  | 2 pools for port 80 each
            sticky cookie s | proxy_pass http://app | -
            ip_hash         | grpc_pass grpc://app  | -
            """)
    void anUpstreamThatBecomesTwoPools(String method, String pass, String expected) throws Exception {
        assertToDo("nginx.conf", """
                upstream app { %s; server 10.0.0.1; server 10.0.0.2; }
                server { location / { proxy_pass http://app; } location /rpc { %s; } }
                """.formatted(method, pass), expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            143 ; lb_kind DR|lb_algo sh ; 2 pools for ports 143, 587 each
            143 ; lb_kind TUN|lb_algo sh ; 2 pools for ports 143, 587 each
            143 ; lb_kind NAT|lb_algo sh ; -
            143 ; lb_kind DR|lb_algo sh|sh-port ; -
            143 ; lb_kind DR|persistence_timeout 60 ; -
            21 ; lb_kind NAT|persistence_timeout 60 ; FTP's data ports (20, and those from 1024)
            """)
    void keepalived(int port, String settings, String expected) throws Exception {
        assertToDo("keepalived.conf", """
                virtual_server_group g {|192.0.2.10 %d|192.0.2.10 587|}
                virtual_server group g {|%s|real_server 10.0.0.1 143 {|}|real_server 10.0.0.2 143 {|}|}
                """.formatted(port, settings), expected);
    }

    private void assertToDo(String file, String source, String expected) throws Exception {
        ImportResult result = Imports.of(directory, file, source.replace('|', '\n') + "\n");
        Imports.valid(directory, result);
        List<String> texts = result.report().findings().stream()
                .filter(finding -> finding.outcome() == Outcome.NEEDS_ACTION)
                .map(ImportReport.Finding::text)
                .filter(text -> text.endsWith("balance: first-available") || text.contains("FTP"))
                .distinct()
                .toList();
        if (expected.equals("-")) {
            assertThat(texts).isEmpty();
        } else {
            assertThat(texts).singleElement().asString().contains(expected);
        }
    }
}
