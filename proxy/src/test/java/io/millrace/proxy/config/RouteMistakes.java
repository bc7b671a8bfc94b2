package io.millrace.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;

/** Checks where a mistake in the keys of a route is reported. */
public final class RouteMistakes {

    private RouteMistakes() {}

    /** The configuration lies in {@code directory}, and its one problem must point at {@code culprit}. */
    public static void assertReported(Path directory, String route, String culprit, String message) {
        String line = "  routes: [ { " + route + " } ] } ]";
        String yaml = "listeners: [ { name: web, bind: ':80', protocol: http,\n" + line
                + "\npools: [ { name: a, endpoints: [ 10.0.0.1:80 ] } ]\n";
        assertThat(ConfigReaderTest.lines(
                        ConfigReader.read(directory.resolve("a.yaml").toString(), yaml)))
                .singleElement()
                .asString()
                .contains("a.yaml:2:" + (line.indexOf(culprit) + 1) + ":", message);
    }
}
