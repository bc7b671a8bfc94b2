package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.ConnectionLimitConfig;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.NetworkList;
import io.millrace.proxy.config.value.Rate;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of a listener's {@code connection-limit}. */
@NullMarked
final class ConnectionLimitSpec {
    private static final Key<Integer> MAX = Key.optional(
            "max", Scalars.whole(1, ConfigSpec.MAX_CONNECTIONS), "no limit", "Open connections of one client");
    private static final Key<Rate> RATE = Key.optional(
            "rate", Rate.type("connections"), "no limit", "New connections of one client; that many may come at once");
    private static final Key<String> GROUP = Key.optional(
            "group", Scalars.name("a group"), "none", "Count together with the other listeners of this group");
    private static final Key<List<Located<Cidr>>> EXCEPT = Key.optional(
            "except", NetworkList.ofBlocks(0, 20_000), "none", "Client addresses or CIDR blocks without a limit");

    static final Key<Values> KEY = Key.optional(
            "connection-limit",
            new Section(List.of(MAX, RATE, GROUP, EXCEPT)),
            "none",
            "Close new connections of a client address (IPv6 by /64) that has too many, or opens them too fast");

    private ConnectionLimitSpec() {}

    static void check(Located<Values> limit, Reading reading) {
        if (!limit.value().says(MAX) && !limit.value().says(RATE)) {
            reading.refuse(limit.spot(), "no limit (expected: max, rate or both)");
        }
    }

    static @Nullable ConnectionLimitConfig build(Values listener) {
        Values limit = listener.of(KEY);
        if (limit == null) {
            return null;
        }
        String group = limit.says(GROUP) ? "group " + limit.of(GROUP) : "listener " + listener.of(ListenerSpec.NAME);
        return new ConnectionLimitConfig(
                limit.of(MAX),
                limit.of(RATE),
                group,
                limit.items(EXCEPT).stream().map(Located::value).toList());
    }
}
