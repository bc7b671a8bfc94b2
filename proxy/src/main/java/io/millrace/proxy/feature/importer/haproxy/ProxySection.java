package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.ProxyReports;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A section with the lines that it inherits from its defaults, followed by its own. */
@NullMarked
final class ProxySection {

    /** What the import has made of a section. */
    enum Role {
        LISTENER,
        /** Requests or connections reach it as a backend. */
        ENTERED,
        POOL,
        /** HTTP requests pass its rules. */
        HTTP,
        /** Some of them go on to a server. */
        FORWARDS
    }

    private static final Map<String, String> OLD_NAMES =
            Map.of("contimeout", "timeout connect", "clitimeout", "timeout client", "srvtimeout", "timeout server");

    private static final Pattern READ_HEADER = Pattern.compile(
            "(?:(?<![.\\w])(?:req\\.)?f?hdr\\w*\\(|^capture request header |^http-request replace-\\w+ )([\\w-]+)");

    private final Directive header;
    private final List<Directive> lines = new ArrayList<>();
    private final Map<String, List<Directive>> byName = new HashMap<>();
    private final Map<String, List<Directive>> byExpression = new HashMap<>();
    private final Map<String, List<Directive>> acls = new HashMap<>();
    private final Set<String> proxyReports = new TreeSet<>();
    private final Set<Role> roles = EnumSet.noneOf(Role.class);

    /** For each rule that has its place in the order, whether it applies to any request. */
    private final Map<Directive, Boolean> rules = new HashMap<>();

    ProxySection(Directive header, List<Directive> inherited, List<Directive> own) {
        this.header = header;
        // A section's own check rules replace the inherited ones.
        boolean hasChecks = own.stream().anyMatch(ProxySection::isCheckRule);
        for (Directive line : inherited) {
            if (hasChecks && isCheckRule(line)) {
                line.readAll();
            } else {
                lines.add(line);
            }
        }
        lines.addAll(own);
        for (Directive line : lines) {
            String name = OLD_NAMES.getOrDefault(line.name(), line.name());
            if (name.startsWith("no ") || name.equals("enabled")) {
                String cancelled = name.equals("enabled") ? "disabled" : name.substring(3);
                all(cancelled).forEach(Directive::readAll);
                byName.remove(cancelled);
                line.readName();
            } else {
                byName.computeIfAbsent(name, key -> new ArrayList<>()).add(line);
            }
            READ_HEADER
                    .matcher(name + " " + String.join(" ", line.args()))
                    .results()
                    .map(found -> Words.lower(found.group(1)))
                    .filter(ProxyReports::includes)
                    .forEach(proxyReports::add);
            if (name.equals("acl")) {
                acls.computeIfAbsent(line.arg(0), key -> new ArrayList<>()).add(line);
            }
        }
    }

    static boolean isCheckRule(Directive line) {
        return line.name().matches("(http|tcp)-check (?!disable-on-404|send-state|comment).*");
    }

    Directive header() {
        return header;
    }

    String name() {
        return header.arg(0);
    }

    List<Directive> lines() {
        return lines;
    }

    /** The lines whose names match an expression, in the order of the file. */
    List<Directive> matching(String names) {
        return byExpression.computeIfAbsent(names, key -> {
            Predicate<String> wanted = Pattern.compile(names).asMatchPredicate();
            return lines.stream().filter(line -> wanted.test(line.name())).toList();
        });
    }

    List<Directive> all(String name) {
        return byName.getOrDefault(name, List.of());
    }

    List<Directive> acl(String name) {
        return acls.getOrDefault(name, List.of());
    }

    boolean has(String name) {
        all(name).forEach(Directive::readName);
        return byName.containsKey(name);
    }

    /** The line that decides a setting. It overrides the earlier ones, which so count as read. */
    @Nullable
    Directive last(String name) {
        List<Directive> all = all(name);
        if (all.isEmpty()) {
            return null;
        }
        all.subList(0, all.size() - 1).forEach(Directive::readAll);
        all.getLast().readName();
        return all.getLast();
    }

    void add(Role role) {
        roles.add(role);
    }

    boolean is(Role role) {
        return roles.contains(role);
    }

    void noteRule(Directive line, boolean applies) {
        rules.merge(line, applies, Boolean::logicalOr);
    }

    /** Whether the line is a rule that the requests passed, and that applied to none of them. */
    boolean skipsRule(Directive line) {
        return !rules.getOrDefault(line, true);
    }

    /** The first argument of a setting; "" if it is not set. */
    String value(String name) {
        Directive line = last(name);
        return line == null ? "" : line.arg(0);
    }

    /** Whether an argument of any line matches an expression. */
    boolean mentions(String word) {
        return lines.stream()
                .flatMap(line -> line.args().stream())
                .anyMatch(Pattern.compile(word).asMatchPredicate());
    }

    /** The {@link ProxyReports} that its lines read, in lower case. */
    Set<String> proxyReports() {
        return proxyReports;
    }

    boolean hasDenials() {
        return !matching("block|.* (deny|tarpit|reject|silent-drop|auth|return)")
                .isEmpty();
    }

    boolean hasServers() {
        return has("server") || has("server-template");
    }

    /** The first line that turns the statistics page on. */
    @Nullable
    Directive stats() {
        return matching("stats .*").stream().findFirst().orElse(null);
    }
}
