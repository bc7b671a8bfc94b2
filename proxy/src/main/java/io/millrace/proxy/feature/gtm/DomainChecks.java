package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.zone.Domain;
import io.millrace.gtm.zone.NameServer;
import io.millrace.gtm.zone.Soa;
import io.millrace.gtm.zone.StaticRecord;
import io.millrace.gtm.zone.ZonesBuilder;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.CrossChecks;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** Feeds domains, records and service names to a {@link ZonesBuilder}, and reports what it rejects at its position. */
@NullMarked
final class DomainChecks {

    private final ZonesBuilder zones = new ZonesBuilder();
    private final List<Located<String>> serversWithoutAddresses = new ArrayList<>();
    /** The targets of NS, MX and SRV records, which must not be aliases (RFC 2181, 10.3; RFC 2782). */
    private final List<Located<String>> targets = new ArrayList<>();

    private final Set<String> staticCnames = new HashSet<>();
    private final Set<String> cnameServices;
    private final Reading reading;

    private DomainChecks(Set<String> cnameServices, Reading reading) {
        this.cnameServices = cnameServices;
        this.reading = reading;
    }

    /** {@code cnameServices} are the services that have a pool of host names. */
    static void check(
            List<Located<Values>> items,
            List<Located<String>> serviceNames,
            Set<String> cnameServices,
            Reading reading) {
        List<Values> domains = CrossChecks.present(items).stream()
                .map(Located::value)
                .filter(domain -> domain.of(DomainSpec.NAME) != null)
                .toList();
        DomainChecks checks = new DomainChecks(cnameServices, reading);
        domains.forEach(checks::addDomain);
        domains.forEach(checks::addRecords);
        // Names in a domain that was refused would all be reported as outside the domains.
        if (!domains.isEmpty() && domains.size() == items.size()) {
            domains.forEach(checks::addNameServers);
            checks.addServices(serviceNames);
            checks.warnOfAliasTargets();
        }
    }

    private void addDomain(Values domain) {
        String name = domain.of(DomainSpec.NAME);
        // Only the name and the TTL take part in the rules.
        Domain bare =
                new Domain(name, List.of(new NameServer(name, List.of())), ttl(domain), Soa.defaults(name), List.of());
        attempt(domain.located(DomainSpec.NAME).spot(), () -> zones.addDomain(bare));
    }

    private void addRecords(Values domain) {
        for (Located<Values> item : CrossChecks.present(domain.items(DomainSpec.RECORDS))) {
            for (Located<StaticRecord> record :
                    StaticRecordSpec.build(item.value(), domain.of(DomainSpec.NAME), ttl(domain), reading::refuse)) {
                attempt(record.spot(), () -> zones.addRecord(record.value()));
                if (record.value() instanceof StaticRecord.Cname cname) {
                    staticCnames.add(cname.name());
                } else if (record.value() instanceof StaticRecord.Mx mx) {
                    targets.add(new Located<>(mx.target(), record.spot()));
                } else if (record.value() instanceof StaticRecord.Srv srv) {
                    targets.add(new Located<>(srv.target(), record.spot()));
                }
            }
        }
    }

    private void addNameServers(Values domain) {
        List<Located<Values>> servers = CrossChecks.present(domain.items(DomainSpec.NAME_SERVERS));
        CrossChecks.refuseRepeated(
                "name server", CrossChecks.said(servers, DomainSpec.SERVER_NAME), Function.identity(), reading);
        for (Located<Values> item : servers) {
            Values server = item.value();
            String name = server.of(DomainSpec.SERVER_NAME);
            if (name == null) {
                continue;
            }
            targets.add(server.located(DomainSpec.SERVER_NAME));
            if (!server.says(DomainSpec.SERVER_ADDRESSES)) {
                serversWithoutAddresses.add(server.located(DomainSpec.SERVER_NAME));
            }
            for (Located<InetAddress> address : CrossChecks.present(server.items(DomainSpec.SERVER_ADDRESSES))) {
                attempt(address.spot(), () -> zones.addNameServerAddress(name, address.value()));
            }
        }
    }

    private void addServices(List<Located<String>> names) {
        for (Located<String> name : names) {
            attempt(name.spot(), () -> {
                zones.addService(name.value(), (query, answer) -> {});
                if (cnameServices.contains(name.value())) {
                    zones.checkCnameService(name.value());
                }
            });
        }
        for (Located<String> server : serversWithoutAddresses) {
            attempt(server.spot(), () -> zones.checkNameServer(server.value()));
        }
    }

    private void warnOfAliasTargets() {
        for (Located<String> target : targets) {
            if (staticCnames.contains(target.value()) || cnameServices.contains(target.value())) {
                reading.warn(
                        target.spot(),
                        target.value() + " can be answered with a CNAME, which clients need not follow from an NS, MX"
                                + " or SRV record (expected: a name with addresses)");
            }
        }
    }

    private static int ttl(Values domain) {
        return Objects.requireNonNullElse(domain.of(DomainSpec.TTL), Domain.DEFAULT_TTL_SECONDS);
    }

    private void attempt(Spot spot, Runnable step) {
        try {
            step.run();
        } catch (IllegalArgumentException rejected) {
            reading.refuse(spot, rejected.getMessage());
        }
    }
}
