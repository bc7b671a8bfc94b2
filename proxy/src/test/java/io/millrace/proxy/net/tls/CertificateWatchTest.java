package io.millrace.proxy.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.TlsConfig;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.tls.ClientAuthConfig;
import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.tls.keys.Chain;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.Lifetime;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.OcspAnswers;
import io.millrace.proxy.testing.tls.RevocationLists;
import io.netty.handler.ssl.SslContext;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

final class CertificateWatchTest {
    private static final X509Bundle FIRST = Certificates.ecdsa("first.example");
    private static final X509Bundle SECOND = Certificates.ecdsa("second.example");

    @TempDir
    private Path folder;

    @AutoClose
    private final CertificateWatch watch = new CertificateWatch();

    private ServerTls tls;

    @BeforeEach
    void load() {
        Certificates.write(folder, "a", FIRST);
        tls = load(folder);
    }

    private static ServerTls load(Path folder) {
        String yaml = """
                listeners:
                  - name: web
                    bind: 127.0.0.1:443
                    protocol: https
                    pool: p
                    tls: { certificates: [ { certificate: a.pem, key: a.key } ] }
                pools: [ { name: p, zones: [ { name: z, endpoints: [ 10.0.0.1:80 ] } ] } ]
                """;
        ConfigReader.Result read = ConfigReader.read(folder.resolve("lb.yaml").toString(), yaml);
        TlsConfig config =
                ((ConfigReader.Valid) read).config().listeners().get(0).tls();
        Loading loading = new Loading();
        ServerTls tls = ServerTls.loadOrNull(
                new ServerTls.Plan(config, List.of("http/1.1"), Provider.choose()), null, 0, loading);
        assertThat(loading.problems()).isEmpty();
        return tls;
    }

    private static FromFiles of(ServerTls tls) {
        return new FromFiles.OfListener(FromFiles.Owner.listener("web"), tls);
    }

    private String inForce() {
        return Chain.commonNameOrNull(tls.identities().get(0).leaf());
    }

    private void look(int times) {
        for (int i = 0; i < times; i++) {
            watch.look(0, Instant.now());
        }
    }

    private void requireCounts(int reread, int failed) {
        assertThat(watch.reread().sum()).isEqualTo(reread);
        assertThat(watch.failed().sum()).isEqualTo(failed);
    }

    @Test
    void filesThatStayAreNotReadAgain() {
        watch.watch(List.of(of(tls)));
        look(3);
        requireCounts(0, 0);
    }

    @Test
    void filesThatChangedAreReadOnceTheyHaveStayedForALook() {
        watch.watch(List.of(of(tls)));
        Certificates.write(folder, "a", SECOND);
        look(1);
        assertThat(inForce()).isEqualTo("first.example");
        look(3);
        assertThat(inForce()).isEqualTo("second.example");
        requireCounts(1, 0);
    }

    @Test
    void aKeyThatFollowsItsCertificateIsWaitedFor() throws IOException {
        watch.watch(List.of(of(tls)));
        Files.writeString(folder.resolve("a.pem"), SECOND.getCertificatePathPEM());
        look(1);
        Files.writeString(folder.resolve("a.key"), SECOND.getPrivateKeyPEM());
        look(3);
        assertThat(inForce()).isEqualTo("second.example");
        requireCounts(1, 0);
    }

    @Test
    void filesThatCannotBeUsedAreToldOnceAndChangeNothing() throws IOException {
        watch.watch(List.of(of(tls)));
        Files.writeString(folder.resolve("a.pem"), "nothing of the kind");
        look(5);
        assertThat(inForce()).isEqualTo("first.example");
        requireCounts(0, 1);
        Files.delete(folder.resolve("a.pem"));
        look(5);
        requireCounts(0, 2);
        Certificates.write(folder, "a", SECOND);
        look(2);
        assertThat(inForce()).isEqualTo("second.example");
        requireCounts(1, 2);
    }

