package io.millrace.gtm.source;

import com.maxmind.db.CHMCache;
import com.maxmind.db.DatabaseRecord;
import com.maxmind.db.InvalidNetworkException;
import com.maxmind.db.Networks;
import com.maxmind.db.Reader;
import io.millrace.gtm.model.GeoField;
import io.millrace.gtm.model.QuerySource.Block;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * Reads a whole MaxMind DB file into {@link GeoData}.
 *
 * <p>Limits: the file is in the heap while it is read, and is refused unless it fits there with the result.
 */
@NullMarked
public final class MmdbFile {

    private static final GeoField[] FIELDS = GeoField.values();

    private MmdbFile() {}

    /** Blocks while it reads. The message of the exception names the problem but not the file. */
    public static GeoData read(Path file) throws IOException {
        if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
            throw new IOException("not a readable file");
        }
        try {
            GeoHeap.require(Files.size(file));
            // Not memory-mapped: an update that truncates the file in place would fault the reader.
            try (Reader reader = new Reader(file.toFile(), Reader.FileMode.MEMORY, new CHMCache())) {
                return read(
                        reader.networks(MmdbRecord.class), reader.getMetadata().nodeCount());
            }
        } catch (GeoHeap.FullException e) {
            throw new IOException(e.getMessage(), e);
        } catch (IOException | InvalidNetworkException | RuntimeException damaged) {
            throw new IOException("not a usable MMDB file: " + damaged.getMessage(), damaged);
        }
    }

    /** The networks come in ascending order. */
    private static GeoData read(Networks<MmdbRecord> networks, long nodes) throws IOException {
        GeoData.Builder data = new GeoData.Builder();
        for (long count = 0; networks.hasNext(); count++) {
            // A tree has one more leaf than nodes.
            if (count > 8 * nodes) {
                throw new IOException("its search tree has a loop");
            }
            DatabaseRecord<MmdbRecord> next = networks.next();
            Block block = Block.of(next.network().ipAddress(), next.network().prefixLength());
            for (GeoField field : FIELDS) {
                data.add(block, field, next.data().value(field));
            }
        }
        GeoData result = data.build();
        if (Arrays.stream(FIELDS).noneMatch(result::has)) {
            throw new IOException("it has no countries, continents or AS numbers");
        }
        return result;
    }
}
