package io.millrace.proxy.control;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLConnection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The libraries on the class path, compared with those that the manifest of Millrace's jar lists. The build of a program
 * that embeds Millrace may have chosen others.
 *
 * <p>Why file names: they give the version in the same way for every library, also in a nested jar or on the module path.
 */
@NullMarked
public final class LibraryVersions {
    private static final Pattern JAR =
            Pattern.compile("([A-Za-z][\\w-]*?)-(\\d+\\.[\\w.]+(?:-\\d+)?)(?:-[\\w-]+)?\\.jar(?:!|$)");

    /** They have only annotations, or serve only the command line. */
    private static final Pattern UNUSED = Pattern.compile("jspecify|error_prone_annotations|logback-.*|picocli");

    /** A library of several jars, whose version a build sets in one place. */
    public enum Family {
        NETTY(
                "Netty",
                "netty-(?!tcnative).*",
                "import io.netty:netty-bom:%1$s, or with Spring Boot set the property netty.version to %1$s"),
        TCNATIVE("netty-tcnative", "netty-tcnative.*", "leave its version to io.netty:netty-bom, or set it to %s"),
        OPENTELEMETRY(
                "OpenTelemetry",
                "opentelemetry-.*",
                "import io.opentelemetry:opentelemetry-bom:%1$s, or with Spring Boot set the property opentelemetry.version to %1$s");

        private final String title;
        private final String artifacts;
        private final String remedy;

        Family(String title, String artifacts, String remedy) {
            this.title = title;
            this.artifacts = artifacts;
            this.remedy = remedy;
        }
    }

    private record Jar(String artifact, String version) {
        static Stream<Jar> of(String path) {
            return JAR
                    .matcher(path)
                    .results()
                    .map(name -> new Jar(name.group(1), name.group(2)))
                    .reduce((outer, nested) -> nested)
                    .stream();
        }
    }

    private record Library(String name, String found, String tested) {
        boolean differs() {
            return !found.equals(tested);
        }
    }

    private final List<Library> libraries = new ArrayList<>();

    /** Both are paths or URLs of jars. A library that is not found under its name is not judged. */
    LibraryVersions(List<String> tested, List<String> classPath) {
        List<Jar> present = classPath.stream().flatMap(Jar::of).toList();
        for (Jar jar : tested.stream().flatMap(Jar::of).toList()) {
            String name = Stream.of(Family.values())
                    .filter(each -> jar.artifact().matches(each.artifacts))
                    .map(each -> each.title)
                    .findFirst()
                    .orElse(jar.artifact());
            // Another major version beside the right one has other packages, as with Jackson 2 and 3.
            List<String> versions = present.stream()
                    .filter(each -> each.artifact().equals(jar.artifact()))
                    .map(Jar::version)
                    .toList();
            List<String> sameMajor = versions.stream()
                    .filter(each -> major(each).equals(major(jar.version())))
                    .toList();
            if (!UNUSED.matcher(name).matches()) {
                (sameMajor.isEmpty() ? versions : sameMajor)
                        .forEach(found -> libraries.add(new Library(name, found, jar.version())));
            }
        }
    }

    /** Opens every jar of the class path, so the command line calls it only after a failure. */
    public static LibraryVersions read() {
        ClassLoader loader = LibraryVersions.class.getClassLoader();
        try {
            List<URL> manifests = Collections.list(loader.getResources(JarFile.MANIFEST_NAME));
            for (URL manifest : manifests) {
                if (manifest.toString().matches(".*millrace-proxy[^/]*\\.jar!/META-INF.*")) {
                    return new LibraryVersions(
                            listedIn(manifest),
                            manifests.stream().map(URL::toString).toList());
                }
            }
            // All classes are in one jar, which has neither the list nor the names.
            return new LibraryVersions(
                    nettyIn("/io/millrace/proxy/node/version.properties", "netty"),
                    nettyIn("/META-INF/maven/io.netty/netty-transport/pom.properties", "version"));
        } catch (IOException unreadable) {
            return new LibraryVersions(List.of(), List.of());
        }
    }

    private static List<String> listedIn(URL manifest) throws IOException {
        URLConnection connection = manifest.openConnection();
        connection.setUseCaches(false);
        try (InputStream in = connection.getInputStream()) {
            String jars = new Manifest(in).getMainAttributes().getValue(Attributes.Name.CLASS_PATH);
            return jars == null ? List.of() : List.of(jars.split(" "));
        }
    }

    private static List<String> nettyIn(String resource, String key) throws IOException {
        try (InputStream in = LibraryVersions.class.getResourceAsStream(resource)) {
            if (in == null) {
                return List.of();
            }
            Properties properties = new Properties();
            properties.load(in);
            return List.of("netty-transport-" + properties.getProperty(key) + ".jar");
        }
    }

    private static String major(String version) {
        return version.substring(0, version.indexOf('.'));
    }

    /** Refuses a version of the library that lacks this class. A version number alone is no reason to refuse. */
    public void require(Family library, String className) throws ConfigChangeException {
        try {
            Class.forName(className, false, LibraryVersions.class.getClassLoader());
        } catch (ClassNotFoundException missing) {
            throw new ConfigChangeException(difference(library)
                    .map(found -> "the class path has " + found)
                    .orElseGet(() -> explain(new NoClassDefFoundError(className))));
        }
    }

    private Optional<String> difference(Family library) {
        List<Library> jars = libraries.stream()
                .filter(each -> each.name().equals(library.title))
                .distinct()
                .toList();
        String found = jars.stream().map(Library::found).sorted().collect(Collectors.joining(" and "));
        return jars.stream()
                .filter(Library::differs)
                .findFirst()
                .map(jar -> "%s %s (expected: %s for all of its jars); in your build, %s"
                        .formatted(library.title, found, jar.tested(), library.remedy.formatted(jar.tested())));
    }

    /** Each library whose version is not the tested one, a family with its remedy; empty if there is none. */
    public String differences() {
        Stream<String> single = libraries.stream()
                .filter(Library::differs)
                .filter(each -> Stream.of(Family.values()).noneMatch(family -> family.title.equals(each.name())))
                .map(each -> each.name() + " " + each.found() + " (expected: " + each.tested() + ")");
        return Stream.concat(Stream.of(Family.values()).flatMap(each -> difference(each).stream()), single)
                .distinct()
                .collect(Collectors.joining("; "));
    }

    /** The message for a class or method that is missing. */
    public String explain(LinkageError failure) {
        String differences = differences();
        return "a library is missing or has the wrong version: "
                + Objects.requireNonNullElse(failure.getCause(), failure)
                + (differences.isEmpty()
                        ? "; in your build, use the dependencies that the POM of millrace-proxy names"
                        : "; set the versions of these libraries: " + differences);
    }
}
