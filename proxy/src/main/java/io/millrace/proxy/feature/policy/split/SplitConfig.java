package io.millrace.proxy.feature.policy.split;

import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.traffic.policy.ConnectionAction;
import io.millrace.proxy.traffic.policy.PolicyScope;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The action {@code split}: pools and statuses that share a route's traffic. At least one weight is above 0. */
@NullMarked
record SplitConfig(List<Share> shares, List<StatusShare> statuses) implements ConnectionAction {

    /** One pool of a split. */
    public record Share(String pool, int weight) {}

    /** A share that gets an error. */
    record StatusShare(int status, int weight) {}

    SplitConfig {
        shares = List.copyOf(shares);
        statuses = List.copyOf(statuses);
    }

    @Override
    public List<String> pools() {
        return shares.stream().map(Share::pool).toList();
    }

    @Override
    public String sample() {
        return "split: [ { pool: sample } ]";
    }

    @Override
    public String describe() {
        return Stream.concat(
                        shares.stream().map(share -> "pool " + share.pool() + " weight " + share.weight()),
                        statuses.stream().map(share -> "status " + share.status() + " weight " + share.weight()))
                .collect(Collectors.joining(", ", "split: ", ""));
    }

    @Override
    public Chooser compile(Function<String, PoolRef> pools, PolicyScope scope) {
        Split split = new Split(this, pools, scope);
        return statuses.isEmpty() ? split : new StatusSplit(this, split, scope);
    }
}
