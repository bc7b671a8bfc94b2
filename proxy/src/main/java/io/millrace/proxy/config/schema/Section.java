package io.millrace.proxy.config.schema;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/** A group of keys with their values; no other key is taken, and none twice. */
public final class Section implements ValueType<Values> {
    static final String EXTENSION_PREFIX = "x-";
    public static final List<String> OFF_WORDS = List.of("off", "none");

    /** Holds the place of a section that is off until duplicate keys are found; see {@link Values#isOff}. */
    private static final Object SWITCHED_OFF = new Object();

    private final List<Key<?>> keys;
    private final List<Key<?>> required;
    private final Map<String, Key<?>> byName = new LinkedHashMap<>();
    private final Map<String, Object> schemaRules;
    private final List<DependentDefault> defaults;
    private final boolean cached;

    public Section(List<Key<?>> keys) {
        this(keys, Map.of());
    }

    /** A section with rules between its keys, which the schema states and somebody else checks. */
    public Section(List<Key<?>> keys, Map<String, Object> schemaRules) {
        this(keys, schemaRules, List.of(), false);
    }

    private Section(
            List<Key<?>> keys, Map<String, Object> schemaRules, List<DependentDefault> defaults, boolean cached) {
        this.cached = cached;
        this.keys = keys;
        this.required = keys.stream().filter(Key::required).toList();
        this.defaults = defaults;
        this.schemaRules = schemaRules;
        keys.forEach(key -> byName.put(key.name(), key));
    }

    /** The keys of a core section, with those of the features between {@code first} and {@code last}. */
    public static List<Key<?>> join(List<Key<?>> first, FeatureSpec.Place place, List<Key<?>> last) {
        return Stream.of(first.stream(), FeatureSpec.allKeys(place), last.stream())
                .flatMap(keys -> keys)
                .toList();
    }

    /** This section with defaults that follow other values. The rules apply in order. */
    public Section withDefaults(DependentDefault... rules) {
        return new Section(keys, schemaRules, List.of(rules), cached);
    }

    /** This section with its values in the {@link SectionCache}. It must not contain another such section. */
    public Section cached() {
        return new Section(keys, schemaRules, defaults, true);
    }

    boolean isCached() {
        return cached;
    }

    /** This section with only the named keys, and without its rules for the schema. */
    public Section only(Set<String> names) {
        return new Section(
                keys.stream().filter(key -> names.contains(key.name())).toList(), Map.of(), defaults, false);
    }

    public List<Key<?>> keys() {
        return keys;
    }

    @Override
    public Values read(Node node, String path, Reading reading) {
        reading.pace();
        int effects = reading.effects();
        Values values = readKeys(node, path, reading);
        SectionCache.Pass cache = reading.cacheOrNull();
        if (cached && cache != null && values != null && reading.effects() == effects && !Spot.Scope.isOpen()) {
            values.shareBuiltThrough(cache);
        }
        return values;
    }

    private Values readKeys(Node node, String path, Reading reading) {
        if (NodeKind.empty(node)) {
            reading.refuse(Spot.of(node, path), noValue());
            return null;
        }
        if (!NodeKind.mapping(node)) {
            String advice = NodeKind.text(node) ? ForeignHabits.advice(path, ((ScalarNode) node).getValue(), "") : null;
            reading.refuse(
                    Spot.of(node, path), NodeKind.wrong(node, expected()) + (advice == null ? "" : "; " + advice));
            return null;
        }
        Map<String, Located<?>> values = new HashMap<>();
        for (NodeTuple entry : ((MappingNode) node).getValue()) {
            readEntry(entry, path, reading, values);
        }
        Set<String> off = new HashSet<>();
        values.entrySet().removeIf(entry -> entry.getValue().value() == SWITCHED_OFF && off.add(entry.getKey()));
        for (Key<?> key : required) {
            if (!values.containsKey(key.name())) {
                reading.refuse(Spot.of(node, path), missing(key));
            }
        }
        Values section = new Values(values, off.isEmpty() ? Set.of() : Set.copyOf(off));
        for (DependentDefault rule : defaults) {
            section = rule.apply(section);
        }
        return section;
    }

