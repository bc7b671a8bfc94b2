package io.millrace.proxy.node;

import io.millrace.healthcheck.ListDiff;
import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.UpstreamConfig;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.config.value.BitRate;
import io.millrace.proxy.config.value.PortRange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** What a reload changes, in words for the log. */
final class Changes {

    private Changes() {}

    /** One line for each listener and pool that came, went or is another one now. */
    static List<String> between(Config before, Config after) {
        List<String> lines = new ArrayList<>();
        compare(lines, before.listeners(), after.listeners(), ListenerConfig::name, Changes::describe);
        compare(lines, before.pools(), after.pools(), PoolConfig::name, Changes::describe);
        return lines;
    }

    private static <T> void compare(
            List<String> lines, List<T> before, List<T> after, Function<T, String> name, Function<T, String> describe) {
        ListDiff edit = ListDiff.byIdentity(before, after);
        Map<String, T> gone = new LinkedHashMap<>();
        edit.removed(before).forEach(each -> gone.put(name.apply(each), each));
        for (T each : edit.added(after)) {
            T earlier = gone.remove(name.apply(each));
            if (earlier == null) {
                lines.add("new " + describe.apply(each));
            } else if (!earlier.equals(each)) {
                lines.add("changed " + describe.apply(each));
            }
        }
        gone.values().forEach(each -> lines.add("removed " + describe.apply(each)));
    }

    static String describe(ListenerConfig listener) {
        return PortRange.texts(
                        listener.binds(),
                        listener.ranges(),
                        bind -> UnixAddress.isUnix(bind)
                                ? bind.getHostString()
                                : bind.getAddress().getHostAddress() + " port " + bind.getPort())
                .stream()
                .collect(Collectors.joining(
                        ", ",
                        "listener " + listener.name() + " (" + lowerCase(listener.protocol()) + ") on ",
                        extras(listener)));
    }

    private static String extras(ListenerConfig listener) {
        StringBuilder extras = new StringBuilder();
        if (listener.tls() != null) {
            extras.append(", certificates: ")
                    .append(listener.tls().certificates().size()
                            + listener.tls().managed().names().size());
        }
        if (listener.proxyProtocol() != null) {
            extras.append(", behind PROXY headers");
        }
        if (listener.bandwidthGroup() != null) {
            extras.append(", bandwidth group ")
                    .append(listener.bandwidthGroup().name())
                    .append(" at ")
                    .append(BitRate.format(listener.bandwidthGroup().bitsPerSecond()));
        }
        return extras.toString();
    }

    static String describe(PoolConfig pool) {
        String listed = pool.zones().stream()
                .filter(zone -> !pool.discovered() || !zone.endpoints().isEmpty())
                .map(zone -> zone.name() + " (" + lowerCase(zone.role()) + ") with "
                        + zone.endpoints().size())
                .collect(Collectors.joining(", "));
        String start = "pool " + pool.name() + spoken(pool.upstream()) + ": endpoints ";
        if (!pool.discovered()) {
            return start + "by zone: " + listed;
        }
        return start + "from discovery" + (listed.isEmpty() ? "" : ", and listed by zone: " + listed);
    }

    /** How its endpoints are spoken to, where that is not plain HTTP/1.1 or TCP. */
    private static String spoken(UpstreamConfig upstream) {
        List<String> words = new ArrayList<>();
        if (upstream.tls() != null) {
            words.add(upstream.tls().verify() ? "TLS" : "TLS, not verified");
        }
        if (upstream.protocol() != UpstreamProtocol.AUTO) {
            words.add(lowerCase(upstream.protocol()));
        }
        if (upstream.proxyProtocol() != SendProxy.OFF) {
            words.add("PROXY " + lowerCase(upstream.proxyProtocol()));
        }
        if (upstream.transparent()) {
            words.add("transparent");
        }
        return words.isEmpty() ? "" : " (" + String.join(", ", words) + ")";
    }

    /** A constant as the configuration writes it. */
    static String lowerCase(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
