package io.millrace.proxy.control.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.name.KnownName;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.loop.Clocks;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(CleanState.class)
final class AddressFileTest {
    private static final String FILE = "host-names.json";
    private static final Instant START = Instant.parse("2027-01-01T00:00:00Z");

    private Duration elapsed = Duration.ZERO;
    private final Clocks clocks = new Clocks(() -> elapsed.toNanos(), () -> START.plus(elapsed));
    private StateDirectory directory;
    private boolean checked = true;
    private Path path;
    private AddressFile store;

    @BeforeEach
    void open(@TempDir Path temporary) {
        path = temporary.resolve(FILE);
        directory = new StateDirectory(temporary);
        directory.takeOver();
        store = AddressFile.open(directory, FILE, clocks, _ -> checked);
    }

    @AfterEach
    void close() {
        directory.close();
    }

    private static List<InetAddress> addresses(String... texts) {
        return Stream.of(texts).map(IpLiteral::parseOrNull).toList();
    }

    private static Map<String, KnownName> db(String trouble, String... texts) {
        return Map.of("db", new KnownName(addresses(texts), trouble, 0));
    }

    /** What a process finds that starts after a {@code kill -9}. */
    private AddressFile afterKill() {
        directory.files(FILE, 0).flush();
        return AddressFile.open(new StateDirectory(directory.path()), FILE, clocks, _ -> checked);
    }

    @Test
    void aNodeWithoutNamesWritesNoFile() {
        store.update(Map.of());
        store.flush();
        afterKill();
        assertThat(path).doesNotExist();
    }

    @Test
    void changesWaitForThePauseButAForgottenAddressDoesNot() {
        store.update(db("", "10.0.0.1"));
        store.update(db("", "10.0.0.2", "10.0.0.3"));
        assertThat(afterKill().stored("db")).isEqualTo(addresses("10.0.0.1"));

        elapsed = Duration.ofSeconds(10);
        store.update(db("", "10.0.0.2", "10.0.0.3"));
        assertThat(afterKill().stored("db")).isEqualTo(addresses("10.0.0.2", "10.0.0.3"));

        store.update(db("no such name", "10.0.0.3"));
        assertThat(afterKill().stored("db")).isEqualTo(addresses("10.0.0.3"));
        store.update(db("no such name"));
        assertThat(afterKill().stored("db")).isEmpty();
    }

    @Test
    void theAgeCountsFromTheLastMinutesOfTheNode() throws IOException {
        store.update(db("", "10.0.0.1"));
        afterKill();
        String first = Files.readString(path);
        elapsed = Duration.ofMinutes(9);
        store.update(db("", "10.0.0.1"));
        afterKill();
        assertThat(path).hasContent(first);

        elapsed = Duration.ofDays(30);
        store.update(db("", "10.0.0.1"));
        elapsed = Duration.ofDays(37);
        assertThat(afterKill().stored("db")).hasSize(1);
        elapsed = elapsed.plusSeconds(1);
        assertThat(afterKill().stored("db")).isEmpty();
        elapsed = Duration.ofDays(-1_000);
        assertThat(afterKill().stored("db")).hasSize(1);
    }

    @Test
    void aNameStaysUntilItsFirstLookupOrForAQuarterOfAnHour() {
        KnownName resolved = new KnownName(addresses("10.0.0.1"), "", 0);
        store.update(Map.of("db", resolved, "late", resolved));
        store = AddressFile.open(directory, FILE, clocks, _ -> checked);

        store.update(db(""));
        assertThat(afterKill().stored("db")).hasSize(1);
        store.update(db("no such name"));
        assertThat(store.stored("db")).isEmpty();
        assertThat(afterKill().stored("late")).hasSize(1);

        elapsed = Duration.ofMinutes(16);
        store.update(db("no such name"));
        assertThat(afterKill().stored("late")).isEmpty();
    }

    @Test
    void aRemovedNameStaysForAQuarterOfAnHour() {
        store.update(db("", "10.0.0.1"));
        for (int minutes : List.of(30, 45, 46)) {
            elapsed = Duration.ofMinutes(minutes);
            store.update(Map.of());
            assertThat(afterKill().stored("db")).hasSize(minutes <= 45 ? 1 : 0);
        }
    }

    @Test
    void withoutAHealthCheckAddressesLastAnHourAndARestartDoesNotRenewThem() {
        checked = false;
        store.update(db("", "10.0.0.1"));
        elapsed = Duration.ofHours(1);
        assertThat(afterKill().stored("db")).hasSize(1);
        elapsed = Duration.ofDays(-1);
        assertThat(afterKill().stored("db")).isEmpty();
        elapsed = Duration.ofMinutes(61);
        assertThat(afterKill().stored("db")).isEmpty();

        AddressFile.open(directory, FILE, clocks, _ -> checked).update(db(""));
        assertThat(afterKill().stored("db")).isEmpty();
    }

    @Test
    void keepsAFallbackUntilItsNameIsGone() {
        InetAddress other = InetAddress.ofLiteral("2001:db8::1");
        store.update(Map.of("db", new KnownName(addresses("10.0.0.1"), "", 0, other)));
        store.flush();
        assertThat(afterKill().storedFallback("db")).isEqualTo(other);
        store.update(db("no such name", "10.0.0.1"));
        assertThat(afterKill().storedFallback("db")).isNull();
    }

    @Test
    void readsTheFirstVersion() throws IOException {
        Files.writeString(path, """
                {"version":1,"savedAtMillis":1798761600000,"names":{"db":["10.0.0.1","2001:db8:0:0:0:0:0:1"]}}""");
        assertThat(afterKill().stored("db")).isEqualTo(addresses("10.0.0.1", "2001:db8::1"));
    }

    @Test
    @ExpectedLog("^state file ")
    void randomAddressesReturnAndADamagedFileThrowsNothing() throws IOException {
        for (int seed = 0; seed < 25; seed++) {
            Random random = new Random(seed);
            Map<String, KnownName> known = new HashMap<>();
            for (int i = random.nextInt(4); i >= 0; i--) {
                byte[] bytes = new byte[random.nextBoolean() ? 4 : 16];
                random.nextBytes(bytes);
                known.put("name-" + i, new KnownName(List.of(IpLiteral.ofBytes(bytes)), "", 0));
            }
            store.update(known);
            store.flush();
            AddressFile restarted = afterKill();
            known.forEach((name, state) -> assertThat(restarted.stored(name)).isEqualTo(state.addresses()));

            byte[] content = Files.readAllBytes(path);
            Files.write(path, Arrays.copyOf(content, random.nextInt(content.length)));
            assertThat(afterKill().stored("name-0")).as("seed %d", seed).isEmpty();
            content[random.nextInt(content.length)] = (byte) random.nextInt(128);
            Files.write(path, content);
            assertThat(afterKill().stored("name-0"))
                    .as("seed %d", seed)
                    .hasSizeLessThan(2)
                    .doesNotContainNull();
        }
    }
}
