package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/**
 * A list of address blocks in which an item may be the name of a network. The name is replaced with the network's
 * blocks, each at the position of the name.
 *
 * @param literal the type of the items that are not names
 * @param max the limit after the replacement
 */
@NullMarked
public record NetworkList<T>(String itemName, ScalarType<T> literal, Function<Cidr, T> ofBlock, int min, int max)
        implements ValueType<List<Located<T>>> {

    /** One of the two is set. */
    private record Item<V>(@Nullable V literal, @Nullable String network) {}

    public static NetworkList<Cidr> ofBlocks(int min, int max) {
        return new NetworkList<>("addresses, blocks or network names", Addresses.block(), block -> block, min, max);
    }

    private ListType<Item<T>> written(Reading reading) {
        ScalarType<Item<T>> item =
                new ScalarType<>(literal.expected(), literal.tags(), literal.form(), text -> parse(text, reading));
        return ListType.of(itemName, item, min, max);
    }

    private Item<T> parse(String text, Reading reading) throws Refused {
        // A list without names does not depend on the networks, so its route can be cached.
        if (NamedNetworks.isName(text) && NamedNetworks.of(reading).has(text)) {
            return new Item<>(null, text);
        }
        try {
            return new Item<>(literal.parse().value(text), null);
        } catch (Refused refused) {
            throw NamedNetworks.isName(text) ? NamedNetworks.of(reading).unknown(literal.expected()) : refused;
        }
    }

    @Override
    public @Nullable List<Located<T>> read(Node node, String path, Reading reading) {
        List<Located<Item<T>>> items = written(reading).read(node, path, reading);
        if (items == null) {
            return null;
        }
        List<Located<T>> values = new ArrayList<>(items.size());
        // Networks may share blocks. Only a block that is written twice is left for the owner of the list to refuse.
        Set<T> listed = new HashSet<>();
        items.stream()
                .filter(item -> item.value() != null)
                .forEach(item -> listed.add(item.value().literal()));
        for (Located<Item<T>> item : items) {
            String network = item.value() == null ? null : item.value().network();
            if (network == null) {
                values.add(
                        new Located<>(item.value() == null ? null : item.value().literal(), item.spot()));
            } else {
                NamedNetworks.of(reading).use(network, item.spot(), reading).stream()
                        .map(ofBlock)
                        .filter(listed::add)
                        .forEach(value -> values.add(new Located<>(value, item.spot())));
            }
        }
        if (values.size() > max) {
            reading.refuse(
                    Spot.of(node, path),
                    values.size() + " blocks once network names are replaced (expected: at most " + max + ")");
        }
        return values;
    }

    @Override
    public String expected() {
        return ListType.of(itemName, literal, min, max).expected();
    }

    @Override
    public Map<String, Object> schema() {
        Map<String, Object> form = ConfigSchema.anyOf(literal.form(), Scalars.pattern(NamedNetworks.NAME_FORM));
        return ListType.of(itemName, new ScalarType<>(itemName, literal.tags(), form, literal.parse()), min, max)
                .schema();
    }
}
