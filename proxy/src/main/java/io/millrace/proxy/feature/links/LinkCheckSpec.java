package io.millrace.proxy.feature.links;

import io.millrace.healthcheck.link.QualityLimits;
import io.millrace.healthcheck.probe.IcmpPermit;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.verdict.CheckTiming;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Portions;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.ProbeTypes;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of a link's own {@code health-check}. */
@NullMarked
final class LinkCheckSpec {

    private enum Type {
        TCP,
        ICMP
    }

    private static final int JITTER_PERCENT = 10;

    private static final Key<Type> TYPE = Key.required("type", Scalars.oneOf(Type.class), "Type of check");
    private static final Key<InetAddress> ADDRESS =
            Key.required("address", ProbeTypes.address(), "Address to check over the link, such as the far router's");
    private static final Key<Integer> PORT =
            Key.optional("port", Scalars.whole(1, 65_535), "none", "Port to connect to; required (tcp)");
    private static final Key<Duration> INTERVAL = Key.withDefault(
            "interval", Scalars.duration("50ms", "1h"), "200ms", "Time between the starts of two checks");
    private static final Key<Duration> TIMEOUT =
            Key.withDefault("timeout", Scalars.duration("10ms", "1m"), "300ms", "Timeout for one check");
    private static final Key<Integer> RISE =
            Key.withDefault("rise", Scalars.whole(1, 100), "2", "Consecutive passes that start the hold-down");
    private static final Key<Integer> FALL =
            Key.withDefault("fall", Scalars.whole(1, 100), "3", "Consecutive failures that mark the link DOWN");
    private static final Key<Integer> MAX_LOSS = Key.optional(
            "max-loss", Portions.percent(1, 50), "none", "Share of lost checks above which the link is degraded");
    // A check that takes as long as Egress.RETRANSMISSION counts as lost.
    private static final Key<Duration> MAX_DELAY = Key.optional(
            "max-delay",
            Scalars.duration("1ms", "999ms"),
            "none",
            "Median round trip of the checks above which the link is degraded");

    static final Key<Values> HEALTH_CHECK = Key.optional(
            "health-check",
            new Section(List.of(TYPE, ADDRESS, PORT, INTERVAL, TIMEOUT, RISE, FALL, MAX_LOSS, MAX_DELAY)),
            "none",
            "The link's own check, in addition to the endpoints' checks. If it fails, the link is DOWN for all zones");

    private LinkCheckSpec() {}

    static void check(Values link, Reading reading) {
        Values check = link.of(HEALTH_CHECK);
        if (check == null) {
            return;
        }
        Type type = check.of(TYPE);
        if (type == Type.TCP && !check.says(PORT)) {
            reading.refuse(link.located(HEALTH_CHECK).spot(), Section.missing(PORT));
        }
        if (type == Type.ICMP && check.says(PORT)) {
            reading.refuse(
                    check.located(PORT).spot(), "port is for tcp checks (expected: type tcp, or the key left out)");
        }
        String refusal = type == Type.ICMP ? IcmpPermit.refusalOrNull() : null;
        if (refusal != null) {
            reading.refuse(check.located(TYPE).spot(), refusal);
        }
        InetAddress address = check.of(ADDRESS);
        if (address != null && !LinkRules.reaches(link, address)) {
            reading.refuse(
                    check.located(ADDRESS).spot(),
                    "the link cannot reach this address (expected: the address family of one of its source addresses)");
        }
        Duration maxDelay = check.of(MAX_DELAY);
        Duration timeout = check.of(TIMEOUT);
        if (maxDelay != null && timeout != null && maxDelay.compareTo(timeout) >= 0) {
            reading.refuse(
                    check.located(MAX_DELAY).spot(),
                    "the check would time out first (expected: less than its timeout of " + timeout.toMillis()
                            + "ms, or a longer timeout)");
        }
    }

    static QualityLimits limits(Values link) {
        Values check = link.of(HEALTH_CHECK);
        return check == null ? QualityLimits.NONE : new QualityLimits(check.of(MAX_LOSS), check.of(MAX_DELAY));
    }

    static @Nullable Check build(Values link) {
        Values check = link.of(HEALTH_CHECK);
        if (check == null) {
            return null;
        }
        Duration interval = check.of(INTERVAL);
        InetSocketAddress address =
                new InetSocketAddress(check.of(ADDRESS), Objects.requireNonNullElse(check.of(PORT), 0));
        return new Check(
                check.of(TYPE) == Type.TCP ? new Probe.Tcp() : new Probe.Icmp(),
                new Target(address, null, null, Target.ProxyHeader.NONE),
                new CheckTiming(
                        interval,
                        check.of(TIMEOUT),
                        check.of(RISE),
                        check.of(FALL),
                        JITTER_PERCENT,
                        interval,
                        interval));
    }
}
