package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A block with the blocks around it, from which it inherits. It records which names were looked up for it. */
@NullMarked
final class NginxScope {

    private final @Nullable NginxScope parent;
    private final Directive block;
    private final Map<String, List<Directive>> byName;
    private final Set<String> asked = new HashSet<>();

    NginxScope(@Nullable NginxScope parent, Directive block) {
        this.parent = parent;
        this.block = block;
        this.byName = block.children().stream()
                .collect(Collectors.groupingBy(Directive::name, LinkedHashMap::new, Collectors.toList()));
    }

    NginxScope enter(Directive child) {
        return new NginxScope(this, child);
    }

    Directive block() {
        return block;
    }

    @Nullable
    NginxScope parent() {
        return parent;
    }

    Set<String> names() {
        return byName.keySet();
    }

    List<Directive> own(String name) {
        asked.add(name);
        return byName.getOrDefault(name, List.of());
    }

    boolean wasAsked(String name) {
        return asked.contains(name);
    }

    /** The names in this block and those around it. */
    Set<String> inheritedNames() {
        Set<String> names = parent == null ? new LinkedHashSet<>() : parent.inheritedNames();
        names.addAll(names());
        return names;
    }

    /** The directives of this name that are in effect here. This does not count as a look-up. */
    List<Directive> peek(String name) {
        String[] names = switch (name) {
            case "root", "alias" -> new String[] {"root", "alias"};
            case "allow", "deny" -> new String[] {"allow", "deny"};
            default -> new String[] {name};
        };
        return nearest(names).byName.getOrDefault(name, List.of());
    }

    /** The nearest block that has one of these directives, or else the outermost. */
    NginxScope owner(String... names) {
        asked.addAll(List.of(names));
        return nearest(names);
    }

    private NginxScope nearest(String... names) {
        return parent == null || Arrays.stream(names).anyMatch(byName::containsKey) ? this : parent.nearest(names);
    }

    /** These directives in file order. One of them in a block cancels all that the block would inherit. */
    List<Directive> all(String... names) {
        NginxScope owner = owner(names);
        if (names.length == 1 || Arrays.stream(names).noneMatch(owner.byName::containsKey)) {
            return owner.byName.getOrDefault(names[0], List.of());
        }
        List<String> wanted = List.of(names);
        return owner.block.children().stream()
                .filter(child -> wanted.contains(child.name()))
                .toList();
    }

    /** The directives at any depth of this block, and those of the block around it, but not of other servers. */
    Stream<Directive> reachable() {
        Stream<Directive> outer = parent == null
                ? Stream.empty()
                : parent.block.children().stream().filter(each -> !each.name().equals("server"));
        return Stream.concat(outer.flatMap(NginxScope::withDescendants), descendants());
    }

    Stream<Directive> descendants() {
        return block.children().stream().flatMap(NginxScope::withDescendants);
    }

    private static Stream<Directive> withDescendants(Directive directive) {
        return Stream.concat(Stream.of(directive), directive.children().stream().flatMap(NginxScope::withDescendants));
    }

    /** The directives of this name in all the blocks, outermost first. */
    List<Directive> accumulated(String name) {
        return parent == null
                ? own(name)
                : Stream.concat(parent.accumulated(name).stream(), own(name).stream())
                        .toList();
    }

    @Nullable
    Directive find(String... names) {
        List<Directive> all = all(names);
        return all.isEmpty() ? null : all.get(all.size() - 1);
    }

    /** The directive, unless it is missing or says {@code off}. */
    @Nullable
    Directive enabled(String name) {
        Directive found = find(name);
        return found == null || found.arg(0).equalsIgnoreCase("off") ? null : found;
    }

    boolean isOn(String name) {
        return enabled(name) != null;
    }

    String value(String name, String otherwise) {
        Directive found = find(name);
        return found == null ? otherwise : found.arg(0);
    }
}
