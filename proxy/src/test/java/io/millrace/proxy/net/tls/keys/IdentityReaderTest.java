package io.millrace.proxy.net.tls.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.config.schema.Origin;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
final class IdentityReaderTest {
    private static final X509Bundle FIRST = Certificates.ecdsa("a.test");
    private static final byte[] OCSP = {0x30, 5, 0x0a, 1, 0, (byte) 0xa0, 0};

    private final Path directory;
    private final CertificateFiles files;
    private Loading loading = new Loading();

    IdentityReaderTest(@TempDir Path directory) {
        this.directory = directory;
        files = new CertificateFiles(ref("a.pem"), ref("a.key"), ref("password"), ref("a.ocsp"));
    }

    private FileRef ref(String name) {
        return new FileRef(directory.resolve(name), new Origin("lb.yaml", 1, 1, ""));
    }

    @BeforeEach
    void write() throws IOException {
        assumeTrue(Set.of("ext4", "xfs", "btrfs", "tmpfs", "overlay")
                .contains(Files.getFileStore(directory).type()));
        Certificates.write(directory, "a", FIRST);
        Files.writeString(directory.resolve("password"), "secret");
        Files.setPosixFilePermissions(directory.resolve("password"), PosixFilePermissions.fromString("rw-r--r--"));
        Files.write(directory.resolve("a.ocsp"), OCSP);
    }

    private Identity read(@Nullable Identity before, Instant now) {
        loading = new Loading(now);
        return Objects.requireNonNull(
                new IdentityReader(IdentityReader.MANY, Provider.BORINGSSL, loading).readOrNull(files, before));
    }

    private Identity readLater(@Nullable Identity before) {
        return read(before, Instant.now().plusSeconds(60));
    }

    /** Waits for the next tick of the file system's clock, as if the files were as old as {@link #readLater} claims. */
    private void awaitTick() throws IOException {
        Path probe = directory.resolve("tick");
        Object first = Files.getAttribute(Files.writeString(probe, "x"), "unix:ctime");
        while (first.equals(Files.getAttribute(Files.writeString(probe, "x"), "unix:ctime"))) {
            Thread.onSpinWait();
        }
    }

    @Test
    void unchangedFilesAreNotReadAndGiveTheSameWarningsAndStamps() {
        Identity identity = readLater(null);
        Loading first = loading;
        IdentityReader.Seal seal = identity.seal;

        assertThat(readLater(identity)).isSameAs(identity);

        assertThat(identity.seal).isNotNull().isSameAs(seal);
        assertThat(loading.warnings()).hasSize(1).isEqualTo(first.warnings());
        assertThat(loading.stamps()).hasSize(4).isEqualTo(first.stamps());
    }

    @Test
    void severalThreadsReportWhatOneDoesInTheSameOrder() {
        List<CertificateFiles> all = IntStream.range(0, 3 * IdentityReader.MANY + 1)
                .mapToObj(i -> i % 50 == 7 ? new CertificateFiles(ref("no" + i), ref("a.key"), null, null) : files)
                .toList();
        Loading alone = new Loading();
        List<Boolean> usable = all.stream()
                .map(each -> Identity.loadOrNull(each, null, Provider.BORINGSSL, alone) != null)
                .toList();

        assertThat(ParallelIdentities.read(all, Provider.BORINGSSL, loading))
                .map(Objects::nonNull)
                .isEqualTo(usable);
        assertThat(loading.problems()).hasSize(4).isEqualTo(alone.problems());
        assertThat(loading.warnings()).isEqualTo(alone.warnings());
        assertThat(loading.stamps()).isEqualTo(alone.stamps());
    }

    @Test
    void youngFilesAreReadUntilTheyHaveSettled() throws IOException {
        Identity identity = read(
                null, Files.getLastModifiedTime(directory.resolve("a.ocsp")).toInstant());
        assertThat(identity.seal).isNull();

        assertThat(readLater(identity)).isSameAs(identity);
        assertThat(identity.seal).isNotNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a.pem", "a.key", "a.ocsp"})
    void damageThatKeepsSizeAndDateIsReportedByEveryPass(String name) throws IOException {
        Identity identity = readLater(null);
        awaitTick();
        Path file = directory.resolve(name);
        FileTime date = Files.getLastModifiedTime(file);
        Files.writeString(file, "x".repeat((int) Files.size(file)));
        Files.setLastModifiedTime(file, date);

        for (int pass = 0; pass < 2; pass++) {
            assertThat(readLater(identity)).isSameAs(identity);
            assertThat(loading.problems()).singleElement().asString().contains(name);
        }
    }

    @Test
    void aChangeOfPermissionsOrAMissingFileIsNoticed() throws IOException {
        Identity identity = readLater(null);
        awaitTick();
        Files.setPosixFilePermissions(directory.resolve("password"), PosixFilePermissions.fromString("rw-------"));
        readLater(identity);
        assertThat(loading.warnings()).isEmpty();

        Files.delete(directory.resolve("password"));
        readLater(identity);
        assertThat(loading.problems()).singleElement().asString().contains("no such file");
    }

    @Test
    void aFileThatIsSwappedDuringAPassIsReadAgain() throws IOException {
        Path chain = directory.resolve("a.pem");
        Path other = Files.copy(chain, directory.resolve("other.pem"));
        Loading pass = new Loading(Instant.now().plusSeconds(60));
        pass.note(chain, FileStamp.of(chain));
        Files.delete(chain);
        Files.createSymbolicLink(chain, other);

        readLater(new IdentityReader(IdentityReader.MANY, Provider.BORINGSSL, pass).readOrNull(files, null));

        assertThat(loading.stamps()).containsEntry(chain, FileStamp.of(other));
    }

    @Test
    void aCertificateThatIsHeldBackTakesOverWithoutAnotherChange() throws IOException {
        Identity identity = readLater(null);
        awaitTick();
        X509Bundle future = Certificates.dated(2, 30, "a.test");
        Certificates.write(directory, "a", future);
        assertThat(readLater(identity)).isSameAs(identity);

        Identity next = read(identity, Instant.now().plusSeconds(3 * 86_400));

        assertThat(next.leaf()).isEqualTo(future.getCertificate());
    }
}