    private void readEntry(NodeTuple entry, String path, Reading reading, Map<String, Located<?>> values) {
        Node keyNode = entry.getKeyNode();
        if (!reading.tryVisit(keyNode, path) || (path.isEmpty() && isExtension(entry))) {
            return;
        }
        if (!(keyNode instanceof ScalarNode name)) {
            reading.refuse(Spot.of(keyNode, path), NodeKind.wrong(keyNode, "a key, one of " + keyNames()));
            return;
        }
        Key<?> key = byName.get(name.getValue());
        if (key == null) {
            reading.refuse(Spot.of(keyNode, path), Refused.unknown("key", byName.keySet()), name.getValue());
        } else if (values.containsKey(key.name())) {
            int first = values.get(key.name()).spot().line();
            reading.refuse(
                    Spot.of(keyNode, path), new Refused("duplicate key", "once; first on line " + first), key.name());
        } else if (key.mayBeOff() && isOff(entry.getValueNode())) {
            values.put(key.name(), new Located<>(SWITCHED_OFF, Spot.of(keyNode, path)));
        } else {
            values.put(key.name(), located(key, entry.getValueNode(), path, reading));
        }
    }

    static boolean isOff(Node node) {
        return NodeKind.text(node) && Keywords.find(((ScalarNode) node).getValue(), OFF_WORDS) != null;
    }

    private <T> Located<T> located(Key<T> key, Node node, String path, Reading reading) {
        String inside = reading.pathOf(node, path.isEmpty() ? key.name() : path + "." + key.name());
        T value = reading.tryVisit(node, inside) ? valueOrNull(key, node, inside, reading) : null;
        if (value != null && !(value instanceof Boolean)) {
            LiteralOff.warn(key, node, inside, reading);
        }
        return new Located<>(value, Spot.of(node, inside));
    }

    private static <T> T valueOrNull(Key<T> key, Node node, String path, Reading reading) {
        if (key.mayBeEmpty() && NodeKind.empty(node)) {
            reading.show(node, Map.of());
            return key.defaultValue();
        }
        return key.type().read(node, path, reading);
    }

    /** Whether an entry's key begins with {@code x-}. At the top level such entries only hold anchors. */
    public static boolean isExtension(NodeTuple entry) {
        return entry.getKeyNode() instanceof ScalarNode name && name.getValue().startsWith(EXTENSION_PREFIX);
    }

    /** Whether a mapping has at least one key of this section. */
    boolean recognizes(MappingNode node) {
        return node.getValue().stream()
                .anyMatch(
                        entry -> entry.getKeyNode() instanceof ScalarNode name && byName.containsKey(name.getValue()));
    }

    /** The message for an empty section whose presence switches a feature on, so that empty could mean on or off. */
    private String noValue() {
        boolean allOptional = required.isEmpty();
        return "no value (expected: " + (allOptional ? "{} for the defaults, the key left out, or " : "") + expected()
                + ")";
    }

    /** The message for a key that must be there. */
    public static String missing(Key<?> key) {
        return new Refused("missing key", key.type().expected()).message(key.name());
    }

    @Override
    public String expected() {
        return "keys " + keyNames();
    }

    private String keyNames() {
        return String.join(", ", byName.keySet());
    }

    @Override
    public Map<String, Object> schema() {
        Map<String, Object> properties = new LinkedHashMap<>();
        for (Key<?> key : keys) {
            properties.put(key.name(), ConfigSchema.property(key));
        }
        Map<String, Object> schema = new LinkedHashMap<>();
        schema.put("type", "object");
        schema.put("additionalProperties", false);
        schema.put("properties", properties);
        if (!required.isEmpty()) {
            schema.put("required", required.stream().map(Key::name).toList());
        }
        schema.putAll(schemaRules);
        return schema;
    }

    @Override
    public Section section() {
        return this;
    }
}
