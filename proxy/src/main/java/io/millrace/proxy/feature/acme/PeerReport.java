package io.millrace.proxy.feature.acme;

import io.millrace.proxy.control.store.VersionedJson;
import io.millrace.sessionsync.shared.NodeReports;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.NullMarked;

/**
 * All that a node tells its peers about ACME. Each report replaces the one before, so nothing needs an acknowledgement
 * of its own. It holds private keys, and must be sent over mTLS only.
 *
 * @param directory nodes share accounts and certificates only if they use the same CA
 * @param able whether the node may order
 * @param answering the tokens of the challenges that it answers
 * @param needs the fingerprints of the certificates that it lacks
 * @param gives certificates that a peer needs, by fingerprint
 * @param orders the names that it is ordering, and what all nodes must answer for them
 */
@NullMarked
record PeerReport(
        String directory,
        AccountKey account,
        boolean able,
        List<Renewal> renewals,
        Set<String> answering,
        Set<String> needs,
        Map<String, Credential> gives,
        Orders orders) {

    record Orders(Set<String> names, Set<Challenge> challenges) {}

    private static final VersionedJson<PeerReport> FORMAT = new VersionedJson<>(1, PeerReport.class);

    boolean ordersName(String name) {
        return orders.names().contains(name);
    }

    Stream<Challenge> challenges() {
        return orders.challenges().stream();
    }

    /** Compressed JSON. If that is too long for a report, it goes without the texts of errors. */
    byte[] encode() {
        byte[] whole = compress(this);
        return whole.length <= NodeReports.MAX_BYTES
                ? whole
                : compress(new PeerReport(
                        directory,
                        account,
                        able,
                        renewals.stream().map(Renewal::withoutError).toList(),
                        answering,
                        needs,
                        gives,
                        orders));
    }

    private static byte[] compress(PeerReport report) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new DeflaterOutputStream(bytes)) {
            out.write(FORMAT.write(report));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    static PeerReport decode(ByteBuffer encoded) throws IOException {
        byte[] bytes = new byte[encoded.remaining()];
        encoded.get(encoded.position(), bytes);
        try (InputStream in = new InflaterInputStream(new ByteArrayInputStream(bytes))) {
            return FORMAT.read(in.readNBytes(AcmeFiles.MAX_BYTES));
        }
    }
}
