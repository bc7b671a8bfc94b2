package io.millrace.proxy.feature.importer;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.value.EndpointAddress;
import io.millrace.proxy.config.value.PortRange;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PortRangeImportTest {

    @TempDir
    Path directory;

    /** Each listener's ports, and the endpoints behind it. */
    private String imported(String file, String source) throws Exception {
        Config config = Imports.valid(directory, Imports.of(directory, file, source.replace('|', '\n') + "\n"));
        return config.listeners().stream()
                .map(listener -> PortRange.texts(listener.binds(), listener.ranges(), bind -> "" + bind.getPort()) + ">"
                        + config.pools().stream()
                                .filter(pool -> listener.pools().contains(pool.name()))
                                .flatMap(pool -> pool.zones().getFirst().endpoints().stream())
                                .map(endpoint -> EndpointAddress.text(endpoint.address()))
                                .toList())
                .collect(Collectors.joining(" "));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '~', textBlock = """
            bind :21,:10000-19999|server a a check port 21|server b b check port 21 ~ [21, 10000-19999]>[a, b]
            bind :1-999|option tcp-check|tcp-check connect port 21|server a a check ~ [1-999]>[a]
            bind :1-999|server a a:80 check                                  ~ [1-999]>[a:80]
            bind :1-999|mode http|server a a:80                              ~ [1-999]>[a:80]
            bind :21|server a a check                                        ~ [21]>[a:21]
            bind :21-21|server a a                                           ~ [21]>[a:21]
            bind :1-2|server a a:+10                                         ~ [1]>[a:11] [2]>[a:12]
            bind :1-2|server a a check                                       ~ [1]>[a:1] [2]>[a:2]
            bind :1-2|server a a agent-check agent-port 9                    ~ [1]>[a:1] [2]>[a:2]
            bind :1-2|server a a agent-check port 9                          ~ [1]>[a:1] [2]>[a:2]
            bind :1-2|server a a check port 1 agent-check agent-port 9       ~ [1-2]>[a]
            bind :1-2|server a a|server b b:80                               ~ [1]>[a:1, b:80] [2]>[a:2, b:80]
            bind :1-2|mode http|server a a                                   ~ [1]>[a:1] [2]>[a:2]
            bind :1-3|use_backend b if { dst_port 2 }|server a a|backend b|server b b ~ [1, 3]>[a] [2]>[b:2]
            bind :143|server a a|frontend smtp|bind :587|default_backend l   ~ [143]>[a] [587]>[a]
            """)
    void haproxy(String lines, String expected) throws Exception {
        assertThat(imported("haproxy.cfg", "listen l|" + lines)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '~', textBlock = """
            listen 21; listen 10000-19999; proxy_pass a:$server_port;        ~ [21]>[a] [10000-19999]>[a]
            listen 1-999 udp; listen 21; proxy_pass 10.0.0.1:${server_port}; ~ [1-999]>[10.0.0.1] [21]>[10.0.0.1:21]
            listen 1-999; listen [::]:1-999; proxy_pass a:80;                ~ [1-999, 1-999]>[a:80]
            listen 1-2; proxy_ssl on; proxy_ssl_server_name on; proxy_pass a:$server_port; ~ [1-2]>[a]
            """)
    void nginx(String server, String expected) throws Exception {
        assertThat(imported("nginx.conf", "stream { server { " + server + " } }"))
                .isEqualTo(expected);
    }

    @Test
    void keepalivedsPortZeroIsRefusedWithWhatToWrite() throws Exception {
        String source = "virtual_server 192.0.2.1 0 {\npersistence_timeout 60\nreal_server 10.0.0.1 0 {\n}\n}\n";

        assertThat(Imports.report(Imports.of(directory, "keepalived.conf", source)))
                .contains("cannot listen on all ports");
    }
}
