package io.millrace.proxy.lab.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.demo.FreePorts;
import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Packages;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.lab.UpgradeOutput;
import io.millrace.proxy.net.tls.keys.SelfSigned;
import io.millrace.proxy.node.Versions;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.MockReceiver;
import io.millrace.proxy.testing.NotifySocket;
import io.millrace.proxy.testing.RecordingBackend;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The libraries, installed as the manual says, and Maven projects outside the checkout that use them. */
@Tag("packages")
@Timeout(900)
final class InstalledLibrariesIT {
    private static final String CONSUMER = """
            <project>
              <modelVersion>4.0.0</modelVersion>
              <groupId>com.example</groupId><artifactId>consumer</artifactId><version>1</version>
              <dependencies><dependency>
                <groupId>io.millrace</groupId><artifactId>millrace-%s</artifactId><version>%s</version>
                %s
              </dependency></dependencies>
            </project>
            """;

    @TempDir
    private static Path directory;

    private static Path home;
    private static PrivateRepository repository;

    /** Builds a copy of the sources, because other tests are using the checkout's jars. */
    @BeforeAll
    @Timeout(900)
    static void install() throws Exception {
        repository = PrivateRepository.create(directory.resolve("repository"));
        Packages.assumeTestable();
        home = Files.createDirectory(directory.resolve("millrace"));
        Shell.HOST.run("tar -xf \"$1\" --strip-components=1 -C \"$2\"", Packages.TARBALL, home);
        Path sources = Files.createDirectory(directory.resolve("sources"));
        Shell.HOST.run(
                "cd \"$1\"; cp -r --parents .mvn pom.xml */pom.xml */src/main \"$2\"", Packages.CHECKOUT, sources);
        repository.run(sources, CodeBlocks.first("LIBRARIES.md", "sh"));
    }

    @AfterAll
    static void unlink() throws Exception {
        repository.unlink();
    }

    @ParameterizedTest
    @CsvSource({
        "plugin-api, millrace.plugin.api, plugin/HttpFilter",
        "healthcheck, millrace.healthcheck, healthcheck/Health",
        "sessionsync, millrace.sessionsync, sessionsync/engine/Replication",
        "gtm, millrace.gtm, gtm/server/DnsServer",
        "proxy, millrace.proxy, proxy/Millrace"
    })
    void eachHasSourcesJavadocAndAModuleName(String library, String module, String type) throws IOException {
        assertThat(entries(repository.jar(library, "-sources"))).contains("io/millrace/" + type + ".java");
        assertThat(entries(repository.jar(library, "-javadoc")))
                .contains("io/millrace/" + type + ".html")
                .noneMatch(page -> page.startsWith("io/millrace/proxy/node/"));
        try (JarFile jar = new JarFile(repository.jar(library, "").toFile())) {
            assertThat(jar.getManifest().getMainAttributes().getValue("Automatic-Module-Name"))
                    .isEqualTo(module);
        }
    }

    @Test
    void thePluginApiBringsNoOtherJar(@TempDir Path project) throws Exception {
        assertThat(resolve(project, "plugin-api")).singleElement().asString().startsWith("millrace-plugin-api");
    }

    /** The parent's dependencyManagement does not apply to a consumer's indirect dependencies. */
    @Test
    void aConsumerOfTheProxyGetsTheVersionsOfTheTarball(@TempDir Path project) throws Exception {
        List<String> shipped = jars(home.resolve("lib")).stream()
                .filter(jar -> !jar.startsWith("logback-") && !jar.startsWith("millrace-proxy"))
                .toList();
        assertThat(resolve(project, "proxy"))
                .filteredOn(jar -> !jar.startsWith("millrace-proxy"))
                .containsExactlyInAnyOrderElementsOf(shipped);
    }

    @ParameterizedTest
    @CsvSource({
        "healthcheck, LIBRARY-HEALTHCHECK.md, HealthExample, requires io.netty.common; requires io.netty.transport;",
        "sessionsync, LIBRARY-SESSIONSYNC.md, SessionExample, ''",
        "gtm, LIBRARY-GTM.md, DnsExample, requires io.netty.common; requires io.netty.transport; requires org.dnsjava;"
    })
    void theManualsExampleRunsOnTheModulePath(
            String library, String page, String name, String alsoRequired, @TempDir Path project) throws Exception {
        assertThat(resolve(project, library)).isSubsetOf(jars(home.resolve("lib")));
        Files.writeString(project.resolve(name + ".java"), "package example;\n" + CodeBlocks.first(page, "java"));
        Files.writeString(
                project.resolve("module-info.java"),
                "module example { requires millrace.%s; %s }".formatted(library, alsoRequired));
        String output = Shell.HOST.run("""
                cd "$1"
                "$2/bin/javac" -p lib -d classes *.java
                exec "$2/bin/java" -p lib:classes --add-modules ALL-MODULE-PATH,ALL-DEFAULT -m "example/example.$3"
                """, project, System.getProperty("java.home"), name);
        assertThat(output).contains(CodeBlocks.first(page, "text").strip());
    }

