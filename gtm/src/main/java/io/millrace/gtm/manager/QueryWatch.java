package io.millrace.gtm.manager;

import io.millrace.gtm.answer.AnswerTable;
import io.millrace.gtm.answer.Catalog;
import io.millrace.gtm.model.PolicyId;
import io.millrace.gtm.zone.ServiceQuery;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Notes the first query that each of a few policies gets. It costs a query nothing while no policy is watched.
 *
 * <p>Threading: any thread.
 */
@NullMarked
public final class QueryWatch {

    private final LongSupplier nanoClock;
    private final Map<PolicyId, OptionalLong> watched = new ConcurrentHashMap<>();
    private volatile Predicate<InetAddress> ignored = resolver -> false;

    QueryWatch(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** Watches a policy from now on, and forgets its earlier queries. */
    public void watch(PolicyId policy) {
        watched.put(policy, OptionalLong.empty());
    }

    public void unwatch(PolicyId policy) {
        watched.remove(policy);
    }

    /** Sets the resolvers whose queries do not count. The test runs on the threads of the DNS server. */
    public void ignore(Predicate<InetAddress> resolvers) {
        ignored = resolvers;
    }

    /** When a watched policy got its first query, on the manager's monotonic clock. */
    public OptionalLong firstQueryNanos(PolicyId policy) {
        return watched.getOrDefault(policy, OptionalLong.empty());
    }

    void onQuery(AnswerTable table, Catalog.IndexedService service, ServiceQuery query) {
        if (watched.isEmpty()) {
            return;
        }
        PolicyId policy = table.policy(service, query).id();
        OptionalLong first = watched.get(policy);
        if (first != null && first.isEmpty() && !ignored.test(resolver(query))) {
            watched.replace(policy, first, OptionalLong.of(nanoClock.getAsLong()));
        }
    }

    private static InetAddress resolver(ServiceQuery query) {
        ServiceQuery direct = Objects.requireNonNullElse(query.resolver(), query);
        byte[] bits = ByteBuffer.allocate(16)
                .putLong(direct.high())
                .putLong(direct.low())
                .array();
        try {
            return InetAddress.getByAddress(direct.ipv6() ? bits : Arrays.copyOf(bits, 4));
        } catch (UnknownHostException wrongLength) {
            throw new IllegalStateException(wrongLength);
        }
    }
}
