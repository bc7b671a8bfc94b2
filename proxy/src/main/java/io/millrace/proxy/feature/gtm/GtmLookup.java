package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.answer.AddressPoolStatus;
import io.millrace.gtm.manager.TrafficStatus;
import io.millrace.gtm.model.AccessPolicy;
import io.millrace.gtm.model.GtmService;
import io.millrace.gtm.model.PoolAddress;
import io.millrace.gtm.zone.DnsNames;
import io.millrace.proxy.config.schema.Nearest;
import io.millrace.proxy.control.admin.Problem;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Finds what a request names in the traffic manager's status. A miss is a 404 that suggests the nearest name. */
@NullMarked
public record GtmLookup(TrafficStatus status) {

    private static final int MAX_POLICIES_NAMED = 10;

    GtmService service(String name) throws Problem {
        GtmService service = status.service(dnsName(name));
        if (service == null) {
            throw unknown("service", name, status.services().stream().map(GtmService::name));
        }
        return service;
    }

    static AccessPolicy policy(GtmService service, String selector) throws Problem {
        AccessPolicy policy = service.findPolicy(selector);
        if (policy == null) {
            List<String> names = service.policies().stream()
                    .limit(MAX_POLICIES_NAMED)
                    .map(AccessPolicy::name)
                    .toList();
            throw new Problem(
                    HttpResponseStatus.NOT_FOUND,
                    "no such policy: " + selector + " (expected: a name such as " + String.join(", ", names)
                            + "; one of a policy's sources; or its position, from 1)");
        }
        return policy;
    }

    public AddressPoolStatus pool(String name) throws Problem {
        AddressPoolStatus pool = status.table().pool(name);
        if (pool == null) {
            throw unknown("address pool", name, status.table().pools().stream().map(AddressPoolStatus::name));
        }
        return pool;
    }

    /** Those of {@code pools} that contain a canonical address; at least one. */
    static List<AddressPoolStatus> containing(String address, List<AddressPoolStatus> pools) throws Problem {
        List<AddressPoolStatus> found = pools.stream()
                .filter(pool -> addresses(pool).anyMatch(address::equals))
                .toList();
        if (found.isEmpty()) {
            throw unknown("address", address, pools.stream().flatMap(GtmLookup::addresses));
        }
        return found;
    }

    private static Stream<String> addresses(AddressPoolStatus pool) {
        return pool.pool().addresses().stream().map(PoolAddress::text);
    }

    static String dnsName(String text) throws Problem {
        return normalized("name", text, DnsNames::normalize);
    }

    static String address(String text) throws Problem {
        return normalized("address", text, PoolAddress::canonical);
    }

    private static String normalized(String what, String text, UnaryOperator<String> normalize) throws Problem {
        try {
            return normalize.apply(text);
        } catch (IllegalArgumentException invalid) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, what + " \"" + text + "\": " + invalid.getMessage());
        }
    }

    private static Problem unknown(String what, String name, Stream<String> known) {
        String nearest = Nearest.of(name, known.toList());
        return new Problem(
                HttpResponseStatus.NOT_FOUND,
                "no such " + what + ": " + name + (nearest == null ? "" : " (did you mean " + nearest + "?)"));
    }
}
