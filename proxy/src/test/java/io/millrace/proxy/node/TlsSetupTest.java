package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.tls.FromFiles;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TlsSetupTest {
    private static final String TEXT = """
            listeners:
              - name: web
                bind: 127.0.0.1:443
                protocol: https
                pool: p
                tls:
                  certificates: [ { certificate: a.pem, key: a.key } ]
              - { name: clear, bind: 127.0.0.1:80, protocol: http, pool: p }
            pools:
              - { name: p, tls: { ca: ca.pem }, zones: [ { name: z, endpoints: [ 10.0.0.1:80 ] } ] }
            """;

    private static final String CLEAR = """
            listeners: [ { name: web, bind: 127.0.0.1:443, protocol: http, pool: p } ]
            pools: [ { name: p, zones: [ { name: z, endpoints: [ 10.0.0.1:80 ] } ] } ]
            """;

    @TempDir
    private Path folder;

    @BeforeEach
    void writeFiles() {
        Certificates.write(folder, "a", Certificates.ecdsa("a.example"));
        Certificates.write(folder, "b", Certificates.ecdsa("b.example"));
        Certificates.writeAuthority(folder, "ca", Certificates.authority());
    }

    private Config config(String text) throws IOException {
        Path file = Files.writeString(folder.resolve("lb.yaml"), text);
        ConfigReader.Result result = ConfigReader.readFile(file);
        assertThat(result).as(text).isInstanceOf(ConfigReader.Valid.class);
        return ((ConfigReader.Valid) result).config();
    }

    private TlsSetup load(String text, TlsSetup before) throws IOException {
        Loading loading = new Loading();
        TlsSetup setup = TlsSetup.load(config(text), before, loading);
        assertThat(loading.problems()).isEmpty();
        assertThat(loading.warnings()).isEmpty();
        return setup;
    }

    private List<String> problems(String text) throws IOException {
        return TlsSetup.check(config(text)).problems().stream()
                .map(ConfigProblem::toString)
                .map(problem -> problem.replace(folder + "/", ""))
                .toList();
    }

    @Test
    void whatListenersAndPoolsNameIsReady() throws IOException {
        TlsSetup setup = load(TEXT, TlsSetup.NONE);
        assertThat(setup.listeners()).containsOnlyKeys("web");
        assertThat(setup.pools()).containsOnlyKeys("p");
        assertThat(load(CLEAR, setup).isEmpty()).isTrue();
    }

    @Test
    void whatDoesNotChangeStaysTheSameObjectWhateverLinesMove() throws IOException {
        TlsSetup first = load(TEXT, TlsSetup.NONE);
        TlsSetup moved = load("# a line\n" + TEXT, first);
        assertThat(moved.listeners().get("web")).isSameAs(first.listeners().get("web"));
        assertThat(moved.pools().get("p")).isSameAs(first.pools().get("p"));
        TlsSetup other = load(TEXT.replace("a.pem, key: a.key", "b.pem, key: b.key"), first);
        assertThat(other.listeners().get("web")).isNotSameAs(first.listeners().get("web"));
        assertThat(other.pools().get("p")).isSameAs(first.pools().get("p"));
    }

    @Test
    void clusterAndAdministrationAreLookedAfterAsListenersAndPoolsAre() throws IOException {
        String text = TEXT + """
                admin: { tls: { certificate: b.pem, key: b.key, client-ca: ca.pem } }
                cluster: { bind: 127.0.0.1:7946, peers: [ 127.0.0.1:7947 ], tls: { certificate: c.pem, key: c.key, ca: ca.pem } }
                """;
        Certificates.write(folder, "c", Certificates.newAuthority("c"));
        TlsSetup first = load(text, TlsSetup.NONE);
        assertThat(first.fromFiles())
                .extracting(files -> files.owner() + " " + names(files))
                .containsExactly(
                        "listener web [a.key, a.pem]",
                        "pool p [ca.pem]",
                        "admin [b.key, b.pem, ca.pem]",
                        "cluster [c.key, c.pem, ca.pem]");
        assertThat(load("# a line\n" + text, first)).isEqualTo(first);
    }

    private static List<String> names(FromFiles files) {
        return files.stamps().keySet().stream()
                .map(file -> file.getFileName().toString())
                .sorted()
                .toList();
    }

    @Test
    void everyFileThatCannotBeUsedIsAProblemAtItsLine() throws IOException {
        String text = TEXT.replace("key: a.key", "key: b.key").replace("ca.pem", "missing.pem");
        assertThat(problems(text))
                .satisfiesExactly(
                        mismatch -> assertThat(mismatch)
                                .startsWith("lb.yaml:7:")
                                .contains("listeners[0].tls.certificates[0].key", "b.key", "a.pem"),
                        missing -> assertThat(missing)
                                .startsWith("lb.yaml:10:")
                                .contains("pools[0].tls.ca", "missing.pem"));
    }
}
