package io.millrace.proxy.feature.gtm;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.gtm.answer.AddressPoolStatus;
import io.millrace.gtm.manager.TrafficStatus;
import io.millrace.gtm.model.GtmService;
import io.millrace.gtm.model.PoolRole;
import io.millrace.gtm.model.TrafficOverride;
import io.millrace.gtm.server.DnsCounter;
import io.millrace.gtm.server.DnsServer;
import io.millrace.proxy.config.value.IpLiteral;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Builds the traffic manager's reports from one snapshot of its status. It waits for no other thread. */
@NullMarked
public final class GtmReporter {

    /** The most entries of a list inside an entry of a page. */
    private static final int MAX_NESTED = 20;

    private static final int MAX_OVERRIDES = 100;

    /** Selects a page. {@code filter} is text that the names must contain, in any case. */
    public record Page(String filter, int offset, int limit) {

        boolean matches(String name) {
            return filter.isEmpty() || name.toLowerCase(Locale.ROOT).contains(filter.toLowerCase(Locale.ROOT));
        }

        <T, R> List<R> of(List<T> all, Predicate<T> normal, Function<T, R> report) {
            List<T> ordered = new ArrayList<>();
            List<T> rest = new ArrayList<>();
            all.forEach(each -> (normal.test(each) ? rest : ordered).add(each));
            ordered.addAll(rest);
            return ordered.stream().skip(offset).limit(limit).map(report).toList();
        }
    }

    /** One page of services. */
    public record GtmServices(
            @JsonPropertyDescription("Services that match the filter, on all pages")
            int total,

            @JsonPropertyDescription("Those with a problem or a pin first, then in file order")
            List<GtmServiceReport> services) {}

    /** One page of address pools. */
    public record AddressPools(
            @JsonPropertyDescription("Pools that match the filter, on all pages")
            int total,

            @JsonPropertyDescription("Those with a problem or an override first, then in file order")
            List<AddressPoolReport> pools) {}

    private final ActiveGtm gtm;
    private final TrafficStatus status;

    public GtmReporter(ActiveGtm gtm) {
        this.gtm = gtm;
        this.status = gtm.manager().status();
    }

    public GtmReport summary() {
        DnsServer server = gtm.server();
        List<TrafficOverride> overrides = status.overrides();
        return new GtmReport(
                server.addresses().stream().map(IpLiteral::textWithPort).toList(),
                gtm.config().server().domains().size(),
                status.table().pools().size(),
                status.services().size(),
                status.table().policies().size(),
                (int) status.table().policies().stream()
                        .filter(policy -> policy.role() == PoolRole.BACKUP)
                        .count(),
                server.count(DnsCounter.UDP_QUERIES) + server.count(DnsCounter.TCP_QUERIES),
                server.count(DnsCounter.RATE_LIMIT_DROPPED) + server.count(DnsCounter.RATE_LIMIT_SLIPPED),
                GtmProblems.of(status),
                overrides.stream()
                        .skip(Math.max(0, overrides.size() - MAX_OVERRIDES))
                        .map(GtmOverrideReport::of)
                        .toList());
    }

    public GtmServices services(Page page) {
        List<GtmService> matching = status.services().stream()
                .filter(service -> page.matches(service.name()))
                .toList();
        Set<String> abnormal = status.table().policies().stream()
                .filter(policy -> !GtmServiceReport.isNormal(policy))
                .map(policy -> policy.id().service())
                .collect(Collectors.toSet());
        return new GtmServices(
                matching.size(),
                page.of(
                        matching,
                        service -> !abnormal.contains(service.name()),
                        service -> GtmServiceReport.of(service, status, MAX_NESTED)));
    }

    /** A pool also matches the filter by one of its addresses. */
    public AddressPools pools(Page page) {
        List<AddressPoolStatus> matching = status.table().pools().stream()
                .filter(pool -> page.matches(pool.name())
                        || pool.addresses().stream()
                                .anyMatch(each -> page.matches(each.address().text())))
                .toList();
        return new AddressPools(
                matching.size(),
                page.of(
                        matching,
                        pool -> pool.addresses().stream().allMatch(AddressPoolReport::isNormal),
                        pool -> AddressPoolReport.of(pool, MAX_NESTED)));
    }

    /** With all policies and sources. */
    public GtmServiceReport service(GtmService service) {
        return GtmServiceReport.of(service, status, Integer.MAX_VALUE);
    }

    /** With all addresses. */
    public static AddressPoolReport pool(AddressPoolStatus pool) {
        return AddressPoolReport.of(pool, Integer.MAX_VALUE);
    }
}
