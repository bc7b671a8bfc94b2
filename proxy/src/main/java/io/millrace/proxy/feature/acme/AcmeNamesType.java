package io.millrace.proxy.feature.acme;

import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Keywords;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.NodeKind;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.spec.ListenerSpec;
import io.millrace.proxy.config.spec.MatchSpec;
import io.millrace.proxy.config.spec.RouteSpec;
import io.millrace.proxy.config.spec.TlsSpec;
import io.millrace.proxy.config.value.IpLiteral;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/** The value of a listener's {@code tls.acme}: names, {@code off}, or {@code on}, which reads as an empty list. */
@NullMarked
final class AcmeNamesType implements ValueType<List<Located<String>>> {
    /** For a whole node, so that their state fits into one report to the cluster. */
    static final int MAX_NAMES = 1000;

    private static final int MAX_LENGTH = 253;
    private static final String EXPECTED = "a DNS name in ASCII, such as example.com or *.example.com";
    private static final String LABEL = "[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?";
    private static final String FORM = "(?:\\*\\.)?(?:" + LABEL + "\\.)*" + LABEL + "\\.?";
    private static final ListType<String> NAMES = ListType.of(
            "names",
            Scalars.text(EXPECTED, MAX_LENGTH, FORM, AcmeNamesType::name).expanding(Variables.Scope.ANYWHERE),
            1,
            MAX_NAMES);

    static final Key<List<Located<String>>> KEY = Key.optional(
            "acme",
            new AcmeNamesType(),
            "off",
            "Names that get certificates from the CA of the acme section; on for the hosts of the listener's routes");

    private AcmeNamesType() {}

    private static String name(String text) throws Refused {
        String name = text.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
        if (IpLiteral.parseOrNull(name) != null) {
            throw new Refused("an address", EXPECTED);
        }
        return name;
    }

    @Override
    public @Nullable List<Located<String>> read(Node node, String path, Reading reading) {
        String text =
                NodeKind.text(node) ? reading.expandOrNull((ScalarNode) node, Variables.Scope.ANYWHERE, path) : "";
        if (text == null || Keywords.is(text, "off")) {
            return null;
        }
        return Keywords.is(text, "on") ? List.of() : readList(node, path, reading);
    }

    /** The settings of several files arrive as one list, so an item may be {@code on} or {@code off}. */
    private static @Nullable List<Located<String>> readList(Node node, String path, Reading reading) {
        List<Located<String>> items = NAMES.read(node, path, reading);
        if (items == null) {
            return null;
        }
        Located<String> off =
                items.stream().filter(item -> is(item, "off")).findFirst().orElse(null);
        if (off == null) {
            return items;
        }
        items.stream()
                .filter(item -> !is(item, "off"))
                .forEach(item -> reading.refuse(
                        item.spot(),
                        "acme is off on " + reading.lineOf(off.spot())
                                + " (expected: that left out, since it applies to the whole listener)"));
        return null;
    }

    private static boolean is(Located<String> item, String keyword) {
        return item.value() != null && Keywords.is(item.value(), keyword);
    }

    /** Whether a setting takes the hosts of the routes. */
    static boolean isOn(List<Located<String>> setting) {
        return setting.isEmpty() || setting.stream().anyMatch(item -> is(item, "on"));
    }

    @Override
    public String expected() {
        return "on, off, or " + NAMES.expected();
    }

    @Override
    public Map<String, Object> schema() {
        return ConfigSchema.anyOf(Keywords.schema(List.of("off", "on")), NAMES.schema());
    }

    /** Where a listener turns ACME on; null if it does not. */
    static @Nullable Located<List<Located<String>>> setting(Values listener) {
        Values tls = listener.of(ListenerSpec.TLS);
        return tls == null || tls.of(KEY) == null ? null : tls.located(KEY);
    }

    /** The names of a listener. Of its routes' hosts, addresses and names without a dot are left out. */
    static List<Located<String>> names(Values listener) {
        Located<List<Located<String>>> setting = setting(listener);
        if (setting == null || !isOn(setting.value())) {
            return setting == null ? List.of() : CrossChecks.present(setting.value());
        }
        Stream<Located<String>> hosts = CrossChecks.present(listener.items(ListenerSpec.ROUTES)).stream()
                .map(route -> route.value().of(RouteSpec.MATCH))
                .filter(Objects::nonNull)
                .flatMap(match -> CrossChecks.present(match.items(MatchSpec.HOST)).stream())
                .filter(host -> host.value().contains(".")
                        && host.value().matches(FORM)
                        && IpLiteral.parseOrNull(host.value()) == null);
        return Stream.concat(
                        hosts, CrossChecks.present(setting.value()).stream().filter(item -> !is(item, "on")))
                .toList();
    }

    /** Whether the names are the hosts of routes, and certificate files may cover some of them. */
    static boolean mayBeInFiles(Values listener) {
        Values tls = listener.of(ListenerSpec.TLS);
        return tls != null && isOn(tls.items(KEY)) && tls.says(TlsSpec.CERTIFICATES);
    }

    static AcmeNames build(Values listener) {
        Located<List<Located<String>>> setting = setting(listener);
        Set<String> names = new LinkedHashSet<>();
        names(listener).forEach(name -> names.add(name.value()));
        return new AcmeNames(names, setting != null && isOn(setting.value()));
    }
}
