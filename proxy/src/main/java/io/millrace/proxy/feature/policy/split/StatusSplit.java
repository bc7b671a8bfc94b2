package io.millrace.proxy.feature.policy.split;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.policy.ConnectionAction;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.LocalAction;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.ProxyAction;
import io.millrace.proxy.traffic.policy.Request;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A split with {@code status} members. They take their share before a pool is chosen, so it does not depend on health,
 * sticky sessions or the cache.
 */
@NullMarked
final class StatusSplit implements LocalAction, ConnectionAction.Chooser {

    private record Share(LocalResponse response, int weight, PolicyCounter chosen) {}

    private final Share[] shares;
    private final Split pools;
    private final long poolWeight;
    private final long totalWeight;
    private final SplitSequence sequence;

    StatusSplit(SplitConfig config, Split pools, PolicyScope scope) {
        this.shares = config.statuses().stream()
                .map(share -> new Share(
                        LocalResponse.error(share.status(), "no backend for this request")
                                .build(),
                        share.weight(),
                        scope.counter("split", "status_" + share.status())))
                .toArray(Share[]::new);
        this.pools = pools;
        this.poolWeight =
                config.shares().stream().mapToLong(SplitConfig.Share::weight).sum();
        this.totalWeight =
                poolWeight + Arrays.stream(shares).mapToLong(Share::weight).sum();
        this.sequence = scope.keep(StatusSplit.class, SplitSequence.class, SplitSequence::new);
    }

    @Override
    public Decision apply(Request request) {
        Share share = at(sequence.next());
        if (share == null) {
            return Decision.CONTINUE;
        }
        request.record(share.chosen());
        return share.response();
    }

    @Override
    public @Nullable ProxyAction otherwise() {
        return poolWeight == 0 ? null : pools;
    }

    @Override
    public @Nullable Pool pool(Client client) {
        Share share = at(sequence.next());
        if (share == null) {
            return pools.pool(client);
        }
        share.chosen().increment();
        return null;
    }

    @Override
    public @Nullable Pool poolOfFlow(int hash) {
        // With the same key, the pools would get only a part of its range.
        return at(Long.reverse(hash)) == null ? pools.poolOfFlow(hash) : null;
    }

    @Override
    public List<PoolRef> pools() {
        return pools.pools();
    }

    /** Null when it is the pools' turn. */
    private @Nullable Share at(long key) {
        long rest = Split.spread(key, totalWeight);
        for (Share share : shares) {
            rest -= share.weight();
            if (rest < 0) {
                return share;
            }
        }
        return null;
    }
}
