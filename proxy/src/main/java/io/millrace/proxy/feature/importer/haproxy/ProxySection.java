package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.ProxyReports;
import java.util.ArrayList;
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

    ProxySection(Directive header, List<Directive> inherited, List<Directive> own) {
        this.header = header;
        // A section's own check rules replace the inherited ones.
        boolean hasChecks = own.stream().anyMatch(ProxySection::isCheckRule);
        inherited.stream().filter(line -> !hasChecks || !isCheckRule(line)).forEach(lines::add);
        lines.addAll(own);
        for (Directive line : lines) {
            String name = OLD_NAMES.getOrDefault(line.name(), line.name());
            if (name.startsWith("no ")) {
                byName.remove(name.substring(3));
            } else if (name.equals("enabled")) {
                byName.remove("disabled");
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
        return byName.containsKey(name);
    }

    /** The line that decides a setting. */
    @Nullable
    Directive last(String name) {
        List<Directive> all = all(name);
        return all.isEmpty() ? null : all.get(all.size() - 1);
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
