package io.millrace.proxy.feature.policy.split;

import io.millrace.proxy.backend.pool.KeyRule;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.config.HashConfig;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.policy.ConnectionAction;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.ProxyAction;
import io.millrace.proxy.traffic.policy.Request;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The action {@code split}: shares a route's requests between pools by weight.
 *
 * <p>A client with a sticky session stays with its pool. A pool with weight 0 gets nothing, so that a rollback reaches
 * everybody. A pool that cannot serve leaves its share to the others.
 */
@NullMarked
final class Split implements ProxyAction, ConnectionAction.Chooser {

    /** 2^64 divided by the golden ratio. Its multiples spread evenly, so even a few requests follow the weights. */
    private static final long STEP = 0x9E3779B97F4A7C15L;

    private record Share(PoolRef pool, int weight, PolicyCounter chosen) {}

    private final Share[] shares;
    private final @Nullable KeyRule clientKey;
    private final SplitSequence sequence;
    private final boolean sticky;

    Split(SplitConfig config, Function<String, PoolRef> pools, PolicyScope scope) {
        this.shares = config.shares().stream()
                .map(share ->
                        new Share(pools.apply(share.pool()), share.weight(), scope.counter("split", share.pool())))
                .filter(share -> share.weight() > 0)
                .toArray(Share[]::new);
        this.clientKey = Arrays.stream(shares)
                .map(share -> share.pool().get().keyRuleOrNull())
                .filter(rule -> rule != null && rule.on() != HashConfig.On.PATH && rule.on() != HashConfig.On.TARGET)
                .findFirst()
                .orElse(null);
        this.sticky = Arrays.stream(shares).anyMatch(share -> share.pool().get().affinityOrNull() != null);
        // Each reload compiles the route again. Starting over would favour the first pool.
        this.sequence = scope.keep(Split.class, SplitSequence.class, SplitSequence::new);
    }

    @Override
    public Pool pool(Request request) {
        Share share = choose(request);
        request.record(share.chosen());
        return share.pool().get();
    }

    @Override
    public Pool pool(Client client) {
        // Only the address can bring a connection back to the pool that has its session.
        Share share = at(sticky || clientKey != null ? client.sourceKey().hash() : sequence.next(), serving());
        share.chosen().increment();
        return share.pool().get();
    }

    @Override
    public Pool poolOfFlow(int hash) {
        return at(hash, serving()).pool().get();
    }

    @Override
    public List<PoolRef> pools() {
        return Arrays.stream(shares).map(Share::pool).toList();
    }

    private Share choose(Request request) {
        long serving = serving();
        for (int i = 0; i < shares.length; i++) {
            if (weight(i, serving) > 0
                    && request.owner().hasSession(shares[i].pool().get())) {
                return shares[i];
            }
        }
        // A pool that hashes on the client expects to see it again, so the same key chooses the pool.
        return at(clientKey == null ? sequence.next() : request.owner().hashKey(clientKey), serving);
    }

    /** One bit for each share whose pool can serve. */
    private long serving() {
        long serving = 0;
        for (int i = 0; i < shares.length; i++) {
            Pool pool = shares[i].pool().get();
            if (pool.canServe() || pool.awaitsChecks()) {
                serving |= 1L << i;
            }
        }
        return serving;
    }

    /** Maps a sequence number or a hash evenly to a number below {@code total}. */
    static long spread(long key, long total) {
        return (((STEP * key) >>> 32) * total) >>> 32;
    }

    /** The share for a key, among those that can serve, or among all if none can. */
    private Share at(long key, long serving) {
        long candidates = serving == 0 ? -1 : serving;
        long total = 0;
        for (int i = 0; i < shares.length; i++) {
            total += weight(i, candidates);
        }
        long rest = spread(key, total);
        int index = 0;
        while (rest >= weight(index, candidates)) {
            rest -= weight(index, candidates);
            index++;
        }
        return shares[index];
    }

    private int weight(int index, long candidates) {
        return (candidates & (1L << index)) == 0 ? 0 : shares[index].weight();
    }
}
