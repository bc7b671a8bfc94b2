package io.millrace.proxy.lab;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/** The programs of other makers that the lab works with. */
public final class Programs {
    private static final String DIRECTORIES =
            System.getenv("PATH") + File.pathSeparator + "/usr/sbin" + File.pathSeparator + "/sbin";

    private static final Path CI_CACHE =
            Path.of(System.getenv().getOrDefault("XDG_CACHE_HOME", System.getenv("HOME") + "/.cache"), "millrace-ci");

    private Programs() {}

    public static String nginx() {
        return find("nginx", "nginx-light");
    }

    static String haproxy() {
        return find("haproxy", "haproxy");
    }

    public static String curl() {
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

    public static String unbound() {
        return find("unbound", "unbound");
    }

    public static String gunicorn() {
        return find("gunicorn", "gunicorn");
    }

    static String redis() {
        return find("redis-server", "redis-server");
    }

    /** Also looks where .ci/common unpacks it, and first, because the system's may be too old. */
    public static String pebble() {
        Path unpacked = CI_CACHE.resolve("pebble/usr/bin/pebble");
        return Files.isExecutable(unpacked) ? unpacked.toString() : find("pebble", "pebble, 2.6 or later");
    }

    static String chromium() {
        return find("chromium", "chromium");
    }

    static String pk12util() {
        return find("pk12util", "libnss3-tools");
    }

    static String chromedriver() {
        return find("chromedriver", "chromium-driver");
    }

    public static String gtlsclient() {
        return find("gtlsclient", "ngtcp2-client");
    }

    /** The Python that has aioquic. Skips the test if .ci/release has not installed it. */
    public static String aioquicPython() {
        Path python = CI_CACHE.resolve("aioquic/bin/python");
        Assumptions.assumeTrue(
                Files.isExecutable(python),
                python + " is missing (expected: conda-forge's aioquic, which .ci/release installs with micromamba)");
        return python.toString();
    }

    public static String node() {
        return find("node", "nodejs");
    }

    public static String npm() {
        return find("npm", "npm");
    }

    /** Skips the test if the program is missing, because Debian has no package of it. */
    public static String oauth2Proxy() {
        return search("oauth2-proxy").orElseGet(() -> Assumptions.abort("oauth2-proxy is not on the PATH"));
    }

    public static String etcd() {
        return fromConda("etcd", "etcd");
    }

    public static String kubeApiserver() {
        return fromConda("kube-apiserver", "kubernetes-server");
    }

    public static String kubeControllerManager() {
        return fromConda("kube-controller-manager", "kubernetes-server");
    }

    public static String helm() {
        return fromConda("helm", "kubernetes-helm");
    }

    public static String caddy() {
        return fromConda("caddy", "caddy");
    }

    public static String weed() {
        return fromConda("weed", "seaweedfs");
    }

    public static String aws() {
        return fromConda("aws", "awscli");
    }

    public static String etcdctl() {
        return fromConda("etcdctl", "etcd");
    }

    public static String consul() {
        return fromConda("consul", "consul");
    }

    /** Also looks where .ci/common installs it. Skips the test if the program is missing. */
    private static String fromConda(String name, String condaPackage) {
        Path installed = CI_CACHE.resolve(condaPackage).resolve("bin").resolve(name);
        return Files.isExecutable(installed)
                ? installed.toString()
                : search(name)
                        .orElseGet(() -> Assumptions.abort(name + " is not on the PATH (expected: conda-forge's "
                                + condaPackage + ", which .ci/release installs with micromamba)"));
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
