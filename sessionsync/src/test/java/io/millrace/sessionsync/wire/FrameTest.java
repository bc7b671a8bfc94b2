package io.millrace.sessionsync.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.key.Mix;
import io.millrace.sessionsync.table.Entries;
import io.millrace.sessionsync.table.Pace;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class FrameTest {

    private static final long NOON = 1_800_000_000_000L;

    private final FrameWriter writer = new FrameWriter(Pace.UNBROKEN);
    private final FrameReader reader = new FrameReader(Pace.UNBROKEN);
    private final Heard heard = new Heard();

    @Test
    void saysAllThatItWasGiven() {
        byte[] frame = everyRecord();
        assertThat(reader.read(frame, 0, frame.length, heard)).isEqualTo(Refusal.NONE);
        assertThat(heard.said)
                .containsExactly(
                        "begin 77 true",
                        "open 1 5000000000",
                        "range 1 5 9",
                        "ack 0 -3 8 0",
                        new ControlRecord(2, 65_535, -1, HybridClock.version(NOON), 9, -7).toString(),
                        "roots 6 -5 [1, -2] [11, 22]",
                        "differing 6 true [-2] true",
                        "mids 6 2 [1, 2, -3] true",
                        "leaves 6 2 255 [4]",
                        "diff 6 2 0 [-1]",
                        "pull 1 2 0 65536",
                        "piece 1 63 true",
                        "1: 0/7 " + HybridClock.version(NOON) + " 99 4 true true 3 0",
                        "end");
    }

    @ParameterizedTest
    @EnumSource(KeyKind.class)
    void bringsEntriesOverUnchanged(KeyKind kind) {
        Random random = new Random(kind.ordinal());
        for (int round = 0; round < 50; round++) {
            Entries entries = new Entries();
            int count = random.nextInt(300);
            List<String> expected = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                long lo = kind.bytes() == 4 ? random.nextLong() >>> 32 : random.nextLong();
                long version = HybridClock.version(NOON - random.nextInt(1 << 30)) + random.nextInt(3);
                entries.add(kind.wide() ? random.nextLong() : 0, lo, version, 1 + random.nextInt(40));
                int born = random.nextInt(2) * random.nextInt(70);
                entries.describe(
                        random.nextInt(3), random.nextBoolean(), random.nextBoolean(), random.nextInt(80), born);
                expected.add(Heard.entry(3, entries, i));
            }
            byte[] frame = writer.begin(1, false).entries(3, kind, entries).end();
            Heard now = new Heard();
            assertThat(reader.read(frame, 0, frame.length, now))
                    .as("round %d", round)
                    .isEqualTo(Refusal.NONE);
            assertThat(now.said.subList(1, now.said.size() - 1))
                    .as("round %d", round)
                    .containsExactlyInAnyOrderElementsOf(expected);
        }
    }

    @Test
    void takesFewBytesAnEntry() {
        assertThat(bytesPerEntry(KeyKind.IPV4, 1_000)).isLessThanOrEqualTo(8);
        assertThat(bytesPerEntry(KeyKind.IPV6, 1_000)).isLessThanOrEqualTo(20);
        assertThat(bytesPerEntry(KeyKind.HASH64, 1_000))
                .as("a cookie of any length")
                .isLessThanOrEqualTo(13);
    }

    @Test
    void keepsTheLargestFrameBelowTheLimit() {
        Random random = new Random(1);
        Entries entries = new Entries();
        while (!entries.full()) {
            long version = HybridClock.version(random.nextInt(1 << 20)) + 1 + random.nextInt(65_535);
            entries.add(random.nextLong(), random.nextLong(), version, random.nextLong() | 1);
            entries.describe(entries.size(), true, true, 127, 127);
        }
        byte[] frame = writer.begin(1, true)
                .range(1, 1L << 40, 1L << 41)
                .entries(1, KeyKind.IPV6, entries)
                .end();
        assertThat(reader.read(frame, 0, frame.length, heard)).isEqualTo(Refusal.NONE);
    }

    @Test
    void skipsWhatALaterVersionSaysAndThisOneDoesNotKnow() {
        byte[] known = everyRecord();
        byte[] later = new byte[known.length + 3 + 4 + 2];
        System.arraycopy(known, 0, later, 0, 13);
        later[1] = 2;
        later[3] += 3;
        int at = 16;
        later[at] = (byte) 200;
        later[at + 3] = 2;
        System.arraycopy(known, 13, later, at + 6, known.length - 13);
        assertThat(reader.read(known, 0, known.length, heard)).isEqualTo(Refusal.NONE);
        Heard again = new Heard();
        assertThat(reader.read(later, 0, later.length, again)).isEqualTo(Refusal.NONE);
        assertThat(again.said).isEqualTo(heard.said);
        assertThat(reader.skipped()).isEqualTo(1);
    }

    @Test
    void skipsTheEndOfARecordThatIsLonger() {
        byte[] frame = writer.begin(1, false).open(1, 5).end();
        byte[] longer = Arrays.copyOf(frame, frame.length + 4);
        longer[16] += 4;
        assertThat(reader.read(longer, 0, longer.length, heard)).isEqualTo(Refusal.NONE);
        assertThat(heard.said).contains("open 1 5");
    }

    @Test
    void takesAPeerThatDoesNotSayWhetherItHasAllForOneThatHasNot() {
        byte[] frame = writer.begin(1, false)
                .differing(6, true, new long[] {-2}, 1, true)
                .end();
        byte[] shorter = Arrays.copyOf(frame, frame.length - 1);
        shorter[16]--;
        assertThat(reader.read(shorter, 0, shorter.length, heard)).isEqualTo(Refusal.NONE);
        assertThat(heard.said).contains("differing 6 true [-2] false");
    }

    @Test
    void refusesAVersionThatAsksForMore() {
        byte[] frame = everyRecord();
        frame[1] = 99;
        frame[2] = 99;
        assertThat(reader.read(frame, 0, frame.length, heard)).isEqualTo(Refusal.VERSION);
        assertThat(heard.said).isEmpty();
    }

    @Test
    void refusesWhatIsNoFrame() {
        assertThat(reader.read(new byte[0], 0, 0, heard)).isEqualTo(Refusal.NOT_A_FRAME);
        assertThat(reader.read("GET / HTTP/1.1".getBytes(), 0, 14, heard)).isEqualTo(Refusal.NOT_A_FRAME);
        assertThat(reader.read(new byte[FrameReader.MAXIMUM_BYTES + 1], 0, FrameReader.MAXIMUM_BYTES + 1, heard))
                .isEqualTo(Refusal.TOO_LONG);
        byte[] unwanted = writer.begin(13, false).open(1, 5).end();
        assertThat(reader.read(unwanted, 0, unwanted.length, heard)).isEqualTo(Refusal.UNWANTED);
        assertThat(heard.said).containsExactly("begin 13 false");
    }

    @Test
    void refusesAFrameThatEndsEarly() {
        byte[] frame = everyRecord();
        for (int length = 1; length < frame.length; length++) {
            Heard now = new Heard();
            Refusal refusal = reader.read(Arrays.copyOf(frame, length), 0, length, now);
            if (refusal == Refusal.NONE) {
                assertThat(now.said).as("%d bytes, between two records", length).endsWith("end");
            } else {
                assertThat(refusal).as("%d bytes", length).isEqualTo(Refusal.MALFORMED);
                assertThat(now.said).as("%d bytes", length).doesNotContain("end");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void throwsNothingWhateverTheBytes(long seed) {
        Random random = new Random(seed);
        byte[] known = everyRecord();
        int refused = 0;
        for (int round = 0; round < 30_000; round++) {
            byte[] bytes = random.nextInt(10) == 0 ? new byte[random.nextInt(200)] : known.clone();
            if (bytes.length != known.length) {
                random.nextBytes(bytes);
            }
            for (int i = random.nextInt(4); i >= 0 && bytes.length > 0; i--) {
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            }
            refused += reader.read(bytes, 0, bytes.length, new Heard()) == Refusal.NONE ? 0 : 1;
        }
        assertThat(refused).as("seed %d", seed).isGreaterThan(3_000);
    }

    private byte[] everyRecord() {
        Entries entries = new Entries();
        entries.add(0, 7, HybridClock.version(NOON), 99);
        entries.describe(4, true, true, 3, 0);
        return writer.begin(77, true)
                .open(1, 5_000_000_000L)
                .range(1, 5, 9)
                .ack(0, -3, 8, 0)
                .control(new ControlRecord(2, 65_535, -1, HybridClock.version(NOON), 9, -7))
                .roots(6, -5, new long[] {1, -2}, new long[] {11, 22}, 2)
                .differing(6, true, new long[] {-2}, 1, true)
                .mids(6, 2, new long[] {1, 2, -3}, 3, true)
                .leaves(6, 2, 255, new long[] {4}, 1)
                .diff(6, 2, 0, new long[] {-1}, 1)
                .pull(1, 2, 0, 65_536)
                .piece(1, 63, true)
                .entries(1, KeyKind.IPV4, entries)
                .end();
    }

    private double bytesPerEntry(KeyKind kind, int count) {
        Random random = new Random(5);
        Entries entries = new Entries();
        for (int i = 0; i < count; i++) {
            long lo = kind.bytes() == 4 ? random.nextLong() >>> 32 : random.nextLong();
            long version = HybridClock.version(NOON + random.nextInt(20));
            entries.add(kind.wide() ? random.nextLong() : 0, lo, version, Mix.name("endpoint " + random.nextInt(100)));
            entries.describe(0x1234, false, false, 0, 0);
        }
        byte[] frame = writer.begin(1, true)
                .range(1, 1L << 30, (1L << 30) + count)
                .entries(1, kind, entries)
                .end();
        return frame.length / (double) count;
    }
}
