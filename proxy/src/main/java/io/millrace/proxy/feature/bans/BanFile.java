package io.millrace.proxy.feature.bans;

import io.millrace.sessionsync.shared.SharedRecord;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.NullMarked;

/**
 * One file below {@code bans/}: the records of one bucket. Its format is a version byte, and then the components in
 * gzip, which has a checksum.
 *
 * @param cluster the cluster's name; empty for none
 * @param own the records of this node alone
 * @param shared those of the cluster
 */
@NullMarked
record BanFile(String cluster, List<SharedRecord> own, List<SharedRecord> shared) {

    private static final int VERSION = 1;

    byte[] encode() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.write(VERSION);
        try (DataOutputStream out = new DataOutputStream(new BufferedOutputStream(new GZIPOutputStream(bytes)))) {
            out.writeUTF(cluster);
            write(own, out);
            write(shared, out);
        }
        return bytes.toByteArray();
    }

    private static void write(List<SharedRecord> records, DataOutputStream out) throws IOException {
        out.writeInt(records.size());
        for (SharedRecord record : records) {
            record.write(out);
        }
    }

    /** Throws with a message that completes "the file is". */
    static BanFile decode(byte[] bytes) throws IOException {
        ByteArrayInputStream content = new ByteArrayInputStream(bytes);
        int version = content.read();
        if (version != VERSION) {
            throw new IOException("of format version " + version + " (expected: " + VERSION + ")");
        }
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(new GZIPInputStream(content)))) {
            BanFile file = new BanFile(in.readUTF(), read(in), read(in));
            // The checksum is compared at the end of the stream.
            in.readAllBytes();
            return file;
        } catch (IOException | IllegalArgumentException e) {
            throw new IOException("damaged: not the expected content", e);
        }
    }

    private static List<SharedRecord> read(DataInputStream in) throws IOException {
        List<SharedRecord> records = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            records.add(SharedRecord.read(in));
        }
        return records;
    }
}
