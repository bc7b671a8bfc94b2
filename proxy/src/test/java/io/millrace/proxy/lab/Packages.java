package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.node.Versions;
import io.millrace.proxy.testing.RecordingBackend;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The packages that the build wrote, and the checks that the tests of all of them share. */
public final class Packages {
    public static final Path CHECKOUT = Path.of("..").toAbsolutePath().normalize();
    public static final Path TARBALL = CHECKOUT.resolve("proxy/target/millrace-" + Versions.ofMillrace() + ".tar.gz");
    public static final Path DEB = CHECKOUT.resolve("proxy/target/millrace_" + Versions.ofMillrace() + "_all.deb");

    private Packages() {}

    /** Skips the test unless it can change user and make mounts. */
    public static void assumeTestable() throws IOException, InterruptedException {
        assumeTrue(System.getProperty("packages.skip") == null, "-Dpackages.skip left the packages out");
        assumeTrue(Shell.HOST.run("id -u").equals("0"), "needs root, to change user and to mount");
        assumeTrue(Shell.HOST.attempt("unshare --mount --net true").exit() == 0, "needs mount and network namespaces");
    }

    public static String configuration(int port, RecordingBackend backend) {
        return """
                listeners: [ { name: web, bind: "127.0.0.1:%d", protocol: http, pool: app } ]
                pools: [ { name: app, endpoints: [ "%s" ] } ]
                """.formatted(port, backend.address());
    }

    public static String get(int port) throws IOException, InterruptedException {
        return Shell.HOST.run("curl -sSf --noproxy '*' -m 20 \"http://127.0.0.1:$1/\"", port);
    }

    /** Asserts that the process is not root, and has loaded Netty's native library from the package. */
    public static void assertUnprivilegedWithNativeTransport(long millrace) throws IOException {
        assertThat(procFile(millrace, "status")).containsPattern("Uid:\t[1-9]");
        assertThat(procFile(millrace, "maps")).contains("/lib/native/libnetty_transport_native_");
    }

    /** Asserts that the JVM accepted a class archive from {@code directory}; it unmaps one that does not fit. */
    public static void assertUsesClassArchive(long millrace, String directory) throws IOException {
        assertThat(procFile(millrace, "maps")).contains(directory + "/");
    }

    private static String procFile(long pid, String name) throws IOException {
        return Files.readString(Path.of("/proc/" + pid, name));
    }
}
