package io.millrace.proxy.lab.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Packages;
import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The list of licenses in the packages follows the dependencies. */
@Tag("lab")
final class ThirdPartyLicensesIT {
    private static final Pattern ROW = Pattern.compile("(?m)^  (\\S+)\\.jar +\\S");
    private static final Pattern NOT_APACHE = Pattern.compile("(?m)^  (\\S+)\\.jar ++(?!Apache)");
    private static final Pattern HEADING = Pattern.compile("(?m)^(.+)\\n-+$");
    private static final Pattern LIBRARY = Pattern.compile("lib/(?!millrace-)(\\S+?)-\\d\\S*\\.jar");
    private static final Pattern CRATE_ROW = Pattern.compile("(?m)^  crate (\\w+) +\\S");
    private static final Pattern CRATE_SOURCE = Pattern.compile("registry/(?:src/)?[^/]+/(\\w+)_\\d+\\.");
    private static final Pattern CRATE_OBJECT = Pattern.compile("(?m)^(\\w+)\\.\\p{XDigit}+_cgu\\.");

    @Test
    void listsEachLibraryAndNoOther() throws IOException {
        String list = Files.readString(Packages.CHECKOUT.resolve("packaging/deb/copyright"));
        // The manifest is exact, while target/lib keeps the jars of earlier builds.
        try (JarFile jar = new JarFile("target/millrace-proxy.jar")) {
            String classPath = jar.getManifest().getMainAttributes().getValue("Class-Path");
            assertThat(names(ROW, list))
                    .as("the jars in packaging/deb/copyright")
                    .isNotEmpty()
                    .hasSameElementsAs(names(LIBRARY, classPath));
        }
    }

    @Test
    void eachLibraryThatIsNotUnderTheApacheLicenseHasItsNotice() throws IOException {
        String list = Files.readString(Packages.CHECKOUT.resolve("packaging/deb/copyright"));
        List<String> others = names(NOT_APACHE, list);
        assertThat(others).isNotEmpty();
        for (String name : others) {
            try (var versions = Files.newDirectoryStream(Path.of("target/lib"), name + "-[0-9]*.jar");
                    JarFile jar = new JarFile(versions.iterator().next().toFile())) {
                if (jar.stream().noneMatch(entry -> entry.getName().matches("(META-INF/)?LICENSE.*"))) {
                    assertThat(names(HEADING, list)).as(name).anyMatch(heading -> heading.contains(name + ".jar"));
                }
            }
        }
    }

    @Test
    void listsEachRustCrateOfTheQuicLibraries() throws IOException, InterruptedException {
        String list = Files.readString(Packages.CHECKOUT.resolve("packaging/deb/copyright"));
        // Crates appear in the source paths of panic messages, and in the names of object files.
        String traces = Shell.HOST.run("""
                cat target/lib/native/*quiche*.so | LC_ALL=C tr -c '[:graph:]' '\\n' | grep -F -e registry/ -e -cgu. | sort -u
                """);
        List<String> listed = names(CRATE_ROW, list.replace('-', '_'));
        for (Pattern trace : List.of(CRATE_SOURCE, CRATE_OBJECT)) {
            assertThat(names(trace, traces.replace('-', '_'))).isNotEmpty().isSubsetOf(listed);
        }
    }

    private static List<String> names(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1)).toList();
    }
}
