package io.millrace.proxy.feature.links;

import io.millrace.proxy.config.LinkConfig;
import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Quantities;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.BitRate;
import io.millrace.proxy.config.value.MachineTypes;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Tag;

/** The keys of a link. {@link LinkRules} checks them against each other and against the zones. */
@NullMarked
final class LinkSpec {
    static final int MAX_LINKS = 256;
    private static final int MAX_SOURCES = 256;
    private static final long MAX_MARK = 0xffff_ffffL;
    private static final String MARK_EXPECTED = "a firewall mark 1.." + MAX_MARK + " such as 100 or 0x64";
    private static final Pattern HEX = Pattern.compile("0[xX][0-9A-Fa-f]{1,15}");

    static final Key<String> NAME =
            Key.required("name", Scalars.name("a link"), "Unique name, used by zones, logs and metrics");
    static final Key<List<Located<InetAddress>>> SOURCE = Key.optional(
            "source",
            new ListType<>("addresses", MachineTypes.IP, 1, MAX_SOURCES, true),
            "chosen by the kernel",
            "Source addresses of this machine. Connections spread over those of the endpoint's address family");
    static final Key<String> INTERFACE = Key.optional(
            "interface", MachineTypes.INTERFACE, "none", "Network interface or VRF to send through (SO_BINDTODEVICE)");
    static final Key<Integer> MARK = Key.optional(
            "mark",
            new ScalarType<>(
                    MARK_EXPECTED,
                    Set.of(Tag.INT, Tag.STR),
                    ConfigSchema.anyOf(Scalars.wholeSchema(1, MAX_MARK), Scalars.pattern(HEX.pattern())),
                    LinkSpec::mark),
            "none",
            "Firewall mark for policy routing (SO_MARK); needs CAP_NET_ADMIN or CAP_NET_RAW");
    static final Key<Long> BANDWIDTH = Key.optional(
            "bandwidth",
            BitRate.TYPE,
            "none",
            "Capacity in each direction. It weights the link and is not enforced as a limit");

    private static final Key<Duration> HOLD_DOWN = Key.withDefault(
            "hold-down",
            Scalars.duration("0s", "24h"),
            "10s",
            "How long a failed or degraded link must be good again before traffic returns; up to 8 times as long if it keeps failing");

    static final Section SECTION =
            new Section(List.of(NAME, SOURCE, INTERFACE, MARK, BANDWIDTH, HOLD_DOWN, LinkCheckSpec.HEALTH_CHECK));

    static final Key<List<Located<Values>>> LINKS = Key.optional(
            "links",
            ListType.of("links", SECTION, 0, MAX_LINKS),
            "none",
            "Ways out of this machine, which zones select with via");

    private LinkSpec() {}

    private static Integer mark(String text) throws Refused {
        long mark = HEX.matcher(text).matches()
                ? Long.decode(text.toLowerCase(Locale.ROOT))
                : Quantities.whole(text, MARK_EXPECTED);
        return (int) Scalars.inRange(mark, 1, MAX_MARK, MARK_EXPECTED);
    }

    static List<LinkConfig> build(Values root, Reading reading) {
        return root.items(LINKS).stream()
                .map(link -> link(link.value(), reading))
                .toList();
    }

    private static LinkConfig link(Values link, Reading reading) {
        return new LinkConfig(
                link.of(NAME),
                link.items(SOURCE).stream()
                        .map(source -> new LinkConfig.Setting<>(source.value(), reading.origin(source.spot())))
                        .toList(),
                setting(link, INTERFACE, reading),
                setting(link, MARK, reading),
                Objects.requireNonNullElse(link.of(BANDWIDTH), 0L),
                link.of(HOLD_DOWN),
                LinkCheckSpec.build(link),
                LinkCheckSpec.limits(link));
    }

    private static <T> LinkConfig.@Nullable Setting<T> setting(Values link, Key<T> key, Reading reading) {
        return link.says(key)
                ? new LinkConfig.Setting<>(
                        link.of(key), reading.origin(link.located(key).spot()))
                : null;
    }
}
