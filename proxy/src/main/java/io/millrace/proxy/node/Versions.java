package io.millrace.proxy.node;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Properties;

/**
 * The versions of Millrace, Java and Netty, and the commit, as the build wrote them down.
 *
 * <p>Why: asking Netty starts half of it, for one line of output.
 */
public final class Versions {

    private Versions() {}

    /** That of Millrace alone. */
    public static String ofMillrace() {
        return built().getProperty("millrace");
    }

    /** One line each. */
    public static List<String> lines() {
        Properties built = built();
        return List.of(
                "Millrace " + built.getProperty("millrace"),
                "Java " + Runtime.version() + " (" + System.getProperty("java.vm.vendor") + ")",
                "Netty " + built.getProperty("netty"),
                "Commit " + built.getProperty("commit", "unknown"));
    }

    private static Properties built() {
        Properties built = new Properties();
        try (InputStream in = Versions.class.getResourceAsStream("version.properties")) {
            built.load(in);
        } catch (IOException broken) {
            throw new UncheckedIOException("version.properties in the program's own jar cannot be read", broken);
        }
        return built;
    }
}
