package io.millrace.proxy.feature.policy.split;

import io.millrace.proxy.config.policy.ActionConfig;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The action {@code split}: pools that share a route's requests by weight. At least one weight is above 0. */
@NullMarked
record SplitConfig(List<Share> shares) implements ActionConfig {

    /** One pool of a split. */
    public record Share(String pool, int weight) {}

    SplitConfig {
        shares = List.copyOf(shares);
    }

    @Override
    public List<String> pools() {
        return shares.stream().map(Share::pool).toList();
    }

    @Override
    public String describe() {
        return shares.stream()
                .map(share -> "pool " + share.pool() + " weight " + share.weight())
                .collect(Collectors.joining(", ", "split: ", ""));
    }
}
