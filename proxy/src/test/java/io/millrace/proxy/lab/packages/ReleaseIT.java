package io.millrace.proxy.lab.packages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.lab.Packages;
import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.node.Versions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** The files that {@code packaging/make-release} builds from the last commit. */
@Tag("packages")
@Timeout(900)
final class ReleaseIT {
    private static final String VERSION = Versions.ofMillrace();
    private static final String NAME = "millrace-" + VERSION;

    @TempDir
    private static Path directory;

    private static Shell shell;

    /** Buildah gets a private store and a base image made from Debian's packages, so it needs no registry. */
    @BeforeAll
    @Timeout(1800)
    static void release() throws Exception {
        Packages.assumeTestable();
        assumeTrue(Files.exists(Packages.CHECKOUT.resolve(".git")), "the sources are not a git checkout");
        Path storage = Files.writeString(directory.resolve("storage.conf"), """
                [storage]
                driver = "vfs"
                graphroot = "%1$s/images"
                runroot = "%1$s/run"
                """.formatted(directory));
        shell = Shell.HOST
                .through("unshare", "--mount", "env", "--chdir=" + directory, "checkout=" + Packages.CHECKOUT)
                .through("CONTAINERS_STORAGE_CONF=" + storage, "BUILDAH_ISOLATION=chroot")
                .through("JAVA_HOME=" + System.getProperty("java.home"), "version=" + VERSION, "name=" + NAME);
        DebianRoot.bootstrap(directory.resolve("base"));
        shell.run("""
                container=$(buildah from scratch)
                buildah add --quiet "$container" base /
                buildah config --env "$1" "$container"
                buildah commit --quiet --rm "$container" localhost/base
                git clone --quiet --no-tags --depth=1 "file://$checkout" first
                first/packaging/make-release --base-image=localhost/base "v$version" release
                tar -xf "release/$name.tar.gz"
                """, DebianRoot.PATH);
    }

    /** JUnit's clean-up would log a warning for each absolute symbolic link. */
    @AfterAll
    static void deleteImages() throws Exception {
        Shell.HOST.run("rm -rf --one-file-system \"${1:?}\"/*", directory);
    }

    @Test
    void hasTheFilesThatTheManualListsWithTheirChecksums() throws Exception {
        String listed = shell.run("""
                sed -n 's/^| `\\(millrace[-_]VERSION[^`]*\\)`.*/\\1: OK/p' "$checkout/docs/internals/RELEASING.md" |
                    sed "s/VERSION/$version/; s/CPU/$(uname -m)/"
                """);

        assertThat(shell.run("cd release; sha256sum --check SHA256SUMS").lines())
                .containsExactlyInAnyOrderElementsOf(listed.lines().toList());
    }

    @Test
    void aLaterRunWithAnotherDirectoryUmaskAndTimeZoneGivesTheSameBytes() throws Exception {
        shell.run("""
                umask 077
                git clone --quiet first 'second clone'
                touch 'second clone/docs/ignored.iml'
                TZ=Asia/Tokyo LC_ALL=C 'second clone/packaging/make-release' --no-runtime "v$version"
                """);

        assertThat(directory.resolve("second clone/target/release/SHA256SUMS"))
                .hasContent(shell.run("grep -v -e -linux- -e -image- release/SHA256SUMS"));
    }

    @Test
    void theSbomHasTheHashOfEachShippedLibraryAndNoOther() throws Exception {
        JsonNode sbom = new ObjectMapper()
                .readTree(directory.resolve("release/" + NAME + ".cdx.json").toFile());
        List<String> hashes = sbom.get("components").findParents("alg").stream()
                .filter(hash -> hash.get("alg").asString().equals("SHA-256"))
                .map(hash -> hash.get("content").asString())
                .toList();
        String shipped = shell.run("sha256sum $name/lib/*.jar | grep -v /millrace-proxy.jar");

        assertThat(sbom.at("/metadata/component/purl").asString()).contains("millrace-proxy@" + VERSION);
        assertThat(shipped).doesNotContain("windows");
        assertThat(shipped.lines().map(line -> line.substring(0, 64)))
                .as(shipped)
                .containsExactlyInAnyOrderElementsOf(hashes)
                .hasSize(sbom.get("components").size());
    }

    @Test
    void theNoticesIncludeThoseInsideTheJars() {
        assertThat(directory.resolve("release/" + NAME + "-licenses.txt"))
                .content()
                .contains("crate slab", "Cloudflare", "Legion of the Bouncy Castle", "SIL OPEN FONT LICENSE");
    }

    @Test
    void helmRendersTheChart() throws Exception {
        assertThat(shell.run("\"$1\" template edge release/$name.tgz --set image.repository=mine", Programs.helm()))
                .contains("mine:" + VERSION);
    }

    @Test
    void theImageLoadsAndRunsThisCommit() throws Exception {
        shell.run("gunzip <release/$name-image-$(uname -m).tar.gz >image.tar");

        assertThat(shell.run("buildah run $(buildah from -q docker-archive:image.tar) millrace version"))
                .contains(VERSION, "Commit " + shell.run("git -C first rev-parse HEAD | cut -c -8"));
    }
}
