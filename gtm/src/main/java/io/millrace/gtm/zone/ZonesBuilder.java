package io.millrace.gtm.zone;

import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Record;
import org.xbill.DNS.Type;

/**
 * Collects domains, then records and services, and enforces the rules between them. A method that rejects its argument
 * throws {@link IllegalArgumentException} with a message for the operator, so a caller can report each mistake where
 * it was made. Where domains are nested, a name belongs to the innermost.
 */
@NullMarked
public final class ZonesBuilder {

    /** With at most 256 records, this keeps any answer within the 64 KiB of a TCP message. */
    private static final int MAX_RRSET_BYTES = 48_000;

    /** The data of one name. */
    private static final class Owner {
        /** By type, then by record data, which drops duplicates. */
        final Map<Integer, Map<ByteBuffer, StaticRecord>> rrsets = new TreeMap<>();

        @Nullable
        ServiceResolver service;

        Collection<StaticRecord> rrset(int type) {
            return rrsets.getOrDefault(type, Map.of()).values();
        }

        boolean hasAddresses() {
            return rrsets.containsKey(Type.A) || rrsets.containsKey(Type.AAAA);
        }
    }

    private final Map<String, Domain> domains = new HashMap<>();
    private final Map<String, Owner> owners = new HashMap<>();

    /** Adds the SOA and NS records. The domain's other records and its name servers' addresses are added separately. */
    public void addDomain(Domain domain) {
        String name = DnsNames.normalize(domain.name());
        if (domains.putIfAbsent(name, domain) != null) {
            throw new IllegalArgumentException("duplicate domain " + name + " (expected: once)");
        }
        owners.put(name, new Owner());
    }

    /** Adds an address record with the TTL of the domain that contains the name server. */
    public void addNameServerAddress(String nameServer, InetAddress address) {
        Domain domain = domainOf(DnsNames.normalize(nameServer));
        if (domain == null) {
            throw new IllegalArgumentException("name server " + nameServer + " is outside the domains, so its addresses"
                    + " cannot be served (expected: the name alone)");
        }
        addRecord(new StaticRecord.Address(nameServer, domain.ttlSeconds(), address));
    }

    public void addRecord(StaticRecord record) {
        String name = DnsNames.normalize(record.name());
        Owner owner = owner(name);
        int type = DnsRecords.type(record);
        boolean taken = !owner.rrsets.isEmpty() || owner.service != null || domains.containsKey(name);
        if (owner.rrsets.containsKey(Type.CNAME) || (type == Type.CNAME && taken)) {
            throw cnameConflict(name);
        }
        if (owner.service != null && record instanceof StaticRecord.Address) {
            throw addressConflict(name);
        }
        checkFits(record, owner.rrset(type), Type.string(type) + " records of " + name);
        owner.rrsets
                .computeIfAbsent(type, unused -> new LinkedHashMap<>())
                .put(ByteBuffer.wrap(DnsRecords.data(record)), record);
    }

    public void addService(String serviceName, ServiceResolver resolver) {
        String name = DnsNames.normalize(serviceName);
        Owner owner = owner(name);
        if (owner.service != null) {
            throw new IllegalArgumentException("duplicate service " + name + " (expected: once)");
        }
        if (owner.rrsets.containsKey(Type.CNAME)) {
            throw cnameConflict(name);
        }
        if (owner.hasAddresses()) {
            throw addressConflict(name);
        }
        owner.service = resolver;
    }

    /** Rejects static records beside a service that can answer with a CNAME, which hides them (RFC 2181, 10.1). */
    public void checkCnameService(String serviceName) {
        String name = DnsNames.normalize(serviceName);
        List<String> types =
                owner(name).rrsets.keySet().stream().map(Type::string).toList();
        if (!types.isEmpty()) {
            throw new IllegalArgumentException(name + " can be answered with a CNAME, which hides its "
                    + String.join(" and ", types) + " records from resolvers (expected: those records at the CNAME's"
                    + " target or under another name, or only pools of IP addresses in this service)");
        }
    }

