package io.millrace.sessionsync.shared;

import io.millrace.sessionsync.shared.SharedMessage.BulkRecords;
import io.millrace.sessionsync.shared.SharedMessage.Records;
import io.millrace.sessionsync.shared.SharedMessage.Report;
import io.millrace.sessionsync.shared.SharedMessage.Summary;
import io.millrace.sessionsync.shared.SharedMessage.Sums;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Gatherers;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The wire format of {@link SharedMessage}, in the encodings of {@link java.io.DataOutput}. Later versions may add
 * message types, and append to a message.
 *
 * <pre>
 *   summary  1  horizon 8  sparse(64 sums)  sparse(8 sequences)  [sparse(8 further sequences)]
 *               [has-bulk-records 1  [horizon 8  sparse(256 sums)]]
 *   records  2  count 2  {kind  subject  version 8  has-value 1  [value]  node  by  from  reason  at 8  until 8}*
 *   report   3  topic 1  sequence 8  length 4  content
 *   direct   4  topic 1  length 4  content
 *   bulk     5  as records
 *   sparse   one bit for each number that is not 0, then those numbers, 8 bytes each
 * </pre>
 */
@NullMarked
final class SharedCodec {

    /** So many of the largest possible records still fit into a frame. */
    private static final int MAX_RECORDS = 12;

    /** The topics of the first release. A summary lists any others after them. */
    private static final int FIRST_TOPICS = 8;

    private static final int SUMMARY = 1;
    private static final int RECORDS = 2;
    private static final int REPORT = 3;
    private static final int DIRECT = 4;
    private static final int BULK_RECORDS = 5;

    private static final Sums NO_BULK_RECORDS = new Sums(0, Collections.nCopies(SharedMap.BULK_BUCKETS, 0L));

    private SharedCodec() {}

    static byte[] encode(SharedMessage message) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        try {
            if (message instanceof Summary summary) {
                writeSummary(out, summary);
            } else if (message instanceof Records records) {
                writeRecords(out, RECORDS, records.records());
            } else if (message instanceof BulkRecords records) {
                writeRecords(out, BULK_RECORDS, records.records());
            } else if (message instanceof Report report) {
                writeReport(out, report);
            } else if (message instanceof SharedMessage.Direct direct) {
                out.writeByte(DIRECT);
                out.writeByte(direct.topic());
                writeContent(out, direct.content());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    /** As many messages as these records need. */
    static List<byte[]> encode(List<SharedRecord> records, Function<List<SharedRecord>, SharedMessage> message) {
        return records.stream()
                .gather(Gatherers.windowFixed(MAX_RECORDS))
                .map(some -> encode(message.apply(some)))
                .toList();
    }

    /** Returns null for a message that is malformed or of an unknown type. */
    static @Nullable SharedMessage decode(byte[] bytes) {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        try {
            return switch (in.readUnsignedByte()) {
                case SUMMARY -> readSummary(in);
                case RECORDS -> new Records(readRecords(in));
                case BULK_RECORDS -> new BulkRecords(readRecords(in));
                case REPORT -> readReport(in);
                case DIRECT ->
                    new SharedMessage.Direct(
                            atMost(NodeReports.TOPICS - 1, in.readUnsignedByte()),
                            readContent(in, NodeMessages.MAX_BYTES));
                default -> null;
            };
        } catch (IOException | IllegalArgumentException malformed) {
            return null;
        }
    }

    private static void writeSummary(DataOutputStream out, Summary summary) throws IOException {
        out.writeByte(SUMMARY);
        writeSums(out, summary.records());
        writeSparse(out, summary.received().subList(0, FIRST_TOPICS));
        writeSparse(
                out, summary.received().subList(FIRST_TOPICS, summary.received().size()));
        if (NO_BULK_RECORDS.equals(summary.bulk())) {
            out.writeBoolean(false);
        } else if (summary.bulk() != null) {
            out.writeBoolean(true);
            writeSums(out, summary.bulk());
        }
    }

    private static Summary readSummary(DataInputStream in) throws IOException {
        Sums records = readSums(in, SharedMap.BUCKETS);
        List<Long> received = readSparse(in, FIRST_TOPICS);
        if (in.available() > 0) {
            received.addAll(readSparse(in, NodeReports.TOPICS - FIRST_TOPICS));
        }
        if (in.available() == 0) {
            return new Summary(records, received, null);
        }
        return new Summary(
                records, received, in.readBoolean() ? readSums(in, SharedMap.BULK_BUCKETS) : NO_BULK_RECORDS);
    }

    private static void writeSums(DataOutputStream out, Sums sums) throws IOException {
        out.writeLong(sums.horizon());
        writeSparse(out, sums.buckets());
    }

    private static Sums readSums(DataInputStream in, int buckets) throws IOException {
        return new Sums(in.readLong(), readSparse(in, buckets));
    }

    private static void writeRecords(DataOutputStream out, int type, List<SharedRecord> records) throws IOException {
        out.writeByte(type);
        out.writeShort(records.size());
        for (SharedRecord record : records) {
            record.write(out);
        }
    }

    private static List<SharedRecord> readRecords(DataInputStream in) throws IOException {
        List<SharedRecord> records = new ArrayList<>();
        for (int left = in.readUnsignedShort(); left > 0; left--) {
            records.add(SharedRecord.read(in));
        }
        return records;
    }

    private static void writeReport(DataOutputStream out, Report report) throws IOException {
        out.writeByte(REPORT);
        out.writeByte(report.topic());
        out.writeLong(report.sequence());
        writeContent(out, report.content());
    }

    private static void writeContent(DataOutputStream out, ByteBuffer content) throws IOException {
        out.writeInt(content.remaining());
        out.write(bytes(content));
    }

    static byte[] bytes(ByteBuffer content) {
        byte[] bytes = new byte[content.remaining()];
        content.get(0, bytes);
        return bytes;
    }

    private static Report readReport(DataInputStream in) throws IOException {
        int topic = atMost(NodeReports.TOPICS - 1, in.readUnsignedByte());
        return new Report(topic, in.readLong(), readContent(in, NodeReports.MAX_BYTES));
    }

    private static ByteBuffer readContent(DataInputStream in, int maxBytes) throws IOException {
        int length = in.readInt();
        byte[] content = new byte[atMost(Math.min(maxBytes, in.available()), length)];
        in.readFully(content);
        return ByteBuffer.wrap(content);
    }

    private static void writeSparse(DataOutputStream out, List<Long> numbers) throws IOException {
        for (int first = 0; first < numbers.size(); first += Byte.SIZE) {
            int present = 0;
            for (int bit = 0; bit < Byte.SIZE; bit++) {
                present |= numbers.get(first + bit) == 0 ? 0 : 1 << bit;
            }
            out.writeByte(present);
        }
        for (long number : numbers) {
            if (number != 0) {
                out.writeLong(number);
            }
        }
    }

    private static List<Long> readSparse(DataInputStream in, int count) throws IOException {
        byte[] present = new byte[count / Byte.SIZE];
        in.readFully(present);
        List<Long> numbers = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            numbers.add((present[i / Byte.SIZE] & 1 << i % Byte.SIZE) == 0 ? 0 : in.readLong());
        }
        return numbers;
    }

    private static int atMost(int most, int count) throws IOException {
        if (count < 0 || count > most) {
            throw new IOException(count + " (expected: 0.." + most + ")");
        }
        return count;
    }
}