    @Test
    void plainHttpRunsWithTheManualsExclusionsAndOutlivesAReloadThatNeedsMore(@TempDir Path project) throws Exception {
        List<String> jars = resolve(project, "proxy", CodeBlocks.containing("EMBEDDING.md", "xml", "<exclusions>"));
        assertThat(Packages.CHECKOUT.resolve("docs/reference/EMBEDDING.md"))
                .content()
                .contains("runs on " + jars.size() + " jars");
        Files.writeString(project.resolve("Main.java"), """
                class Main {
                    public static void main(String[] args) {
                        io.millrace.proxy.Millrace.builder().file(java.nio.file.Path.of("millrace.yaml")).start();
                        System.out.println("started");
                    }
                }
                """);
        int port = FreePorts.next();
        int admin = FreePorts.next();
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("hello"))) {
            String plain = """
                    admin: { bind: "127.0.0.1:%d" }
                    listeners: { name: web, bind: "127.0.0.1:%d", protocol: http, routes: [ { pool: app, cache: on } ] }
                    pools: { name: app, health-check: { type: http }, endpoints: [ "%s" ] }
                    """.formatted(admin, port, backend.address());
            Path file = Files.writeString(project.resolve("millrace.yaml"), plain);
            try (ChildProcess app = Shell.HOST.start(
                    "cd \"$1\"; exec \"$2/bin/java\" -cp 'lib/*' Main.java",
                    project,
                    System.getProperty("java.home"))) {
                app.awaitCount("started", 1);
                assertThat(curl(port, "/ --fail --retry 5")).endsWith("hello");
                assertThat(curl(admin, "/status")).contains(backend.address());
                assertThat(curl(admin, "/metrics")).contains("millrace_reload");

                Files.writeString(file, plain + "tracing: { otlp: { url: 'http://" + backend.address() + "' } }");
                assertThat(curl(admin, "/reload --json {}")).contains("a library is missing", "opentelemetry");
                assertThat(curl(port, "/")).isEqualTo("hello");
            }
        }
    }

    @Test
    void theExamplePluginBuildsRunsAndIsReplacedByAnUpgrade() throws Exception {
        Path project = Files.move(home.resolve("examples/plugin"), directory.resolve("plugin"));
        assertThat(project.resolve("target")).doesNotExist();
        assertThat(repository.run(project, "mvn package")).contains("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0");

        int port = FreePorts.next();
        replace(project.resolve("millrace.yaml"), ":8080", ":" + port);
        Path millrace = home.resolve("bin/millrace");
        Shell shell =
                Shell.HOST.through("env", "--chdir=" + project, "MILLRACE_RUNTIME_DIR=" + directory.resolve("run"));
        shell.run("\"$1\" check millrace.yaml", millrace);
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("hello"));
                NotifySocket readiness = new NotifySocket("@" + project)) {
            replace(project.resolve("inventory/shop.txt"), "127.0.0.1:3000", backend.address());
            try (ChildProcess node =
                    shell.through("NOTIFY_SOCKET=@" + project).start("exec \"$1\" run millrace.yaml", millrace)) {
                assertThat(readiness.await(node::lines)).isEqualTo("READY=1");
                assertAdmitsOnly(port, "acme", "globex");
                assertThat(backend.connections())
                        .anyMatch(each -> each.received().contains("X-Tenant-Id: acme"));

                replace(project.resolve("src/main/java/com/example/TenantFilter.java"), "acme", "globex");
                repository.run(project, "mvn -DskipTests package");
                assertAdmitsOnly(port, "acme", "globex");

                long successor =
                        UpgradeOutput.successorOf(node.pid(), shell.run("\"$1\" upgrade millrace.yaml", millrace));
                try {
                    assertAdmitsOnly(port, "globex", "acme");
                } finally {
                    ProcessHandle.of(successor).ifPresent(ProcessHandle::destroyForcibly);
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"3.5.7, Netty 4.1., OpenTelemetry 1.49.0", "4.0.0, Netty 4.2.7, OpenTelemetry 1.55.0"})
    void springBootRunsByTheManualAndEachMissingStepIsNamed(
            String version, String netty, String telemetry, @TempDir Path project) throws Exception {
        SpringBootProject boot = new SpringBootProject(repository, project, version);
        int port = FreePorts.next();
        int admin = FreePorts.next();
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("hello"));
                MockReceiver collector = new MockReceiver()) {
            String plain = """
                    admin: { bind: "127.0.0.1:%d" }
                    listeners: { name: web, bind: "127.0.0.1:%d", protocol: http, routes: [ { pool: app, cache: on } ] }
                    pools: { name: app, health-check: off, endpoints: [ "%s" ] }
                    """.formatted(admin, port, backend.address());
            String traced =
                    plain + "tracing: { sample: 100%, otlp: { url: '" + collector.respond("/spans", 200, "") + "' } }";
            Path file = Files.writeString(project.resolve("millrace.yaml"), plain);
            try (ChildProcess app = boot.start("netty.version", "opentelemetry.version")) {
                boolean works = !netty.contains("4.1.");
                assertThat(app.awaitLine(
                                line -> line.contains(works ? "tested with other versions" : "MillraceException:")))
                        .contains(netty, "netty.version to 4.2.");
                if (works) {
                    app.awaitCount("Started Gateway", 1);
                    assertThat(curl(port, "/")).isEqualTo("hello");
                    assertServesTlsAndChecksHealth(app, file, admin, backend);
                } else {
                    assertThat(app.awaitExit()).isEqualTo(1);
                }
            }
            Files.writeString(file, plain);
            if (version.startsWith("3.")) {
                try (ChildProcess app = boot.start("dependencyManagement")) {
                    assertThat(app.awaitLine(line -> line.contains("MillraceException:")))
                            .contains("jackson-annotations 2.19");
                }
            }
            try (ChildProcess app = boot.start("opentelemetry.version")) {
                app.awaitCount("Started Gateway", 1);
                Files.writeString(file, traced);
                assertThat(curl(admin, "/reload --json {}")).contains(telemetry, "opentelemetry.version to 1.");
                assertThat(curl(port, "/")).isEqualTo("hello");
            }
            Files.writeString(file, plain);
            try (ChildProcess app = boot.start()) {
                app.awaitCount("Started Gateway", 1);
                assertThat(app.awaitLine(line -> line.contains("tested with other versions")))
                        .contains("micrometer-core", "caffeine")
                        .doesNotContain("Netty", "OpenTelemetry", "jackson");
                Files.writeString(file, traced);
                assertThat(curl(admin, "/reload --json {}")).contains("\"ok\"");
                assertThat(curl(port, "/")).isEqualTo("hello");
                Await.until("a span", () -> !collector.requests("/spans").isEmpty());
                assertThat(curl(admin, "/status")).contains(backend.address());
                assertThat(curl(admin, "/metrics")).contains("millrace_otlp_calls");
                app.signal("TERM");
                app.awaitExit();
                assertThat(app.lines()).noneMatch(line -> line.matches(".*(ERROR|Exception|still run).*"));
            }
        }
    }

    private static void assertServesTlsAndChecksHealth(ChildProcess app, Path file, int admin, RecordingBackend backend)
            throws Exception {
        int port = FreePorts.next();
        long before = backend.receivedBytes();
        Files.writeString(
                file.resolveSibling("site.pem"), SelfSigned.of("localhost").pem());
        Files.writeString(file, """
                admin: { bind: "127.0.0.1:%d" }
                listeners:
                  - name: secure
                    bind: 127.0.0.1:%d
                    protocol: https
                    http3: on
                    tls: { certificates: [ { certificate: site.pem, key: site.pem } ] }
                    pool: checked
                pools: { name: checked, health-check: { type: http, path: /check }, endpoints: [ "%s" ] }
                """.formatted(admin, port, backend.address()));
        assertThat(curl(admin, "/reload --json {}")).contains("\"ok\"");
        app.awaitCount("HTTP/3 is off", 1);
        Await.until("a health check", () -> backend.receivedBytes() > before);
        assertThat(Shell.HOST.run("curl -fksS --retry 5 --noproxy '*' -m 20 https://127.0.0.1:" + port))
                .endsWith("hello");
        app.signal("TERM");
        app.awaitExit();
        assertThat(app.lines())
                .noneMatch(line -> line.matches(".*(ERROR|NoSuch|Exception|still run|TLS by the JDK).*"));
    }

    private static String curl(int port, String pathAndOptions) throws Exception {
        return Shell.HOST.run("curl -sS --noproxy '*' -m 20 127.0.0.1:" + port + pathAndOptions);
    }

    private static void assertAdmitsOnly(int port, String known, String unknown) throws Exception {
        String get = "curl -sS --noproxy '*' -m 20 -H \"X-Tenant: $2\" \"127.0.0.1:$1\"";
        assertThat(Shell.HOST.run(get, port, known)).isEqualTo("hello");
        assertThat(Shell.HOST.run(get, port, unknown)).isEqualTo("unknown tenant");
    }

    /** Fills the project's {@code lib} with what a dependency on this library brings. */
    private static List<String> resolve(Path project, String library) throws Exception {
        return resolve(project, library, "");
    }

    private static List<String> resolve(Path project, String library, String exclusions) throws Exception {
        Files.writeString(project.resolve("pom.xml"), CONSUMER.formatted(library, Versions.ofMillrace(), exclusions));
        repository.run(
                project,
                "mvn org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory=lib");
        return jars(project.resolve("lib"));
    }

    private static List<String> jars(Path lib) throws IOException {
        try (Stream<Path> files = Files.list(lib)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".jar"))
                    .toList();
        }
    }

    private static List<String> entries(Path file) throws IOException {
        try (JarFile jar = new JarFile(file.toFile())) {
            return jar.stream().map(ZipEntry::getName).toList();
        }
    }

    private static void replace(Path file, String old, String replacement) throws IOException {
        assertThat(file).content().contains(old);
        Files.writeString(file, Files.readString(file).replace(old, replacement));
    }
}
