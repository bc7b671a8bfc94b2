package io.millrace.proxy.config.include;

import io.millrace.proxy.config.schema.NodeKind;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.spec.IncludeSpec;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/**
 * Adds the listeners and pools of included files to the main file's tree. The result is then checked like one file, which
 * finds the duplicate names, addresses and routes.
 */
@NullMarked
final class FileMerger {
    private static final String LISTENERS = "listeners";
    private static final String POOLS = "pools";
    private static final String NAME = "name";
    private static final String ROUTES = "routes";
    private static final String TLS = "tls";
    private static final List<String> TLS_KEYS = List.of("certificates", "acme");
    private static final List<String> ACTIONS = IncludeSpec.actionNames();

    private final TreeEditor tree;
    private final Reading reading;

    FileMerger(TreeEditor tree, Reading reading) {
        this.tree = tree;
        this.reading = reading;
    }

    Node merge(Node main, List<Node> included) {
        included.forEach(file -> checkKeys(file, List.of(LISTENERS, POOLS), "in " + reading.currentFile()));
        List<Node> files = Stream.concat(Stream.of(main), included.stream()).toList();
        Node root = join(main, files, LISTENERS, this::listeners);
        return join(root, files, POOLS, UnaryOperator.identity());
    }

    /** A copy of {@code target} whose list under {@code key} has the items of all {@code parts}. */
    private Node join(Node target, List<Node> parts, String key, UnaryOperator<List<Node>> combine) {
        List<Node> lists = tree.values(parts, key);
        List<Node> items = combine.apply(
                lists.stream().flatMap(list -> tree.items(list).stream()).toList());
        return tree.with(target, key, items.isEmpty() ? null : tree.list(lists.get(0), items));
    }

    private List<Node> listeners(List<Node> written) {
        // Each list has a definition, and then what is added to it.
        List<List<Node>> listeners = new ArrayList<>();
        Map<String, List<Node>> byName = new LinkedHashMap<>();
        List<Node> additions = new ArrayList<>();
        for (Node listener : written) {
            if (!name(listener).isEmpty()
                    && tree.get(listener, "bind") == null
                    && tree.get(listener, "protocol") == null) {
                additions.add(listener);
            } else {
                List<Node> parts = new ArrayList<>(List.of(listener));
                listeners.add(parts);
                List<Node> first = name(listener).isEmpty() ? null : byName.putIfAbsent(name(listener), parts);
                if (first != null) {
                    String expected = "once; first on " + reading.lineOf(tree.spot(first.get(0)))
                            + "; to add routes to it, leave out bind and protocol";
                    reading.refuse(tree.spot(listener), new Refused("duplicate name", expected), name(listener));
                }
            }
        }
        for (Node addition : additions) {
            List<Node> parts = byName.get(name(addition));
            if (parts == null) {
                Refused unknown = byName.isEmpty()
                        ? new Refused("unknown listener", "its bind and protocol in one of the files")
                        : Refused.unknown("listener", byName.keySet());
                reading.refuse(tree.spot(addition), unknown, name(addition));
            } else {
                checkAddition(addition, parts.get(0));
                parts.add(addition);
            }
        }
        return reading.clean() ? listeners.stream().map(this::listener).toList() : List.of();
    }

    private String name(Node listener) {
        return tree.get(listener, NAME) instanceof ScalarNode name
                ? Objects.requireNonNullElse(
                        reading.expandOrNull(
                                name,
                                Variables.Scope.ANYWHERE,
                                tree.spot(listener).path() + "." + NAME),
                        name.getValue())
                : "";
    }

    private void checkAddition(Node addition, Node definition) {
        String where = "on " + reading.lineOf(tree.spot(definition));
        checkKeys(addition, List.of(NAME, ROUTES, TLS), "in a route, or in the listener " + where);
        for (Node tls : tree.values(List.of(addition), TLS)) {
            checkKeys(tls, TLS_KEYS, "in the listener " + where);
        }
        for (Node routes : tree.values(List.of(addition), ROUTES)) {
            for (NodeTuple entry : tree.entries(definition)) {
                String key = TreeEditor.text(entry.getKeyNode());
                if (ACTIONS.contains(key)) {
                    reading.refuse(
                            tree.spot(routes),
                            "routes beside the " + key + " of the listener " + where
                                    + " (expected: one of them; a route without match serves the rest)");
                }
            }
        }
    }

    private Node listener(List<Node> parts) {
        if (!NodeKind.mapping(parts.get(0))) {
            return parts.get(0);
        }
        Node listener = join(parts.get(0), parts, ROUTES, UnaryOperator.identity());
        List<Node> sections = tree.values(parts, TLS);
        if (sections.isEmpty()) {
            return listener;
        }
        Node tls = sections.get(0);
        if (sections.size() > 1 && !NodeKind.mapping(tls)) {
            reading.refuse(
                    tree.spot(sections.get(1)),
                    "cannot add to the tls on " + reading.lineOf(tree.spot(tls))
                            + " (expected: keys and values there, or the key left out)");
        } else if (sections.size() > 1) {
            for (String key : TLS_KEYS) {
                tls = join(tls, sections, key, this::distinct);
            }
        }
        return tree.with(listener, TLS, tls);
    }

    /** Several sites may name the same certificate or ACME name. */
    private List<Node> distinct(List<Node> items) {
        Map<Object, Node> first = new LinkedHashMap<>();
        for (Node item : items) {
            Set<List<Object>> entries = tree.entries(item).stream()
                    .map(entry -> List.of(identity(entry.getKeyNode()), identity(entry.getValueNode())))
                    .collect(Collectors.toSet());
            first.putIfAbsent(entries.isEmpty() ? identity(item) : entries, item);
        }
        return List.copyOf(first.values());
    }

    private static Object identity(Node node) {
        return NodeKind.text(node) ? TreeEditor.text(node) : node;
    }

    private void checkKeys(Node mapping, List<String> allowed, String othersBelong) {
        Spot spot = tree.spot(mapping);
        String keys = String.join(", ", allowed);
        if (!NodeKind.mapping(mapping)) {
            // The value is not quoted, because a wide pattern may have matched a private key or a token.
            reading.refuse(spot, "wrong type (expected: keys " + keys + ")");
            return;
        }
        Set<String> seen = new HashSet<>();
        for (NodeTuple entry : tree.entries(mapping)) {
            String key = TreeEditor.text(entry.getKeyNode());
            if ((spot.path().isEmpty() && Section.isExtension(entry)) || (allowed.contains(key) && seen.add(key))) {
                continue;
            }
            Refused refused = seen.contains(key)
                    ? new Refused("duplicate key", "once")
                    : new Refused("unexpected key", keys + "; other keys belong " + othersBelong);
            reading.refuse(Spot.of(entry.getKeyNode(), spot.path()), refused.message(key));
        }
    }
}