    @Test
    void aPairOfWhichOnlyTheCertificateIsNewIsToldInOneLineAndRecoversByItself() throws IOException {
        watch.watch(List.of(of(tls)));
        Files.writeString(folder.resolve("a.pem"), SECOND.getCertificatePathPEM());
        assertThat(linesOf(() -> look(5))).singleElement().satisfies(line -> {
            assertThat(line.level()).isEqualTo(Level.WARN);
            assertThat(line.message())
                    .startsWith("listener web: the old one stays in force: ")
                    .contains("lb.yaml:6:", folder.resolve("a.key") + " is not that of the certificate in ");
        });
        assertThat(inForce()).isEqualTo("first.example");
        requireCounts(0, 1);

        Files.writeString(folder.resolve("a.key"), SECOND.getPrivateKeyPEM());
        assertThat(linesOf(() -> look(5)))
                .singleElement()
                .satisfies(line -> assertThat(line.message()).isEqualTo("listener web: certificates read again"));
        assertThat(inForce()).isEqualTo("second.example");
        requireCounts(1, 1);
    }

    @ParameterizedTest
    @EnumSource
    void whateverBecomesOfAFileTheOldCertificateStaysUntilItIsGoodAgain(Damage damage) throws IOException {
        watch.watch(List.of(of(tls)));
        Path file = folder.resolve(damage.file);
        String good = Files.readString(file);
        Files.delete(file);
        damage.doing.to(file, good);
        keepToOwner(file);
        assertThat(linesOf(() -> look(4)))
                .singleElement()
                .satisfies(line -> assertThat(line.message())
                        .startsWith("listener web: the old one stays in force: ")
                        .contains(file.toString(), damage.words));
        assertThat(inForce()).isEqualTo("first.example");
        requireCounts(0, 1);

        Files.deleteIfExists(file);
        Files.writeString(file, good);
        keepToOwner(file);
        look(4);
        assertThat(inForce()).isEqualTo("first.example");
        requireCounts(1, 1);
    }

