package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.BandwidthGroupConfig;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.BitRate;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of {@code bandwidth-groups}, and the key with which a listener joins one. */
@NullMarked
final class BandwidthGroupSpec {
    private static final Key<String> NAME =
            Key.required("name", Scalars.name("a bandwidth group"), "Unique name, used by listeners and metrics");
    private static final Key<Long> RATE =
            Key.required("rate", BitRate.TYPE, "Limit for all listeners of the group together, in each direction");

    static final Key<List<Located<Values>>> GROUPS = Key.optional(
            "bandwidth-groups",
            ListType.of("bandwidth groups", new Section(List.of(NAME, RATE)), 0, ConfigSpec.MAX_LISTENERS),
            "none",
            "Bandwidth limits that listeners share");
    static final Key<String> OF_LISTENER = Key.optional(
            "bandwidth-group",
            Scalars.name("a bandwidth group"),
            "none",
            "Bandwidth group whose rate this listener shares");

    private BandwidthGroupSpec() {}

    static void check(Values root, List<Located<Values>> listeners, Reading reading) {
        List<Located<String>> names = CrossChecks.said(CrossChecks.present(root.items(GROUPS)), NAME);
        CrossChecks.refuseRepeated("name", names, Function.identity(), reading);
        Set<String> known = new LinkedHashSet<>();
        names.forEach(name -> known.add(name.value()));
        Set<String> unused = new LinkedHashSet<>(known);
        for (Located<String> joined : CrossChecks.said(listeners, OF_LISTENER)) {
            unused.remove(joined.value());
            if (!known.contains(joined.value())) {
                Refused refused = known.isEmpty()
                        ? new Refused("unknown bandwidth group", "a name from the top-level key bandwidth-groups")
                        : Refused.unknown("bandwidth group", known);
                reading.refuse(joined.spot(), refused, joined.value());
            }
        }
        names.stream()
                .filter(name -> unused.contains(name.value()))
                .forEach(name -> reading.warn(
                        name.spot(),
                        "no listener is in this group (expected: bandwidth-group: " + name.value()
                                + " in a listener)"));
    }

    /** Null for a listener without a group. */
    static @Nullable BandwidthGroupConfig build(Values root, Values listener) {
        return root.items(GROUPS).stream()
                .map(Located::value)
                .filter(group -> group.of(NAME).equals(listener.of(OF_LISTENER)))
                .map(group -> new BandwidthGroupConfig(group.of(NAME), group.of(RATE)))
                .findFirst()
                .orElse(null);
    }
}
