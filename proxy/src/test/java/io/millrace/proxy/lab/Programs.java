package io.millrace.proxy.lab;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/** The programs of other makers that the lab works with. */
final class Programs {
    private static final String DIRECTORIES =
            System.getenv("PATH") + File.pathSeparator + "/usr/sbin" + File.pathSeparator + "/sbin";

    private Programs() {}

    static String nginx() {
        return find("nginx", "nginx-light");
    }

    static String haproxy() {
        return find("haproxy", "haproxy");
    }

    static String curl() {
        return find("curl", "curl");
    }

    static String wrk() {
        return find("wrk", "wrk");
    }

    static String h2load() {
        return find("h2load", "nghttp2-client");
    }

    static String openssl() {
        return find("openssl", "openssl");
    }

    static String sslscan() {
        return find("sslscan", "sslscan");
    }

    static String prometheus() {
        return find("prometheus", "prometheus");
    }

    static String promtool() {
        return find("promtool", "prometheus");
    }

    static String unbound() {
        return find("unbound", "unbound");
    }

    static String redis() {
        return find("redis-server", "redis-server");
    }

    /** Also looks where .ci/common unpacks it, and first, because the system's may be too old. */
    static String pebble() {
        String cache = System.getenv().getOrDefault("XDG_CACHE_HOME", System.getenv("HOME") + "/.cache");
        Path unpacked = Path.of(cache, "millrace-ci/pebble/usr/bin/pebble");
        return Files.isExecutable(unpacked) ? unpacked.toString() : find("pebble", "pebble, 2.6 or later");
    }

    static String chromium() {
        return find("chromium", "chromium");
    }

    static String chromedriver() {
        return find("chromedriver", "chromium-driver");
    }

    static String node() {
        return find("node", "nodejs");
    }

    static String npm() {
        return find("npm", "npm");
    }

    /** Skips the test if the program is missing, because Debian has no package of it. */
    static String oauth2Proxy() {
        return search("oauth2-proxy").orElseGet(() -> Assumptions.abort("oauth2-proxy is not on the PATH"));
    }

    private static String find(String name, String debianPackage) {
        return search(name)
                .orElseThrow(() -> new AssertionError(name + " is not installed, looked in " + DIRECTORIES
                        + " (expected: the Debian package " + debianPackage + ")"));
    }

    private static Optional<String> search(String name) {
        return Stream.of(DIRECTORIES.split(File.pathSeparator))
                .map(directory -> Path.of(directory, name))
                .filter(Files::isExecutable)
                .findFirst()
                .map(Path::toString);
    }
}