    /** So that nobody warns of who may read it. */
    private static void keepToOwner(Path file) throws IOException {
        if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        }
    }

    private enum Damage {
        FOLDER("a.pem", "it is not a file", (file, good) -> Files.createDirectory(file)),
        HALF("a.pem", "", (file, good) -> Files.writeString(file, good.substring(0, good.length() / 2))),
        EMPTY("a.key", "", (file, good) -> Files.createFile(file)),
        HALF_KEY("a.key", "", (file, good) -> Files.writeString(file, good.substring(0, good.length() / 2))),
        LINK_TO_NOTHING("a.key", "no such file", (file, good) -> Files.createSymbolicLink(file, Path.of("nothing"))),

        /** The memory of a process, of which nobody has mapped the beginning. */
        UNREADABLE(
                "a.pem", "cannot be read", (file, good) -> Files.createSymbolicLink(file, Path.of("/proc/self/mem")));

        private interface Doing {
            void to(Path file, String good) throws IOException;
        }

        private final String file;
        private final String words;
        private final Doing doing;

        Damage(String file, String words, Doing doing) {
            this.file = file;
            this.words = words;
            this.doing = doing;
        }
    }

    @Test
    void aFileThatMayNotBeReadLooksOtherThanOneThatMay() throws IOException {
        Path file = folder.resolve("a.pem");
        FileStamp stamp = FileStamp.of(file);
        assertThat(stamp.readable()).isTrue();
        assertThat(new FileStamp(stamp.identity(), stamp.modified(), stamp.bytes(), false))
                .isNotEqualTo(stamp);
        assertThat(FileStamp.of(folder.resolve("nothing")).readable()).isFalse();
    }

    @Test
    void aFaultOfOnesOwnIsToldAndCountedAndTheOthersAreLookedAfter() {
        Faulty faulty = new Faulty(folder.resolve("a.pem"));
        List<FromFiles> all = List.of(faulty, of(tls));
        watch.watch(all);
        Certificates.write(folder, "a", SECOND);
        List<CapturedLog.Line> lines = linesOf(() -> look(4));

        assertThat(lines)
                .anySatisfy(line -> assertThat(line.message())
                        .startsWith("pool faulty: its old certificates stay in force after an internal error")
                        .contains("broken by the test"));
        assertThat(inForce()).isEqualTo("second.example");
        requireCounts(1, 1);
        linesOf(() -> watch.watch(all));
        requireCounts(2, 2);
        Certificates.write(folder, "a", FIRST);
        linesOf(() -> look(4));
        assertThat(inForce()).isEqualTo("first.example");
        requireCounts(3, 3);
    }

    private record Faulty(Path file) implements FromFiles {
        @Override
        public Owner owner() {
            return Owner.pool("faulty");
        }

        @Override
        public Map<Path, FileStamp> stamps() {
            return Map.of(file, FileStamp.of(file));
        }

        @Override
        public void reread(long nowNanos, Loading loading) {
            throw new IllegalStateException("broken by the test");
        }

        @Override
        public List<Lifetime> lifetimes() {
            return List.of();
        }
    }

    @Test
    void anAnswerOfAnAuthorityIsCountedWhenItIsNotGoodOrNotAnyMoreAndReadWhenItIsNew() throws IOException {
        TlsFolder home = new TlsFolder(folder);
        Instant now = Instant.now();
        tls = TlsFolder.load(TlsFolder.config(null, home.writeStapled("a", FIRST, answer(now.minusSeconds(60)))));
        watch.watch(List.of(of(tls)));
        assertThat(watch.unstapled().sum()).isEqualTo(1);

        Files.write(folder.resolve("a.ocsp"), answer(now.plus(Duration.ofDays(1))));
        look(2);
        requireCounts(1, 0);
        assertThat(tls.unstapled()).isZero();
        assertThat(watch.unstapled().sum()).isEqualTo(1);

        long soon = NanoClock.now() + TimeUnit.MINUTES.toNanos(2);
        watch.look(soon, now);
        Instant later = now.plus(Duration.ofDays(2));
        assertThat(linesOf(() -> watch.look(soon + TimeUnit.SECONDS.toNanos(59), later)))
                .isEmpty();
        assertThat(linesOf(() -> watch.look(soon + TimeUnit.SECONDS.toNanos(60), later)))
                .singleElement()
                .satisfies(line -> assertThat(line.message())
                        .startsWith("listener web: " + folder.resolve("a.ocsp")
                                + ": the authority's answer is not stapled: "));
        watch.look(soon + TimeUnit.SECONDS.toNanos(120), later);
        assertThat(watch.unstapled().sum()).isEqualTo(2);
    }

    @Test
    void aLookRotatesTheKeysOfTicketsInTheirTime() throws Exception {
        try (TlsFolder home = new TlsFolder(folder)) {
            tls = TlsFolder.load(TlsFolder.config(null, home.write("a", Certificates.ecdsa("a.test"))));
            watch.watch(List.of(of(tls)));
            SslContext client = home.client(TlsFolder.trusting().protocols("TLSv1.2"));
            assertThat(TlsFolder.resumes(tls, client)).isFalse();
            long hour = TimeUnit.HOURS.toNanos(1);
            watch.look(hour, Instant.now());
            assertThat(TlsFolder.resumes(tls, client)).isTrue();
            watch.look(2 * hour, Instant.now());
            watch.look(3 * hour, Instant.now());
            assertThat(TlsFolder.resumes(tls, client)).isFalse();
        }
    }

    /** What one file has become holds up no other file of the listener. */
    @ParameterizedTest
    @ValueSource(strings = {"a.pem", "a.key", "a.ocsp", "ca.pem", "clients.crl"})
    void aBrokenFileKeepsWhatItSaidAndAllOthersAreRenewed(String broken) throws Exception {
        TlsFolder home = new TlsFolder(folder);
        Instant now = Instant.now();
        Path crl = folder.resolve("clients.crl");
        RevocationLists.write(crl, Certificates.authority(), now.plus(Duration.ofDays(1)));
        CertificateFiles a = home.writeStapled("a", FIRST, answer(now.plus(Duration.ofDays(1))));
        CertificateFiles b = home.write("b", FIRST);
        ClientAuthConfig auth =
                new ClientAuthConfig(true, home.writeAuthority(Certificates.authority()), TlsFolder.ref(crl));
        tls = TlsFolder.load(TlsFolder.config(auth, a, b));
        watch.watch(List.of(of(tls)));

        Files.writeString(folder.resolve(broken), "nothing of the kind");
        Certificates.write(folder, "b", SECOND);
        assertThat(linesOf(() -> look(4)))
                .extracting(CapturedLog.Line::message)
                .hasSize(2)
                .anyMatch(line -> line.startsWith("listener web: the old one stays in force: ")
                        && line.contains(folder.resolve(broken).toString()))
                .contains("listener web: " + folder.resolve("b.pem") + " was read again all the same");
        assertThat(tls.identities())
                .extracting(Identity::leaf)
                .containsExactly(FIRST.getCertificate(), SECOND.getCertificate());
        assertThat(tls.unstapled()).isZero();
        requireCounts(0, 1);
    }

    private static byte[] answer(Instant end) {
        return OcspAnswers.good(Certificates.authority(), FIRST, Instant.now().minus(Duration.ofDays(3)), end);
    }

    private static List<CapturedLog.Line> linesOf(Runnable act) {
        CapturedLog log = CapturedLog.attached();
        int before = log.lines().size();
        act.run();
        return log.lines().stream()
                .skip(before)
                .filter(line -> line.logger().equals(CertificateWatch.class.getName()))
                .toList();
    }

    @Test
    void whoseCertificateEndsSoonIsToldOnceUntilItIsRenewed() {
        watch.watch(List.of(of(tls)));
        Instant end = FIRST.getCertificate().getNotAfter().toInstant();

        assertThat(warningsAt(end.minus(Duration.ofDays(31)))).isEmpty();
        assertThat(warningsAt(end.minus(Duration.ofDays(13))))
                .singleElement()
                .satisfies(line -> assertThat(line)
                        .contains(
                                "listener web",
                                folder.resolve("a.pem").toString(),
                                "CN=first.example",
                                "expires in 13 days"));
        assertThat(warningsAt(end.minus(Duration.ofDays(12)))).isEmpty();
    }

    private List<String> warningsAt(Instant now) {
        CapturedLog log = CapturedLog.attached();
        int before = log.lines().size();
        watch.look(0, now);
        return log.lines().stream().skip(before).map(CapturedLog.Line::message).toList();
    }

    @Test
    void aLinkThatIsSwitchedIsAChange() throws IOException {
        Path old = Files.createDirectory(folder.resolve("old"));
        Path renewed = Files.createDirectory(folder.resolve("new"));
        Certificates.write(old, "a", FIRST);
        Certificates.write(renewed, "a", SECOND);
        Path live = Files.createSymbolicLink(folder.resolve("live"), old);
        tls = load(live);
        watch.watch(List.of(of(tls)));
        Path next = Files.createSymbolicLink(folder.resolve("next"), renewed);
        Files.move(next, live, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
        look(2);
        assertThat(inForce()).isEqualTo("second.example");
    }

    @Test
    void aReloadReadsAgainWhatItKeeps() {
        watch.watch(List.of(of(tls)));
        Certificates.write(folder, "a", SECOND);
        watch.watch(List.of(of(tls)));
        assertThat(inForce()).isEqualTo("second.example");
        look(3);
        requireCounts(1, 0);
        watch.watch(List.of());
        Certificates.write(folder, "a", FIRST);
        look(3);
        requireCounts(1, 0);
    }
}
