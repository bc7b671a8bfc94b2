package io.millrace.gtm.source;

import io.millrace.gtm.model.GeoField;
import io.millrace.gtm.model.QuerySource.Block;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Reads a whole MaxMind DB file into {@link GeoData}. It understands the nested records of GeoIP2, GeoLite2 and DB-IP,
 * and flat records with {@code country_code}, {@code continent_code} or {@code asn}.
 *
 * <p>Limits: the file is never in the heap, and a result that does not fit there is refused.
 */
@NullMarked
public final class MmdbFile {

    private static final String METADATA_MARKER = "\u00ab\u00cd\u00efMaxMind.com";
    private static final int MAX_METADATA_BYTES = 128 * 1024;
    private static final int SEPARATOR_BYTES = 16;
    private static final int IPV4_DEPTH = 96;

    /** A search tree has one more leaf than nodes. Far more visits than that mean that its nodes form a loop. */
    private static final int MAX_VISITS_PER_NODE = 8;

    private static final int CACHED_RECORDS = 1 << 16;
    private static final GeoField[] FIELDS = GeoField.values();

    private final PagedFile file;
    private final long nodeCount;
    private final int recordBits;
    private final boolean ipv6;
    private final MmdbDecoder decoder;
    private final GeoData.Builder data = new GeoData.Builder();

    /** Many networks share a record. A slot holds its pointer, and its value for each field. */
    private final long[] cachedPointers = new long[CACHED_RECORDS];

    private final int[] cachedValues = new int[CACHED_RECORDS * FIELDS.length];
    private long ipv4Root;
    private long visitsLeft;

    private MmdbFile(PagedFile file) throws IOException {
        this.file = file;
        Map<?, ?> metadata =
                new MmdbDecoder(file, metadataStart(file), Set.of("node_count", "record_size", "ip_version")).map(0);
        if (!(metadata.get("node_count") instanceof Long nodes && nodes > 0 && nodes < file.size())
                || !(metadata.get("record_size") instanceof Long bits && (bits == 24 || bits == 28 || bits == 32))
                || !(metadata.get("ip_version") instanceof Long version && (version == 4 || version == 6))) {
            throw new IOException("its metadata is damaged");
        }
        nodeCount = nodes;
        recordBits = bits.intValue();
        ipv6 = version == 6;
        decoder = new MmdbDecoder(file, nodeCount * recordBits / 4 + SEPARATOR_BYTES, MmdbRecord.MEMBERS);
        visitsLeft = MAX_VISITS_PER_NODE * nodeCount;
    }

    /** Blocks while it reads. The message of the exception names the problem but not the file. */
    public static GeoData read(Path file) throws IOException {
        if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
            throw new IOException("not a readable file");
        }
        try (FileChannel channel = FileChannel.open(file)) {
            return new MmdbFile(new PagedFile(channel)).readTree();
        } catch (GeoHeap.FullException e) {
            throw new IOException(e.getMessage(), e);
        } catch (IOException e) {
            throw new IOException("not a usable MMDB file: " + e.getMessage(), e);
        }
    }

    private static long metadataStart(PagedFile file) throws IOException {
        int length = METADATA_MARKER.length();
        for (long start = file.size() - length; start >= Math.max(0, file.size() - MAX_METADATA_BYTES); start--) {
            int same = 0;
            while (same < length && file.unsignedByte(start + same) == METADATA_MARKER.charAt(same)) {
                same++;
            }
            if (same == length) {
                return start + length;
            }
        }
        throw new IOException("it has no metadata at its end (expected: a complete file, not compressed)");
    }

    private GeoData readTree() throws IOException {
        for (int depth = 0; ipv6 && depth < IPV4_DEPTH && ipv4Root < nodeCount; depth++) {
            ipv4Root = child(ipv4Root, 0);
        }
        visit(ipv4Root, false, 0, 0, 0);
        if (ipv6) {
            visit(0, true, 0, 0, 0);
        }
        GeoData result = data.build();
        if (Arrays.stream(FIELDS).noneMatch(result::has)) {
            throw new IOException("it has no countries, continents or AS numbers");
        }
        return result;
    }

    /** Adds the networks under a pointer in ascending order. A pointer is a node, nothing, or a record. */
    private void visit(long pointer, boolean inIpv6, long high, long low, int depth) throws IOException {
        if (pointer > nodeCount) {
            add(new Block(inIpv6, high, low, depth), pointer);
            return;
        }
        // The IPv4 networks are also linked under ::ffff:0:0/96 and other prefixes.
        if (pointer == nodeCount || (inIpv6 && pointer == ipv4Root)) {
            return;
        }
        if (depth == (inIpv6 ? 128 : 32) || visitsLeft-- == 0) {
            throw new IOException("its search tree has a loop");
        }
        long bit = Long.MIN_VALUE >>> (depth % Long.SIZE);
        visit(child(pointer, 0), inIpv6, high, low, depth + 1);
        visit(
                child(pointer, 1),
                inIpv6,
                depth < Long.SIZE ? high | bit : high,
                depth < Long.SIZE ? low : low | bit,
                depth + 1);
    }

    private long child(long node, int side) throws IOException {
        long start = node * recordBits / 4;
        if (recordBits != 28) {
            int bytes = recordBits / Byte.SIZE;
            return file.number(start + (long) side * bytes, bytes);
        }
        // The middle byte has the four high bits of each side.
        long highBits = (file.unsignedByte(start + 3) >> (side == 0 ? 4 : 0)) & 0xf;
        return (highBits << 24) | file.number(start + 4L * side, 3);
    }

    private void add(Block block, long pointer) throws IOException {
        int slot = (int) (pointer % CACHED_RECORDS);
        int first = slot * FIELDS.length;
        if (cachedPointers[slot] != pointer) {
            MmdbRecord record = MmdbRecord.of(decoder.map(pointer - nodeCount - SEPARATOR_BYTES));
            for (int i = 0; i < FIELDS.length; i++) {
                cachedValues[first + i] = record.value(FIELDS[i]);
            }
            cachedPointers[slot] = pointer;
        }
        for (int i = 0; i < FIELDS.length; i++) {
            data.add(block, FIELDS[i], cachedValues[first + i]);
        }
    }
}
