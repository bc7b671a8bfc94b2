package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.RouteOrder;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.tls.BackendTrust;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * Builds one route, pool or listener from a map with the keys of the file, under the rules of the file. No text is
 * parsed as YAML, no variable is expanded and no file can be named. Text for a template needs {@link #literal}.
 */
@NullMarked
public final class Fragments {

    /** A fragment that breaks a rule. The message names the key and what was expected. */
    public static final class InvalidException extends Exception {
        public InvalidException(String message) {
            super(message, null, false, false);
        }
    }

    /**
     * The operator's keys for all pools or listeners of a feature. Two are equal if they have the same effect.
     *
     * @param effect what they build by themselves
     */
    public record Defaults(Values values, Record effect) {

        public static Defaults ofPools(Values values) {
            return new Defaults(values, PoolSpec.build(PoolSpec.discovering(values, SPOT), true, false, null));
        }

        public static Defaults ofListeners(Values values) {
            return new Defaults(values, listener("", List.of(), Protocol.HTTP, values));
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Defaults that && effect.equals(that.effect);
        }

        @Override
        public int hashCode() {
            return effect.hashCode();
        }
    }

    private static final Optional<Mark> MARK = Optional.of(new Mark("", 0, 0, 0, new int[0], 0));
    private static final Spot SPOT = new Spot("", 0, 0, "");

    private Fragments() {}

    /** Escapes the {@code %{...}} variables of headers, hosts and locations. */
    public static String literal(String text) {
        return text.replace("%", "%%");
    }

    /** These keys of a pool, for the defaults of {@link #pool}. */
    public static Section poolKeys(String... names) {
        return PoolSpec.SECTION.only(Set.of(names));
    }

    /** A route for a listener in file order. An asterisk in its path is literal. The caller supplies the pools that it names. */
    public static RouteConfig route(Map<String, ?> keys, PathForm form) throws InvalidException {
        Reading reading = Reading.untrusted();
        Located<Values> route = new Located<>(RouteSpec.SECTION.read(node(keys), "", reading), SPOT);
        PolicySpec.checkRoute(route, reading);
        MatchChecks.check(List.of(route), RouteOrder.FILE, reading);
        requireClean(reading);
        return RouteSpec.build(route.value(), form);
    }

    /** Checks the rules between the defaults of pools. */
    public static void checkPoolDefaults(Located<Values> defaults, Values root, Reading reading) {
        Values node = root.of(ConfigSpec.NODE);
        Values pool = PoolSpec.discovering(defaults.value(), defaults.spot());
        new PoolChecks(reading)
                .check(List.of(new Located<>(pool, defaults.spot())), node == null ? null : node.of(NodeSpec.ZONE));
    }

    /** Checks the rules between the defaults of listeners. */
    public static void checkListenerDefaults(Located<Values> defaults, Values root, Reading reading) {
        List<Located<Values>> all = new ArrayList<>(CrossChecks.present(root.items(ConfigSpec.LISTENERS)));
        all.add(defaults);
        AccessLogSpec.check(all, reading);
        CrossChecks.said(List.of(defaults), ListenerSpec.ACCESS).forEach(access -> AccessSpec.check(access, reading));
    }

    /**
     * A pool without endpoints. Each of its keys replaces that of the defaults, except that timeouts are merged.
     *
     * @param trust only with the key {@code tls}; null for none
     */
    public static PoolConfig pool(Map<String, ?> keys, Values defaults, boolean layer4, @Nullable BackendTrust trust)
            throws InvalidException {
        Reading reading = Reading.untrusted();
        Values own = PoolSpec.discovering(PoolSpec.SECTION.read(node(keys), "", reading), SPOT);
        requireClean(reading);
        Values timeouts = own.of(PoolSpec.TIMEOUTS).over(defaults.of(PoolSpec.TIMEOUTS));
        own = own.with(PoolSpec.TIMEOUTS, new Located<>(timeouts, SPOT));
        new PoolChecks(reading).check(List.of(new Located<>(own, SPOT)), null);
        requireClean(reading);
        if (trust != null) {
            Values tls = own.of(UpstreamSpec.TLS).with(UpstreamSpec.TRUST, new Located<>(trust, SPOT));
            own = own.with(UpstreamSpec.TLS, new Located<>(tls, SPOT));
        }
        return PoolSpec.build(own.over(defaults), !layer4, layer4, null);
    }

    /** The keys of a listener that another can have, with this protocol. It gets no certificate. */
    public static Values inheritable(Values listener, Protocol protocol) {
        Values kept =
                listener.without(Http3Spec.KEY).without(UnixSocketSpec.SOCKET).without(ListenerSpec.TLS);
        Located<Values> tls = listener.located(ListenerSpec.TLS);
        if (!protocol.speaksHttp()) {
            kept = kept.without(ListenerSpec.ROUTES).without(ListenerSpec.POOL);
            for (Key<?> key : ListenerSpec.HTTP_ONLY) {
                kept = kept.without(key);
            }
        } else if (protocol.endsTls() && tls != null) {
            Values settings = tls.value().without(TlsSpec.CERTIFICATES);
            Values unmanaged = TlsSpec.source(settings)
                    .map(source -> settings.without(source.certificateKey()))
                    .orElse(settings);
            kept = kept.with(ListenerSpec.TLS, new Located<>(unmanaged, SPOT));
        }
        return kept;
    }

    /** A listener in file order, without certificates. One that passes TLS through sends no alerts. */
    public static ListenerConfig listener(
            String name, List<InetSocketAddress> binds, Protocol protocol, Values defaults) {
        Values listener = defaults.with(ListenerSpec.NAME, new Located<>(name, SPOT))
                .with(ListenerSpec.PROTOCOL, new Located<>(protocol, SPOT))
                .with(
                        ListenerSpec.BIND,
                        new Located<>(
                                binds.stream()
                                        .map(bind -> new Located<>(bind, SPOT))
                                        .toList(),
                                SPOT));
        if (protocol == Protocol.UDP) {
            for (Key<?> key : ListenerSpec.CONNECTIONS_ONLY) {
                listener = listener.without(key);
            }
        }
        Values complete = RoutedListeners.complete(listener, SPOT, Reading.untrusted());
        return ListenerSpec.build(
                Values.NONE, complete, new ListenerRoutes(complete, null), protocol == Protocol.TLS_PASSTHROUGH);
    }

    private static void requireClean(Reading reading) throws InvalidException {
        if (!reading.clean()) {
            ConfigProblem first = reading.problems().get(0);
            throw new InvalidException((first.path().isEmpty() ? "" : first.path() + ": ") + first.message());
        }
    }

    /** Keys are sorted, so that equal maps give equal results in every process. */
    private static Node node(Object value) {
        if (value instanceof Map<?, ?> map) {
            List<NodeTuple> entries = map.entrySet().stream()
                    .sorted(Comparator.comparing(entry -> entry.getKey().toString()))
                    .map(entry -> new NodeTuple(node(entry.getKey()), node(entry.getValue())))
                    .toList();
            return new MappingNode(Tag.MAP, true, entries, FlowStyle.FLOW, MARK, MARK);
        }
        if (value instanceof List<?> list) {
            return new SequenceNode(
                    Tag.SEQ, true, list.stream().map(Fragments::node).toList(), FlowStyle.FLOW, MARK, MARK);
        }
        return new ScalarNode(Tag.STR, true, value.toString(), ScalarStyle.DOUBLE_QUOTED, MARK, MARK);
    }
}
