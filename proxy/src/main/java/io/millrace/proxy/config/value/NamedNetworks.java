package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.NodeKind;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/**
 * The top-level key {@code networks} of one file: sets of address blocks by name. They are read before all other keys,
 * and {@link NetworkList} replaces each name with its blocks.
 */
@NullMarked
public final class NamedNetworks {
    /** A name begins with a letter and has no colon, so it is never an address, {@code asn:N} or {@code country:XX}. */
    static final String NAME_FORM = "[A-Za-z][A-Za-z0-9._-]{0,63}";

    public static final Key<Boolean> KEY = Key.optional(
            "networks",
            new Declarations(),
            "none",
            "Named sets of addresses, usable wherever address blocks are listed");

    private static final int MAX_NETWORKS = 1000;
    /** Names let a small file list more blocks than it holds. */
    private static final int MAX_EXPANDED_BLOCKS = 1_000_000;

    private static final Pattern NAME_PATTERN = Pattern.compile(NAME_FORM);
    private static final NetworkList<Cidr> BLOCKS = NetworkList.ofBlocks(1, 20_000);
    private static final ScalarType<String> NAME = Scalars.text(
            "the name of a network: a letter, then letters, digits, '.', '_', '-', at most 64",
            64,
            NAME_FORM,
            NamedNetworks::unreserved);

    private final Map<String, List<Cidr>> blocksByName = new LinkedHashMap<>();
    private final Map<Spot, String> uses = new HashMap<>();
    private int expandedBlocks;
    private boolean declaring;

    public static NamedNetworks of(Reading reading) {
        return reading.state(NamedNetworks.class, NamedNetworks::new);
    }

    private static String unreserved(String name) throws Refused {
        if (name.equalsIgnoreCase("any") || name.equalsIgnoreCase("anyone")) {
            throw new Refused("reserved name", "another name; in DNS policies this one stands for all sources");
        }
        return name;
    }

    /** Reads {@code networks}, wherever it stands in the document. */
    public void declare(Node root, Reading reading) {
        if (root instanceof MappingNode document) {
            declaring = true;
            document.getValue().stream()
                    .filter(entry -> entry.getKeyNode() instanceof ScalarNode key
                            && key.getValue().equals(KEY.name()))
                    .findFirst()
                    .ifPresent(entry -> declareAll(entry.getValueNode(), reading));
            declaring = false;
        }
    }

    private void declareAll(Node node, Reading reading) {
        String path = KEY.name();
        if (NodeKind.empty(node)) {
            reading.show(node, Map.of());
            return;
        }
        if (!NodeKind.mapping(node)) {
            reading.refuse(Spot.of(node, path), NodeKind.wrong(node, KEY.type().expected()));
            return;
        }
        List<NodeTuple> entries = ((MappingNode) node).getValue();
        if (entries.size() > MAX_NETWORKS) {
            reading.refuse(Spot.of(node, path), entries.size() + " networks (expected: at most " + MAX_NETWORKS + ")");
            return;
        }
        Map<String, Spot> first = new HashMap<>();
        for (NodeTuple entry : entries) {
            String name = NAME.read(entry.getKeyNode(), path, reading);
            if (name == null) {
                continue;
            }
            Spot spot = Spot.of(entry.getKeyNode(), path);
            Spot before = first.putIfAbsent(name, spot);
            if (before != null) {
                reading.refuse(spot, new Refused("duplicate network", "once; first on line " + before.line()), name);
            }
            List<Located<Cidr>> blocks = BLOCKS.read(entry.getValueNode(), path + "." + name, reading);
            List<Located<Cidr>> items = blocks == null ? List.of() : blocks;
            blocksByName.put(
                    name,
                    items.stream()
                            .map(Located::value)
                            .filter(Objects::nonNull)
                            .distinct()
                            .toList());
        }
    }

    static boolean isName(String text) {
        return !text.isEmpty()
                && Character.isLetter(text.charAt(0))
                && NAME_PATTERN.matcher(text).matches();
    }

    boolean has(String name) {
        return blocksByName.containsKey(name);
    }

    /** The problem with a name that is not declared, where {@code literal} describes the other values. */
    Refused unknown(String literal) {
        Set<String> known = blocksByName.keySet();
        if (declaring) {
            return new Refused("unknown network", literal + ", or a network that is defined above this one");
        }
        return known.isEmpty()
                ? new Refused("unknown network", literal + ", or a name from the top-level key networks")
                : Refused.unknown("network", known);
    }

    /** The blocks of a declared network that is named at {@code spot}. */
    List<Cidr> use(String name, Spot spot, Reading reading) {
        List<Cidr> blocks = blocksByName.getOrDefault(name, List.of());
        boolean within = expandedBlocks <= MAX_EXPANDED_BLOCKS;
        reading.repeatably(new Use(name, blocks, spot));
        return within ? blocks : List.of();
    }

    private record Use(String name, List<Cidr> blocks, Spot spot) implements Reading.Step {
        @Override
        public boolean holds(Reading reading) {
            NamedNetworks networks = of(reading);
            return blocks.equals(networks.blocksByName.get(name))
                    && networks.expandedBlocks + blocks.size() <= MAX_EXPANDED_BLOCKS;
        }

        @Override
        public void apply(Reading reading) {
            NamedNetworks networks = of(reading);
            if (networks.expandedBlocks > MAX_EXPANDED_BLOCKS) {
                reading.noteEffect();
                return;
            }
            networks.uses.put(spot, name);
            networks.expandedBlocks += blocks.size();
            if (networks.expandedBlocks > MAX_EXPANDED_BLOCKS) {
                reading.refuse(
                        spot,
                        "too many blocks once network names are replaced (expected: at most " + MAX_EXPANDED_BLOCKS
                                + ")");
            }
        }
    }

    /** The network that is named at {@code spot}; null if a block is written there. */
    public @Nullable String nameAt(Spot spot) {
        return uses.get(spot);
    }

    /** Gives the key its place in the schema and the reference. {@link #declare} has read the value already. */
    private static final class Declarations implements ValueType<Boolean> {
        @Override
        public Boolean read(Node node, String path, Reading reading) {
            return true;
        }

        @Override
        public String expected() {
            return "names, each with a list of addresses or blocks, such as { office: [ 10.1.0.0/16 ] }";
        }

        @Override
        public Map<String, Object> schema() {
            Map<String, Object> schema = new LinkedHashMap<>();
            schema.put("type", "object");
            schema.put("maxProperties", MAX_NETWORKS);
            schema.put("propertyNames", Scalars.pattern(NAME_FORM));
            schema.put("additionalProperties", BLOCKS.schema());
            return ConfigSchema.anyOf(schema, ConfigSchema.NULL);
        }
    }
}
