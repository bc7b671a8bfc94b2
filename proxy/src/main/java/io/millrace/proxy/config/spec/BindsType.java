package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.value.Addresses;
import io.millrace.proxy.config.value.PortRange;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/** A listener's {@code bind}. A range becomes one address for each port, and these share the range's spot. */
@NullMarked
final class BindsType implements ValueType<List<Located<InetSocketAddress>>> {

    private record Bind(InetSocketAddress first, int ports) {}

    /** Counts the ports in the ranges of one file. */
    private record Expanded(AtomicInteger ports) {}

    private static final int MAX_BINDS = 64;
    private static final int MAX_PORTS = 131_072;
    private static final Pattern RANGE = Pattern.compile("(" + Addresses.BIND_FORM + ") ?- ?([0-9]{1,5})");

    /** As iptables and others write a range. */
    private static final Pattern OTHER_RANGE = Pattern.compile("(?:[^:]*:|\\[.*]:)?[0-9]+(?:\\.\\.|-?:)[0-9]+");

    private static final String RANGE_EXPECTED = "two ports of 1..65535, the lower first, such as :10000-10100";
    private static final ScalarType<InetSocketAddress> ADDRESS = UnixSocketSpec.orUnix(Addresses.bind());
    private static final ListType<Bind> WRITTEN = new ListType<>(
            "addresses",
            new ScalarType<>(
                    ADDRESS.expected(),
                    ADDRESS.tags(),
                    ConfigSchema.anyOf(ADDRESS.form(), Scalars.pattern(RANGE.pattern())),
                    BindsType::parse),
            1,
            MAX_BINDS,
            true);

    private static Bind parse(String text) throws Refused {
        if (OTHER_RANGE.matcher(text).matches()) {
            throw new Refused("not a port range", RANGE_EXPECTED);
        }
        Matcher range = RANGE.matcher(text);
        if (!range.matches()) {
            return new Bind(ADDRESS.parse().value(text), 1);
        }
        InetSocketAddress first = ADDRESS.parse().value(range.group(1));
        int last = Integer.parseInt(range.group(2));
        if (first.getPort() == 0 || last < first.getPort() || last > 65_535) {
            throw new Refused("not a port range", RANGE_EXPECTED);
        }
        return new Bind(first, last - first.getPort() + 1);
    }

    @Override
    public @Nullable List<Located<InetSocketAddress>> read(Node node, String path, Reading reading) {
        List<Located<Bind>> written = WRITTEN.read(node, path, reading);
        if (written == null) {
            return null;
        }
        List<Located<InetSocketAddress>> binds = new ArrayList<>();
        for (Located<Bind> item : written) {
            Bind bind = item.value();
            binds.add(new Located<>(bind == null ? null : bind.first(), item.spot()));
            if (bind != null && bind.ports() > 1 && fits(bind, item.spot(), reading)) {
                for (int offset = 1; offset < bind.ports(); offset++) {
                    int port = bind.first().getPort() + offset;
                    binds.add(new Located<>(new InetSocketAddress(bind.first().getAddress(), port), item.spot()));
                }
            }
        }
        return List.copyOf(binds);
    }

    private static boolean fits(Bind range, Spot spot, Reading reading) {
        Expanded expanded = reading.state(Expanded.class, () -> new Expanded(new AtomicInteger()));
        boolean fits = expanded.ports().addAndGet(range.ports()) <= MAX_PORTS;
        if (!fits) {
            reading.refuse(spot, "too many ports in all ranges (expected: at most " + MAX_PORTS + ")");
        }
        return fits;
    }

    /** The ranges that these addresses were written as. */
    static List<PortRange> ranges(List<Located<InetSocketAddress>> binds) {
        Map<List<Object>, PortRange> bySpot = new LinkedHashMap<>();
        for (Located<InetSocketAddress> bind : binds) {
            int port = bind.value().getPort();
            bySpot.merge(
                    List.of(bind.spot(), bind.value().getAddress()),
                    new PortRange(port, port),
                    (before, _) -> port == before.last() + 1 ? new PortRange(before.first(), port) : before);
        }
        return bySpot.values().stream().filter(range -> range.size() > 1).toList();
    }

    @Override
    public String expected() {
        return WRITTEN.expected();
    }

    @Override
    public Map<String, Object> schema() {
        return WRITTEN.schema();
    }

    @Override
    public String pathSuffix() {
        return WRITTEN.pathSuffix();
    }
}
