package io.millrace.gtm.source;

import io.millrace.gtm.model.GeoField;
import io.millrace.gtm.model.QuerySource.Block;
import io.millrace.gtm.model.QuerySource.Geo;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** The AS number, country and continent of every address, as far as they are known. Methods that make new data may throw {@link GeoHeap.FullException}. */
@NullMarked
public final class GeoData {

    private static final int TABLES = 2 * GeoField.values().length;

    /** Knows nothing about any address. */
    public static final GeoData NONE = new Builder().build();

    private final RangeTable[] tables;

    private GeoData(IntFunction<RangeTable> table) {
        this.tables = IntStream.range(0, TABLES).mapToObj(table).toArray(RangeTable[]::new);
    }

    /** Whether this field is known for any address. */
    public boolean has(GeoField field) {
        return !table(field, false).isEmpty() || !table(field, true).isEmpty();
    }

    /** What is known about an address, the most specific fact first. */
    public List<Geo> locate(InetAddress address) {
        Block point = Block.of(address, 128);
        List<Geo> facts = new ArrayList<>();
        for (GeoField field : GeoField.values()) {
            RangeTable table = table(field, point.ipv6());
            int value = table.value(table.find(point.high(), point.low()));
            if (value != 0) {
                facts.add(new Geo(field, value));
            }
        }
        return facts;
    }

    /** This data, completed by {@code other} where a fact is missing. */
    public GeoData orElse(GeoData other) {
        return new GeoData(i -> tables[i].orElse(other.tables[i]));
    }

    /** Forgets all facts but these. The ranges get fewer and wider, so lookups are faster and ECS scopes shorter. */
    public GeoData retain(Set<Geo> wanted) {
        GeoField[] fields = GeoField.values();
        return new GeoData(i -> tables[i].filter(value -> wanted.contains(new Geo(fields[i / 2], value))));
    }

    RangeTable table(GeoField field, boolean ipv6) {
        return tables[index(field, ipv6)];
    }

    private static int index(GeoField field, boolean ipv6) {
        int first = switch (field) {
            case ASN -> 0;
            case COUNTRY -> 2;
            case CONTINENT -> 4;
        };
        return ipv6 ? first + 1 : first;
    }

    /** Collects the networks of a database, which come in ascending order within each family. */
    static final class Builder {
        private final RangeTable.Builder[] tables = new RangeTable.Builder[TABLES];

        Builder() {
            Arrays.setAll(tables, i -> new RangeTable.Builder(0));
        }

        /** A value of 0 means unknown. */
        void add(Block block, GeoField field, int value) {
            if (value != 0) {
                tables[index(field, block.ipv6())].add(block, value);
            }
        }

        GeoData build() {
            return new GeoData(i -> tables[i].build());
        }
    }
}
