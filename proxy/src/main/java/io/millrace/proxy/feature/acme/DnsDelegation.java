package io.millrace.proxy.feature.acme;

import io.millrace.gtm.zone.DnsNames;
import io.millrace.healthcheck.name.NamePolicy;
import io.millrace.proxy.backend.name.DnsExchange;
import io.millrace.proxy.feature.gtm.ActiveGtm;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xbill.DNS.CNAMERecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.ResolverConfig;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/**
 * Finds out whether the CA's query for a DNS-01 challenge ends at this node's DNS server. It blocks for its own
 * queries.
 */
@NullMarked
final class DnsDelegation {
    private static final Logger LOG = LoggerFactory.getLogger(DnsDelegation.class);
    private static final int MAX_CNAMES = 8;

    private DnsDelegation() {}

    /**
     * The name of the TXT record to publish for a certificate's name; null if DNS-01 does not apply. A wildcard has no
     * other challenge, so it gets the documented target even if no resolver shows its CNAME, as with split DNS.
     */
    static @Nullable String textOwner(String name, @Nullable ActiveGtm gtm, NamePolicy resolvers) {
        if (gtm == null) {
            return null;
        }
        String asked = Challenge.recordName(name);
        for (int step = 0; asked != null && step <= MAX_CNAMES; step++) {
            String owner = gtm.zones().textOwner(asked);
            if (owner != null) {
                return owner;
            }
            asked = cname(asked, resolvers);
        }
        String firstDomain = gtm.config().server().domains().get(0).name();
        return name.startsWith("*.") ? gtm.zones().textOwner(Challenge.recordName(firstDomain)) : null;
    }

    private static @Nullable String cname(String name, NamePolicy resolvers) {
        for (InetSocketAddress server : resolvers.servers().isEmpty() ? systemServers() : resolvers.servers()) {
            try {
                Name asked = Name.fromString(name, Name.root);
                Message response = DnsExchange.overUdpOrTcp(
                        Message.newQuery(Record.newRecord(asked, Type.CNAME, DClass.IN)), server, resolvers.timeout());
                for (Record answer : response.getSection(Section.ANSWER)) {
                    if (answer instanceof CNAMERecord cname && cname.getName().equals(asked)) {
                        return DnsNames.normalize(cname.getTarget().toString());
                    }
                }
                if (response.getRcode() == Rcode.NOERROR || response.getRcode() == Rcode.NXDOMAIN) {
                    return null;
                }
            } catch (IOException | IllegalArgumentException e) {
                LOG.debug("acme: no CNAME for {} from {}: {}", name, server, e.toString());
            }
        }
        return null;
    }

    private static List<InetSocketAddress> systemServers() {
        ResolverConfig.refresh();
        return ResolverConfig.getCurrentConfig().servers();
    }
}
