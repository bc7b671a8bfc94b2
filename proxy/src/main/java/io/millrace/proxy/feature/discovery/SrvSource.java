package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.name.FamilyChoice;
import io.millrace.healthcheck.name.NamePolicy;
import io.millrace.healthcheck.probe.Fallback;
import io.millrace.proxy.config.spec.PoolSpec;
import io.millrace.proxy.net.loop.NanoClock;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.AAAARecord;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** Polls SRV records, and resolves their targets. Each priority becomes a zone, with its rank as the tier. */
@NullMarked
final class SrvSource implements EndpointSource {
    /** How many possibly cut responses in a row must lack a record before it counts as removed. */
    static final int CUT_RESPONSES_TO_REMOVE = 30;

    /** While a record is in doubt, so that those responses take 20 s. */
    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(20) / CUT_RESPONSES_TO_REMOVE;

    private record SrvTarget(Name name, int port) {}

    /** After a failed lookup of the other family, so that a server that drops AAAA queries delays few polls. */
    private static final long FALLBACK_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** @param missed the responses since the last one that had it */
    private record Seen(SRVRecord record, int missed) {}

    /** @param others the addresses of the family that is not preferred */
    private record Resolved(List<InetAddress> addresses, List<InetAddress> others, long untilNanos) {}

    private final SourceConfig.OfSrv config;
    private final Duration confirmEvery;
    private final DnsQueries dns;
    private Map<SrvTarget, Seen> records = Map.of();
    private Map<Name, Resolved> hosts = Map.of();
    private Map<Name, FamilyChoice> familyChoices = Map.of();
    private Map<InetSocketAddress, Fallback> fallbacks = Map.of();
    private long dueNanos;
    private long fallbackDueNanos = NanoClock.now();

    SrvSource(SourceConfig.OfSrv config, Duration confirmEvery) {
        this.config = config;
        this.confirmEvery = confirmEvery;
        this.dns = new DnsQueries(config.servers(), config.dns().timeout());
    }

    @Override
    public long pauseNanos() {
        return dueNanos - NanoClock.now();
    }

    @Override
    public List<Instance> next() throws IOException {
        long beganNanos = NanoClock.now();
        DnsQueries.DnsResponse response = dns.ask(Name.fromString(config.name(), Name.root), Type.SRV);
        List<Record> answers = response.message().getSection(Section.ANSWER);
        Map<SrvTarget, Seen> next = new HashMap<>();
        if (response.extent() != DnsQueries.Extent.COMPLETE && !answers.isEmpty()) {
            records.forEach((target, seen) -> next.put(target, new Seen(seen.record(), seen.missed() + 1)));
            next.values().removeIf(seen -> seen.missed() >= CUT_RESPONSES_TO_REMOVE);
        }
        for (Record answer : answers) {
            // The target "." means that there is no such service (RFC 2782).
            if (answer instanceof SRVRecord srv && !srv.getTarget().equals(Name.root)) {
                next.merge(
                        new SrvTarget(srv.getTarget(), srv.getPort()),
                        new Seen(srv, 0),
                        (old, added) -> old.missed() == 0
                                        && old.record().getPriority()
                                                < added.record().getPriority()
                                ? old
                                : added);
            }
        }
        EndpointSource.requireWithinLimit(next.size());
        hosts = resolve(next, response.message().getSection(Section.ADDITIONAL));
        records = next;
        // A tenth early, so that a TTL of one second shows a change within a second.
        long waitNanos = Math.min(confirmEvery.toNanos(), lifetimeNanos(answers)) / 10 * 9;
        boolean inDoubt = response.extent() == DnsQueries.Extent.UNKNOWN
                && next.values().stream().anyMatch(seen -> seen.missed() > 0);
        dueNanos = beganNanos + (inDoubt ? Math.min(waitNanos, RECHECK_NANOS) : waitNanos);
        return instances();
    }

    private long lifetimeNanos(List<Record> answers) {
        long ttlNanos = TimeUnit.SECONDS.toNanos(
                answers.stream().mapToLong(Record::getTTL).min().orElse(0));
        return Math.max(
                config.dns().minTtl().toNanos(),
                Math.min(ttlNanos, config.dns().maxTtl().toNanos()));
    }

    /** A target keeps its last addresses while its lookup fails. */
    private Map<Name, Resolved> resolve(Map<SrvTarget, Seen> targets, List<Record> additional) throws IOException {
        Map<Name, List<Record>> glue = additional.stream()
                .filter(each -> addressOf(each) != null)
                .collect(Collectors.groupingBy(Record::getName));
        Map<Name, Resolved> resolved = new HashMap<>();
        IOException failure = null;
        long giveUpNanos = NanoClock.now() + confirmEvery.toNanos();
        for (Map.Entry<SrvTarget, Seen> target : targets.entrySet()) {
            Name name = target.getKey().name();
            Resolved known = resolved.getOrDefault(name, hosts.get(name));
            try {
                if (glue.containsKey(name)) {
                    known = resolved(glue.get(name));
                } else if (known == null
                        || (target.getValue().missed() == 0 && NanoClock.now() - known.untilNanos() >= 0)) {
                    // Each lookup that fails takes its timeouts.
                    known = failure != null && NanoClock.now() - giveUpNanos >= 0 ? known : lookUp(name);
                }
            } catch (IOException e) {
                failure = new IOException("cannot resolve " + name + ": " + e.getMessage(), e);
            }
            if (known != null) {
                resolved.put(name, known);
            }
        }
        if (failure != null && resolved.isEmpty()) {
            throw failure;
        }
        return resolved;
    }

