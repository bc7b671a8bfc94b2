package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.schema.PrivatePaths;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PrivateFilesTest {

    @TempDir
    Path root;

    private long nowNanos;
    private final PrivateFiles files = new PrivateFiles(() -> nowNanos, List.of());

    @Test
    void aStateDirectoryThatNoConfigurationNamesIsHidden() throws IOException {
        create("state/state.json");
        PrivateFiles withState = new PrivateFiles(() -> 0, List.of(root.resolve("state")));

        assertThat(isServed("state/state.json")).isTrue();
        assertThat(DocumentRoot.resolve(root, false, withState).find(Path.of("state/state.json"), ""))
                .isNull();
    }

    @Test
    void aSwitchedLinkHidesItsNameAtOnceAndItsTargetWithinASecond() throws IOException {
        Path key = Files.createSymbolicLink(root.resolve("key"), create("archive/one"));
        hide(key);
        assertThat(isServed("archive/one")).isFalse();

        Files.delete(key);
        Files.createSymbolicLink(key, create("archive/two"));
        assertThat(isServed("key")).isFalse();
        nowNanos += TimeUnit.SECONDS.toNanos(1);
        assertThat(isServed("archive/two")).isFalse();
    }

    @Test
    void aSwitchedReleaseHidesItsFileAtOnce() throws IOException {
        Path current = Files.createSymbolicLink(
                root.resolve("current"), create("one/key").getParent());
        hide(current.resolve("key"));
        assertThat(isServed("one/key")).isFalse();

        Files.delete(current);
        Files.createSymbolicLink(current, create("two/key").getParent());
        assertThat(isServed("two/key")).isFalse();
    }

    @Test
    void theCopiesOfEditorsAndDeploymentToolsAreHidden() throws IOException {
        hide(create("lb.yaml"), create("users"));
        for (String copy : List.of(
                "#lb.yaml#",
                "lb.yaml.4711.2027-01-08@02:17:48~",
                "lb.yaml.~2~",
                "lb.yaml.20270108_021748",
                "lb.yaml.2027-01-08T02:17:48Z",
                "lb.yaml.backup",
                "lb.yaml.bak2",
                "lb.yaml.swp",
                "lb.yaml-old",
                "lb.yaml_bak")) {
            create(copy);
            assertThat(isServed(copy)).as(copy).isFalse();
        }
        for (String other : List.of("#notes#", "#", "users.html", "users2", "users-2027.csv", "users-newsletter")) {
            create(other);
            assertThat(isServed(other)).as(other).isTrue();
        }
    }

    @Test
    void aNameThatIsNoTextIsComparedByItsBytes() throws IOException {
        Path log = Path.of(URI.create(root.toUri() + "%FF.log"));
        Path copy = Files.createFile(Path.of(URI.create(log.toUri() + ".2.gz")));
        assertThat(isServed(copy.getFileName())).isTrue();
        hide(log);
        assertThat(isServed(copy.getFileName())).isFalse();
    }

    @Test
    void theOldestOfTooManyFormerPathsIsForgotten() throws IOException {
        hide(create("old"));
        hide(IntStream.range(0, PrivateFiles.MAX_FORMER)
                .mapToObj(number -> root.resolve("key" + number))
                .toArray(Path[]::new));
        hide(create("new"));

        assertThat(isServed("old")).isTrue();
        assertThat(isServed("new")).isFalse();
    }

    @Test
    void aChangeThatFailsHidesNothing() throws IOException {
        Path main = create("lb.yaml");
        Files.writeString(main, "listeners: [ { name: web, bind: ':80', protocol: http, static: { root: . } } ]");
        var change = files.prepare(((ConfigReader.Valid) ConfigReader.readFile(main)).config());
        assertThat(isServed("lb.yaml")).isFalse();

        change.abort().run();
        assertThat(isServed("lb.yaml")).isTrue();
    }

    @Test
    void aFileThatAPlugInSettingNamesIsPrivate() throws IOException {
        Path main = create("lb.yaml");
        create("api.key");
        Files.writeString(main, """
                listeners:
                  - name: web
                    bind: ":80"
                    protocol: http
                    static: { root: . }
                    filters: [ { name: sign, settings: { keys: [ api.key ], directory: ., text: "\\0" } } ]
                """);
        PrivatePaths noted =
                ((ConfigReader.Valid) ConfigReader.readFile(main)).config().find(PrivatePaths.class);

        assertThat(noted.paths()).contains(main, root.resolve("api.key")).doesNotContain(root, root.resolve("."));
    }

    @Test
    void onlyPublicBlocksMakeAPublicFile() {
        List<String> open = List.of(block("CERTIFICATE"), block("X509 CRL"), block("PUBLIC KEY"));
        List<String> closed = List.of(block("PRIVATE KEY"), block("EC PRIVATE KEY"), "token\n", "-----BEGIN ");
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            List<String> parts = random.ints(1 + random.nextInt(4), 0, 12)
                    .mapToObj(pick -> pick < closed.size() ? closed.get(pick) : open.get(pick % open.size()))
                    .collect(Collectors.toList());
            assertThat(PublicPem.isAllOf(String.join("", parts)))
                    .as("seed %d", seed)
                    .isEqualTo(open.containsAll(parts));
        }
    }

    private static String block(String label) {
        return "-----BEGIN " + label + "-----\r\nAA+/\nAA==\n-----END " + label + "-----\n";
    }

    private void hide(Path... paths) {
        files.add(new PrivatePaths(Set.of(paths), root, List.of()));
    }

    private Path create(String name) throws IOException {
        Files.createDirectories(root.resolve(name).getParent());
        return Files.createFile(root.resolve(name));
    }

    private boolean isServed(String name) throws IOException {
        return isServed(Path.of(name));
    }

    private boolean isServed(Path name) throws IOException {
        return DocumentRoot.resolve(root, false, files).find(name, "") != null;
    }
}
