package io.millrace.gtm.wire;

import io.millrace.gtm.zone.ServiceAnswer;
import io.millrace.gtm.zone.ServiceQuery;
import io.millrace.gtm.zone.ServiceResolver;
import io.millrace.gtm.zone.ZoneNode;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;
import org.xbill.DNS.Type;

/** Asks a node for its addresses on behalf of the current query, and records the ECS scope of the result. */
@NullMarked
final class ServiceLookup {

    private final ServiceQuery ofResolver = new ServiceQuery();
    private final ServiceQuery ofSubnet = new ServiceQuery();
    private final ServiceAnswer answer = new ServiceAnswer();
    private final ClientSubnet subnet;
    private final Requester requester;
    private final SplittableRandom random;
    private boolean failed;

    ServiceLookup(ClientSubnet subnet, Requester requester, SplittableRandom random) {
        this.subnet = subnet;
        this.requester = requester;
        this.random = random;
    }

    /** The result is valid until the next call. It is empty for a node without addresses. */
    ServiceAnswer resolve(ZoneNode node, int type) {
        answer.clear();
        ServiceResolver resolver = node.resolver();
        if (resolver != null) {
            ServiceQuery.Type asked = switch (type) {
                case Type.A -> ServiceQuery.Type.A;
                case Type.AAAA -> ServiceQuery.Type.AAAA;
                default -> ServiceQuery.Type.OTHER;
            };
            long bits = random.nextLong();
            ServiceQuery question = ofResolver.set(asked, requester.ipv6(), requester.high(), requester.low(), bits);
            if (subnet.hasAddress()) {
                question = ofSubnet.set(asked, subnet.ipv6(), subnet.high(), subnet.low(), bits)
                        .viaResolver(ofResolver);
            }
            resolver.resolve(question, answer);
            subnet.requireScope(answer.scopeBits());
            failed |= answer.failed();
        }
        return answer;
    }

    /** Whether a service has had no answer since the last call. */
    boolean takeFailure() {
        boolean taken = failed;
        failed = false;
        return taken;
    }

    /** After an empty result. A service may have data after a switch of pools, so its own TTL is an upper bound. */
    int negativeTtlSeconds(ZoneNode node) {
        int zoneTtl = node.soa().ttlSeconds();
        return node.serviceName() == null ? zoneTtl : Math.min(zoneTtl, answer.ttlSeconds());
    }
}
