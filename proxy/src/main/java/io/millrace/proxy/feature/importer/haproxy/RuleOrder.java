package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.value.Cidr;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lists a section's rules in the order in which HAProxy runs them, which is not that of the file. */
@NullMarked
final class RuleOrder {

    private static final Pattern DYNAMIC_NAME = Pattern.compile("([^%]*)%\\[(.*)]([^%]*)");
    private static final Pattern MAP_LOOKUP =
            Pattern.compile("(.*),map(?:_(str|beg|end|sub|dom|dir|reg|ip))?\\(([^,]*)(?:,(.*))?\\)");

    private final HaproxyModel model;

    RuleOrder(HaproxyModel model) {
        this.model = model;
    }

    /** The rules that run before a client has sent anything. */
    static List<ProxyRule> connection(ProxySection frontend) {
        return rules(frontend, "tcp-request connection .*", "tcp-request session .*");
    }

    List<ProxyRule> frontend(ProxySection frontend, boolean http) {
        List<ProxyRule> rules = rules(frontend, "tcp-request content .*");
        // A last accept only ends the wait for data.
        if (!rules.isEmpty()
                && rules.get(rules.size() - 1).allows()
                && rules.get(rules.size() - 1).condition().equals(List.of("if", "HTTP"))) {
            rules.remove(rules.size() - 1);
        }
        frontend.all("default_backend").forEach(line -> frontend.noteRule(line, false));
        Directive monitor = frontend.last("monitor-uri");
        if (http && monitor != null) {
            List<String> path = List.of("path", monitor.arg(0).replaceFirst("\\?.*", ""));
            rules.add(ProxyRule.of(monitor, frontend).changed("monitor-uri", List.of(), path));
        }
        rules.addAll(http ? http(frontend) : List.of());
        for (ProxyRule rule : rules(frontend, "use_backend")) {
            model.guard(
                    rule.line(),
                    () -> rules.addAll(
                            rule.arg(0).contains("%") ? expanded(rule) : List.of(SpareBackends.merge(rule, model))));
        }
        return rules;
    }

    /** A listen section has run its own rules as a frontend. */
    static List<ProxyRule> backend(ProxySection backend, BindContext bind) {
        List<ProxyRule> rules = new ArrayList<>();
        if (!backend.equals(bind.frontend())) {
            rules.addAll(rules(backend, "tcp-request content .*"));
            rules.addAll(bind.http() ? http(backend) : List.of());
        }
        rules.addAll(rules(backend, "use-server"));
        return rules;
    }

    /** The rules for a response. Local responses only pass http-after-response. */
    static List<ProxyRule> response(@Nullable ProxySection backend, BindContext bind, boolean local) {
        List<ProxySection> sections = Stream.of(backend, bind.frontend())
                .filter(section -> section != null && bind.http())
                .distinct()
                .toList();
        List<ProxyRule> rules = new ArrayList<>();
        if (!local) {
            sections.forEach(section -> rules.addAll(rules(section, "http-response .*", "rspi?(del|rep)", "rspadd")));
        }
        sections.forEach(section -> rules.addAll(rules(section, "http-after-response .*")));
        return rules.stream().map(HeaderRules::withoutOwnTest).toList();
    }

    private static List<ProxyRule> http(ProxySection section) {
        List<ProxyRule> rules = rules(section, "block", "http-request .*");
        Directive stats = section.stats();
        if (stats != null) {
            String uri = section.has("stats uri") ? section.value("stats uri") : "/haproxy?stats";
            List<String> path = List.of(uri.contains("?") ? "path" : "path_beg", uri.replaceFirst("\\?.*", ""));
            // With a URI such as /?stats, the path alone belongs to the site.
            List<String> query = uri.matches("(?!/haproxy).*\\?[\\w-]+")
                    ? List.of("if", "{", uri.replaceFirst(".*\\?(.*)", "urlp($1)"), "-m", "found", "}")
                    : List.of();
            rules.add(new ProxyRule(stats, section, "stats", "stats", List.of(), query, path));
        }
        rules.addAll(rules(section, "reqi?(del|rep)", "reqadd", "redirect"));
        return rules;
    }

    static List<ProxyRule> rules(ProxySection section, String... names) {
        List<ProxyRule> rules = new ArrayList<>();
        for (String name : names) {
            for (Directive line : section.matching(name)) {
                ProxyRule rule = ProxyRule.of(line, section);
                // A condition is translated whole, or refused.
                line.readFrom(rule.args().size());
                section.noteRule(line, false);
                rules.add(rule);
            }
        }
        return rules;
    }

    /** One rule for each name that a computed backend can have. Any other name selects the default backend. */
    private List<ProxyRule> expanded(ProxyRule rule) {
        Matcher name = DYNAMIC_NAME.matcher(rule.arg(0));
        if (!name.matches()) {
            throw new Untranslatable("the backend's name is computed; write one route for each backend");
        }
        String before = name.group(1);
        String after = name.group(3);
        List<ProxyRule> rules = new ArrayList<>();
        Matcher map = MAP_LOOKUP.matcher(name.group(2));
        String fallback = "";
        if (map.matches()) {
            String method = Objects.requireNonNullElse(map.group(2), "str");
            List<String[]> entries = new ArrayList<>();
            model.entries(rule.line(), map.group(3)).forEach(entry -> entries.add((entry + " ").split("\\s+", 2)));
            // HAProxy looks these up in a tree, where the longest key wins.
            if (method.equals("beg")) {
                entries.sort(Comparator.comparingInt(entry -> -entry[0].length()));
            } else if (method.equals("ip")) {
                entries.sort(Comparator.comparingInt(
                        entry -> -Cidr.parse(SourceBlocks.normalized(entry[0])).prefixBits()));
            }
            for (String[] entry : entries) {
                List<String> acl = List.of(map.group(1), "-m", method, "--", entry[0]);
                rules.add(choice(rule, before + entry[1].strip() + after, acl));
            }
            fallback = before + Objects.requireNonNullElse(map.group(4), "") + after;
        } else {
            for (ProxySection section : model.backends().values()) {
                String backend = section.name();
                if ((model.isHttp(section) || !model.isHttp(rule.section()))
                        && backend.startsWith(before)
                        && backend.substring(before.length()).endsWith(after)) {
                    String value = backend.substring(before.length(), backend.length() - after.length());
                    rules.add(choice(rule, backend, List.of(name.group(2), "-m", "str", "--", value)));
                }
            }
        }
        rules.add(choice(rule, fallback, List.of()));
        return rules;
    }

    private ProxyRule choice(ProxyRule rule, String backend, List<String> acl) {
        return rule.changed("use_backend", model.backends().containsKey(backend) ? List.of(backend) : List.of(), acl);
    }
}
