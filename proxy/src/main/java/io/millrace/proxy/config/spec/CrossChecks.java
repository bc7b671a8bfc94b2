package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.config.schema.FeatureSpec;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The rules between values: names are unique and exist, addresses differ, the keys of a listener fit its protocol.
 *
 * <p>Values that were refused by their own type are left out, so that one mistake is one problem.
 */
public final class CrossChecks {
    private CrossChecks() {}

    public static void check(Values root, Reading reading) {
        Edits edits = Edits.of(root, reading);
        List<Located<Values>> listeners = present(root.items(ConfigSpec.LISTENERS));
        List<Located<Values>> pools = present(root.items(ConfigSpec.POOLS));
        List<Located<String>> poolNames = said(pools, PoolSpec.NAME);
        refuseRepeated("name", poolNames, Function.identity(), reading);
        refuseRepeated("name", said(listeners, ListenerSpec.NAME), Function.identity(), reading);
        ListenerChecks listenerChecks = new ListenerChecks(
                reading,
                poolNames,
                tlsPools(pools),
                proxyPools(pools),
                HashSpec.onRequests(pools),
                AffinitySpec.recognitions(pools));
        listenerChecks.check(listeners, edits);
        FastCgiPools.check(listeners, pools, edits, reading);
        Located<Values> admin = root.located(ConfigSpec.ADMIN);
        listenerChecks.checkAdmin(admin);
        List<FeatureSpec> features = Extensions.of(FeatureSpec.class);
        features.forEach(feature -> feature.binds(root).forEach(listenerChecks::checkDnsBind));
        AdminSpec.check(admin, reading);
        AccessLogSpec.check(listeners, reading);
        said(listeners, ListenerSpec.ACCESS).forEach(access -> AccessSpec.check(access, reading));
        said(listeners, ConnectionLimitSpec.KEY).forEach(limit -> ConnectionLimitSpec.check(limit, reading));
        Values node = root.of(ConfigSpec.NODE);
        edits.checkPools(node == null ? null : node.of(NodeSpec.ZONE), reading);
        AlarmSpec.check(present(root.items(ConfigSpec.ALARMS)), reading);
        DnsSpec.check(root.of(ConfigSpec.DNS), reading);
        ClusterSpec.check(root.of(ConfigSpec.CLUSTER), reading);
        BandwidthGroupSpec.check(root, listeners, reading);
        ZoneNetworks.check(pools, reading);
        UnixSocketSpec.check(node, listeners, pools, reading);
        PortlessChecks.check(listeners, pools, reading);
        features.forEach(feature -> feature.check(root, reading));
    }

    private static Set<String> tlsPools(List<Located<Values>> pools) {
        return namesOf(pools, pool -> pool.of(UpstreamSpec.TLS) != null);
    }

    private static Set<String> proxyPools(List<Located<Values>> pools) {
        return namesOf(pools, pool -> pool.of(UpstreamSpec.PROXY_PROTOCOL) == SendProxy.V1);
    }

    public static Set<String> namesOf(List<Located<Values>> pools, Predicate<Values> meant) {
        return pools.stream()
                .map(Located::value)
                .filter(meant)
                .map(pool -> pool.of(PoolSpec.NAME))
                .filter(Objects::nonNull)
                .collect(Collectors.toSet());
    }

    /** The items that were not refused as a whole. */
    public static <T> List<Located<T>> present(List<Located<T>> items) {
        for (Located<T> each : items) {
            if (each.value() == null) {
                return items.stream().filter(item -> item.value() != null).toList();
            }
        }
        return items;
    }

    /** What the items say under a key, as far as it was not refused. */
    public static <T> List<Located<T>> said(List<Located<Values>> items, Key<T> key) {
        List<Located<T>> values = new ArrayList<>();
        for (Located<Values> item : items) {
            if (item.value().says(key)) {
                values.add(item.value().located(key));
            }
        }
        return present(values);
    }

    /** Refuses every item after the first with the same identity; {@code written} is how an item reads in the file. */
    public static <T> void refuseRepeated(
            String what, List<Located<T>> items, Function<T, String> written, Reading reading) {
        Map<String, Spot> first = HashMap.newHashMap(items.size());
        for (Located<T> item : items) {
            String identity = written.apply(item.value());
            Spot before = first.putIfAbsent(identity, item.spot());
            if (before != null) {
                reading.refuse(
                        item.spot(),
                        new Refused("duplicate " + what, "once; first on " + reading.lineOf(before)),
                        identity);
            }
        }
    }
}