    private Resolved lookUp(Name name) throws IOException {
        NamePolicy.Families families = config.dns().families();
        List<Record> found = new ArrayList<>();
        for (int type :
                families == NamePolicy.Families.IPV6_FIRST ? List.of(Type.AAAA, Type.A) : List.of(Type.A, Type.AAAA)) {
            if (families == NamePolicy.Families.BOTH || found.stream().allMatch(each -> addressOf(each) == null)) {
                found.addAll(dns.ask(name, type).message().getSection(Section.ANSWER));
            } else {
                List<Record> others = fallbackOrNull(name, type);
                if (others == null) {
                    Resolved fresh = resolved(found);
                    Resolved before = hosts.get(name);
                    // The other family of a target that has moved belongs to its former server.
                    return before == null || Collections.disjoint(before.addresses(), fresh.addresses())
                            ? fresh
                            : new Resolved(fresh.addresses(), before.others(), fresh.untilNanos());
                }
                found.addAll(others);
            }
        }
        return resolved(found);
    }

    /** Null if the lookup fails, which does not make the target fail. */
    private @Nullable List<Record> fallbackOrNull(Name name, int type) {
        try {
            return NanoClock.now() - fallbackDueNanos < 0
                    ? null
                    : dns.ask(name, type).message().getSection(Section.ANSWER);
        } catch (IOException e) {
            fallbackDueNanos = NanoClock.now() + FALLBACK_PAUSE_NANOS;
            return null;
        }
    }

    private Resolved resolved(List<Record> found) {
        List<InetAddress> all = found.stream()
                .map(SrvSource::addressOf)
                .filter(Objects::nonNull)
                .distinct()
                .sorted(Comparator.comparing(InetAddress::getAddress, Arrays::compareUnsigned))
                .toList();
        List<InetAddress> wanted = all.stream()
                .filter(address -> switch (config.dns().families()) {
                    case IPV4_FIRST -> address instanceof Inet4Address;
                    case IPV6_FIRST -> !(address instanceof Inet4Address);
                    case BOTH -> true;
                })
                .toList();
        List<InetAddress> addresses = wanted.isEmpty() ? all : wanted;
        List<InetAddress> others = all.stream()
                .filter(address ->
                        !addresses.contains(address) && Instance.address(address.getHostAddress(), 1) != null)
                .toList();
        return new Resolved(addresses, others, NanoClock.now() + lifetimeNanos(found));
    }

    private static @Nullable InetAddress addressOf(Record record) {
        return record instanceof ARecord a
                ? a.getAddress()
                : record instanceof AAAARecord aaaa ? aaaa.getAddress() : null;
    }

    private List<Instance> instances() throws IOException {
        List<Integer> priorities = records.values().stream()
                .map(seen -> seen.record().getPriority())
                .distinct()
                .sorted()
                .toList();
        List<Instance> all = new ArrayList<>();
        Map<Name, FamilyChoice> nextChoices = new HashMap<>();
        Map<InetSocketAddress, Fallback> nextFallbacks = new HashMap<>();
        for (Seen seen : records.values()) {
            SRVRecord srv = seen.record();
            int port = Objects.requireNonNullElse(config.port(), srv.getPort());
            Resolved host = hosts.get(srv.getTarget());
            if (host == null) {
                continue;
            }
            FamilyChoice choice = nextChoices.computeIfAbsent(
                    srv.getTarget(), name -> familyChoices.getOrDefault(name, new FamilyChoice()));
            NamePolicy.Families families = config.dns().families();
            List<InetAddress> both = Stream.concat(host.addresses().stream(), host.others().stream())
                    .toList();
            boolean reversed =
                    choice.choose(families, both) != families && !host.others().isEmpty();
            boolean pair = !reversed && both.size() == 2 && host.others().size() == 1;
            InetSocketAddress named = Instance.address(srv.getTarget().toString(true), port);
            for (InetAddress each : reversed ? host.others() : host.addresses()) {
                InetSocketAddress address = Instance.address(each.getHostAddress(), port);
                if (address != null) {
                    Fallback fallback = pair
                            ? nextFallbacks.computeIfAbsent(
                                    address, own -> Fallback.at(host.others().getFirst(), fallbacks.get(own)))
                            : null;
                    // Weight 0 means a small share in an SRV record, and none in a pool.
                    all.add(new Instance(
                            address,
                            named != null && named.isUnresolved() ? named.getHostString() : null,
                            Math.max(1, srv.getWeight()),
                            "priority-" + srv.getPriority(),
                            Math.min(priorities.indexOf(srv.getPriority()), PoolSpec.MAX_TIER),
                            Instance.State.READY,
                            fallback));
                }
            }
            EndpointSource.requireWithinLimit(all.size());
        }
        familyChoices = nextChoices;
        fallbacks = nextFallbacks;
        return all;
    }
}
