package io.millrace.gtm.zone;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.CNAMERecord;
import org.xbill.DNS.Record;
import org.xbill.DNS.Type;

/** All names that the server answers for, in a hash table keyed by their wire format. Immutable. */
@NullMarked
public final class Zones {

    /** The most CNAME records that one answer follows. */
    public static final int MAX_CNAME_CHAIN = 16;

    /** Open addressing; at most half full. */
    private final @Nullable ZoneNode[] table;

    Zones(Collection<ZoneNode> nodes) {
        table = new ZoneNode[Integer.highestOneBit(Math.max(1, nodes.size())) * 4];
        for (ZoneNode node : nodes) {
            byte[] name = node.name();
            table[slot(name, 0, name.length)] = node;
        }
    }

    /**
     * Compiles the domains, and the services by their absolute names, which may be wildcards.
     *
     * @throws IllegalArgumentException if a name is invalid or outside the domains, or if records conflict
     */
    public static Zones of(List<Domain> domains, Map<String, ? extends ServiceResolver> services) {
        ZonesBuilder builder = new ZonesBuilder();
        domains.forEach(builder::addDomain);
        for (Domain domain : domains) {
            for (NameServer server : domain.nameServers()) {
                server.addresses().forEach(address -> builder.addNameServerAddress(server.name(), address));
            }
            domain.records().forEach(builder::addRecord);
        }
        services.forEach(builder::addService);
        return builder.build();
    }

    /**
     * Finds the node that answers for a name: its own, a wildcard (RFC 4592), or its zone's {@link ZoneNode#exists()
     * node for missing names}. Returns null outside the domains.
     *
     * @param name starts with the name in lower-case wire format, which has {@code length} bytes
     */
    public @Nullable ZoneNode find(byte[] name, int length) {
        for (int from = 0; name[from] != 0; from += name[from] + 1) {
            ZoneNode node = table[slot(name, from, length)];
            if (node != null) {
                return from == 0 ? node : node.fallback();
            }
        }
        return null;
    }

    /**
     * Returns the name of the service that answers address queries for {@code name}, through wildcards and static
     * CNAME records, or null. Throws as {@link DnsNames#normalize} does.
     */
    public @Nullable String serviceFor(String name) {
        byte[] wire = DnsNames.toWire(name);
        for (int step = 0; wire != null && step < MAX_CNAME_CHAIN; step++) {
            ZoneNode node = find(wire, wire.length);
            if (node == null) {
                return null;
            }
            if (node.serviceName() != null) {
                return node.serviceName();
            }
            wire = node.cnameTarget();
        }
        return null;
    }

    /**
     * The name at which {@link #withText} must publish what a client asks for at {@code name}: the end of its static CNAME
     * records. Null if that is outside the domains. Throws as {@link DnsNames#normalize} does.
     */
    public @Nullable String textOwner(String name) {
        String owner = DnsNames.normalize(name);
        for (int step = 0; step < MAX_CNAME_CHAIN; step++) {
            byte[] wire = DnsNames.toWire(owner);
            ZoneNode own = table[slot(wire, 0, wire.length)];
            if (own == null || own.cnameTarget() == null) {
                return find(wire, wire.length) == null ? null : owner;
            }
            owner = DnsNames.normalize(
                    ((CNAMERecord) own.records().get(0)).getTarget().toString());
        }
        return null;
    }

    /**
     * These zones with further TXT records, by a name that {@link #textOwner} has returned; other names are ignored. The
     * answers for all other names stay the same: unlike a static record, such a name hides no wildcard from its parents.
     */
    public Zones withText(Map<String, List<String>> texts) {
        if (texts.isEmpty()) {
            return this;
        }
        List<ZoneNode> nodes = new ArrayList<>();
        Arrays.stream(table).filter(Objects::nonNull).forEach(nodes::add);
        texts.forEach((name, values) -> {
            byte[] wire = DnsNames.toWire(name);
            ZoneNode found = find(wire, wire.length);
            if (found == null || !name.equals(textOwner(name))) {
                return;
            }
            ZoneNode own = table[slot(wire, 0, wire.length)];
            List<Record> records = new ArrayList<>(own == null ? List.of() : own.records());
            // All records of one set must have the same TTL (RFC 2181, section 5.2).
            long ttl = records.stream()
                    .filter(record -> record.getType() == Type.TXT)
                    .mapToLong(Record::getTTL)
                    .findFirst()
                    .orElse(0);
            values.forEach(value -> records.add(DnsRecords.of(new StaticRecord.Txt(name, (int) ttl, value))));
            ZoneNode node = new ZoneNode(
                    wire,
                    found.soa(),
                    records,
                    own == null ? null : own.resolver(),
                    own == null ? null : own.serviceName(),
                    true);
            node.setFallback(own == null ? found : own.fallback());
            nodes.remove(own);
            nodes.add(node);
        });
        return new Zones(nodes);
    }

    /** The slot that holds the name, or the empty one where it belongs. */
    private int slot(byte[] name, int from, int to) {
        int hash = 0;
        for (int i = from; i < to; i++) {
            hash = hash * 31 + name[i];
        }
        int slot = (hash * 0x9e3779b9) >>> (Integer.numberOfLeadingZeros(table.length) + 1);
        while (true) {
            ZoneNode node = table[slot];
            if (node == null || Arrays.equals(node.name(), 0, node.name().length, name, from, to)) {
                return slot;
            }
            slot = (slot + 1) & (table.length - 1);
        }
    }
}
