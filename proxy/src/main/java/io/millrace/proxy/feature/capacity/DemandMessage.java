package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.config.value.Workload.Measure;
import io.millrace.proxy.feature.capacity.Peaks.Peak;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a node reports about demand to its cluster. The stored file has the same form, with peaks only.
 *
 * @param sequence differs for each sample that has traffic
 * @param zone the sender's zone; empty for none
 * @param resetMillis when an operator last cleared the peaks; 0 for never
 */
@NullMarked
record DemandMessage(long sequence, String zone, long resetMillis, List<Sample> samples, List<Peak> peaks) {
    private static final int VERSION = 1;
    private static final int END = 0;
    private static final int SAMPLE = 1;
    private static final int PEAK = 2;
    private static final int MAX_NAME_LENGTH = 128;
    private static final int MAX_ENTRY_BYTES = 1024;
    private static final double MAX_AMOUNT = 1e18;
    private static final List<Measure> MEASURES = List.of(Measure.REQUESTS, Measure.CONNECTIONS, Measure.BANDWIDTH);

    /**
     * A present load: of one of the sender's pools, or of an address pool as one balancer reported it.
     *
     * @param balancer empty for a pool
     */
    record Sample(String name, String balancer, Workload load) {}

    /** Entries that do not fit into {@code maxBytes} are left out, peaks first. */
    byte[] encode(int maxBytes) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        try {
            out.writeByte(VERSION);
            out.writeLong(sequence);
            out.writeUTF(zone);
            out.writeLong(resetMillis);
            for (int i = 0; i < samples.size() && out.size() < maxBytes - MAX_ENTRY_BYTES; i++) {
                write(samples.get(i), out);
            }
            for (int i = 0; i < peaks.size() && out.size() < maxBytes - MAX_ENTRY_BYTES; i++) {
                write(peaks.get(i), out);
            }
            out.writeByte(END);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return bytes.toByteArray();
    }

    private static void write(Sample sample, DataOutputStream out) throws IOException {
        out.writeByte(SAMPLE);
        out.writeUTF(sample.name());
        out.writeUTF(sample.balancer());
        for (Measure measure : MEASURES) {
            out.writeDouble(
                    sample.load().amount(measure) == null ? -1 : sample.load().amountOrZero(measure));
        }
    }

    private static void write(Peak peak, DataOutputStream out) throws IOException {
        out.writeByte(PEAK);
        out.writeUTF(peak.key());
        out.writeByte(MEASURES.indexOf(peak.measure()));
        out.writeInt(peak.hour());
        out.writeDouble(peak.amount());
    }

    /** Returns null for bytes that are damaged or of another version. */
    static @Nullable DemandMessage decode(byte[] bytes) {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        try {
            require(in.readByte() == VERSION);
            DemandMessage message =
                    new DemandMessage(in.readLong(), name(in), in.readLong(), new ArrayList<>(), new ArrayList<>());
            for (int kind = in.readByte(); kind != END; kind = in.readByte()) {
                if (kind == SAMPLE) {
                    message.samples.add(
                            new Sample(name(in), name(in), new Workload(amount(in), amount(in), amount(in))));
                } else {
                    require(kind == PEAK);
                    message.peaks.add(readPeak(in));
                }
            }
            return message;
        } catch (IOException damaged) {
            return null;
        }
    }

    private static Peak readPeak(DataInputStream in) throws IOException {
        String key = name(in);
        int measure = in.readUnsignedByte();
        int hour = in.readInt();
        double amount = in.readDouble();
        require(measure < MEASURES.size() && amount >= 0 && amount <= MAX_AMOUNT);
        return new Peak(key, MEASURES.get(measure), hour, amount);
    }

    private static String name(DataInputStream in) throws IOException {
        String name = in.readUTF();
        require(name.length() <= MAX_NAME_LENGTH);
        return name;
    }

    private static @Nullable Double amount(DataInputStream in) throws IOException {
        double amount = in.readDouble();
        require(amount <= MAX_AMOUNT);
        return amount < 0 ? null : (Double) amount;
    }

    private static void require(boolean valid) throws IOException {
        if (!valid) {
            throw new IOException("damaged");
        }
    }
}