    /** Rejects a name server inside the domains that has no address, since resolvers could not reach it. */
    public void checkNameServer(String nameServer) {
        String name = DnsNames.normalize(nameServer);
        Owner owner = owners.get(name);
        if (domainOf(name) != null && (owner == null || (owner.service == null && !owner.hasAddresses()))) {
            throw new IllegalArgumentException("name server " + name + " is inside a served domain but has no address"
                    + " (expected: { name: " + name + ", addresses: [ ... ] })");
        }
    }

    Zones build() {
        Map<String, NegativeSoa> soas = new HashMap<>();
        domains.forEach((name, domain) -> soas.put(name, new NegativeSoa(DnsRecords.soa(domain))));
        Map<String, ZoneNode> missing = new HashMap<>();
        soas.forEach((name, soa) ->
                missing.put(name, new ZoneNode(DnsNames.toWire(name), soa, List.of(), null, null, false)));

        Map<String, ZoneNode> nodes = new HashMap<>();
        for (String owner : owners.keySet()) {
            // The ancestors exist too, as empty non-terminals.
            for (String name = owner; !nodes.containsKey(name) && apexOf(name) != null; name = parent(name)) {
                String apex = apexOf(name);
                ZoneNode node = compile(name, Objects.requireNonNull(soas.get(apex)));
                node.setFallback(Objects.requireNonNull(missing.get(apex)));
                nodes.put(name, node);
            }
        }
        nodes.forEach((name, node) -> node.setFallback(nodes.getOrDefault("*." + name, node.fallback())));
        return new Zones(nodes.values());
    }

    private ZoneNode compile(String name, NegativeSoa soa) {
        Owner owner = owners.getOrDefault(name, new Owner());
        List<Record> records = new ArrayList<>();
        Domain domain = domains.get(name);
        if (domain != null) {
            records.add(DnsRecords.soa(domain));
            domain.nameServers().forEach(server -> records.add(DnsRecords.ns(domain, server)));
        }
        for (int type : List.of(Type.CNAME, Type.TXT, Type.CAA, Type.MX, Type.SRV)) {
            owner.rrset(type).forEach(record -> records.add(DnsRecords.of(record)));
        }
        ServiceResolver resolver =
                owner.hasAddresses() ? new StaticAddresses(owner.rrset(Type.A), owner.rrset(Type.AAAA)) : owner.service;
        return new ZoneNode(DnsNames.toWire(name), soa, records, resolver, owner.service == null ? null : name, true);
    }

    private static void checkFits(StaticRecord record, Collection<StaticRecord> rrset, String what) {
        int bytes = DnsRecords.data(record).length;
        for (StaticRecord other : rrset) {
            if (other.ttlSeconds() != record.ttlSeconds()) {
                throw new IllegalArgumentException(
                        "the " + what + " differ in their TTL (expected: " + other.ttlSeconds() + "s for all of them)");
            }
            bytes += DnsRecords.data(other).length;
        }
        if (rrset.size() >= ServiceAnswer.MAX_ADDRESSES || bytes > MAX_RRSET_BYTES) {
            throw new IllegalArgumentException("the " + what + " are too large for one answer (expected: at most "
                    + ServiceAnswer.MAX_ADDRESSES + " records and " + MAX_RRSET_BYTES + " bytes)");
        }
    }

    private Owner owner(String name) {
        if (apexOf(name) == null) {
            throw new IllegalArgumentException(name + " is outside the domains (expected: a name in one of them)");
        }
        return owners.computeIfAbsent(name, unused -> new Owner());
    }

    private @Nullable Domain domainOf(String name) {
        return domains.get(apexOf(name));
    }

    private @Nullable String apexOf(String name) {
        for (String each = name; !each.isEmpty(); each = parent(each)) {
            if (domains.containsKey(each)) {
                return each;
            }
        }
        return null;
    }

    private static String parent(String name) {
        int dot = name.indexOf('.');
        return dot < 0 ? "" : name.substring(dot + 1);
    }

    private static IllegalArgumentException cnameConflict(String name) {
        return new IllegalArgumentException(name + " has a CNAME record and other data (expected: one CNAME record"
                + " alone, and none at the domain's own name)");
    }

    private static IllegalArgumentException addressConflict(String name) {
        return new IllegalArgumentException(
                name + " is a service and has static addresses (expected: no A or AAAA record beside a service)");
    }
}
