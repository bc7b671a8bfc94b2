package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.nginx.NginxText.Group;
import io.millrace.proxy.feature.importer.nginx.NginxText.Literal;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Valued;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Translates {@code proxy_redirect} and the {@code proxy_cookie_*} directives to replacements in response headers. */
@NullMarked
final class ResponseUrls {

    private static final int MAX_RULES = 32;
    private static final String ALL_COOKIES = "~|~\\.[*+]?";

    private final RouteDraft draft;
    private final NginxScope scope;
    private final ProxyTarget target;

    ResponseUrls(RouteDraft draft, ProxyTarget target) {
        this.draft = draft;
        this.scope = draft.scope();
        this.target = target;
    }

    /** The mappings for {@code response-headers}. Within one, the first rule that matches applies, as in nginx. */
    List<Mapping> edits() {
        List<List<Mapping>> edits = new ArrayList<>(List.of(redirects(), cookieScopes("domain"), cookieScopes("path")));
        edits.addAll(cookieFlags());
        if (edits.stream().anyMatch(rules -> rules.size() > MAX_RULES)) {
            draft.refuse(target.directive(), "it has too many rules for redirects or cookies; join them");
        }
        return edits.stream()
                .filter(rules -> !rules.isEmpty())
                .map(rules -> Mapping.of("replace", rules))
                .toList();
    }

    private List<Directive> rules(String name) {
        List<Directive> all = scope.all(name);
        all.forEach(Directive::readAll);
        return all.stream().anyMatch(rule -> rule.args().equals(List.of("off"))) ? List.of() : all;
    }

    private List<Mapping> redirects() {
        List<Mapping> rules = new ArrayList<>();
        if (scope.all("proxy_redirect").isEmpty()) {
            addDefault(rules);
        }
        for (Directive rule : rules("proxy_redirect")) {
            if (rule.args().equals(List.of("default"))) {
                addDefault(rules);
                continue;
            }
            String to = replacement(rule, 0);
            if (rule.arg(0).startsWith("~")) {
                String regex = expression(rule.arg(0), false);
                add(
                        rules,
                        rule,
                        "Location",
                        regex == null ? null : Pcre.spanning(regex),
                        to == null ? null : absolute(to));
            } else {
                addPrefix(rules, rule, quoted(rule), to);
            }
        }
        return rules;
    }

    /** nginx replaces the URL of a proxy_pass without variables with the location's prefix. */
    private void addDefault(List<Mapping> rules) {
        String url = target.directive().arg(0);
        if (!url.contains("$") && !url.contains("unix:")) {
            boolean hasUri = !target.uri().parts().isEmpty();
            addPrefix(
                    rules,
                    target.directive(),
                    Pcre.quote(hasUri ? url : url + "/"),
                    hasUri ? NginxText.encode(ServerLocations.name(scope)).replace("$", "$$") : "/");
        }
    }

    private void addPrefix(List<Mapping> rules, Directive rule, @Nullable String prefix, @Nullable String to) {
        if (add(rules, rule, "Location", prefix == null ? null : "^" + prefix, to == null ? null : absolute(to))) {
            add(rules, rule, "Refresh", "(?i:url=)" + prefix, "url=" + to);
        }
    }

    /** nginx completes a Location that a rule has turned into a path. */
    private String absolute(String location) {
        NginxServer server = draft.flow().server;
        if (!location.startsWith("/") || scope.value("absolute_redirect", "on").equals("off")) {
            return location;
        }
        boolean hasPort = scope.value("port_in_redirect", "on").equals("on")
                && !server.port().matches(server.secure() ? "443|" : "80|");
        return server.scheme() + "://" + (scope.isOn("server_name_in_redirect") ? server.name() : "%{host_lower}")
                + (hasPort ? ":%{listener_port}" : "") + location;
    }

    /** {@code attribute} is "domain" or "path". Group 1 of each expression is the attribute's name. */
    private List<Mapping> cookieScopes(String attribute) {
        List<Mapping> rules = new ArrayList<>();
        boolean isDomain = attribute.equals("domain");
        for (Directive rule : rules("proxy_cookie_" + attribute)) {
            String value =
                    rule.arg(0).startsWith("~") ? withinCookie(expression(rule.arg(0), isDomain), ";") : quoted(rule);
            String to = replacement(rule, 1);
            boolean keepsDot = isDomain && !rule.arg(0).startsWith("~");
            if (value != null && to != null && (isDomain || rule.arg(0).startsWith("~"))) {
                value = (rule.arg(0).startsWith("~") ? value : "(?i:" + value.replaceFirst("^\\\\\\.", "") + ")")
                        + " *(;|$)";
                var compiled = Pcre.compile(value);
                to = compiled == null || compiled.groupCount() > 8 ? null : to + "$" + (compiled.groupCount() + 1);
            }
            add(
                    rules,
                    rule,
                    "Set-Cookie",
                    value == null ? null : "(; *(?i:" + attribute + ") *= *" + (keepsDot ? "\\.?)" : ")") + value,
                    to == null ? null : "$1" + (keepsDot ? to.replaceFirst("^\\.", "") : to));
        }
        return rules;
    }

    /** For each attribute, one mapping removes it and one appends it. Only the first rule for a cookie applies. */
    private List<List<Mapping>> cookieFlags() {
        List<Directive> all = rules("proxy_cookie_flags");
        List<List<Mapping>> edits = new ArrayList<>();
        for (String attribute : List.of("Secure", "HttpOnly", "SameSite")) {
            String form = "(?i)(?:no)?" + attribute + "(?:=\\w+)?";
            List<Mapping> removals = new ArrayList<>();
            List<Mapping> additions = new ArrayList<>();
            boolean isNamed = false;
            for (Directive rule : all) {
                String name = rule.arg(0).matches(ALL_COOKIES)
                        ? "[^=;]*"
                        : rule.arg(0).startsWith("~")
                                ? withinCookie(expression(rule.arg(0), true), "=;")
                                : quoted(rule);
                List<String> flags = rule.args().stream().skip(1).toList();
                if (name == null || String.join("", flags).contains("$")) {
                    draft.refuse(rule, "Millrace cannot apply this rule; set the attributes in the backend");
                    continue;
                }
                String flag = flags.stream()
                        .filter(each -> each.matches(form))
                        .findFirst()
                        .orElse("")
                        .toLowerCase(Locale.ROOT);
                String cookie = "(?i)^(" + name + " *=.*)";
                isNamed |= !flag.isEmpty();
                if (!flag.isEmpty()) {
                    add(removals, rule, "Set-Cookie", cookie + "; *" + attribute + "\\b[^;]*", "$1");
                }
                add(removals, rule, "Set-Cookie", cookie, "$1");
                add(
                        additions,
                        rule,
                        "Set-Cookie",
                        cookie,
                        flag.matches("|no.*")
                                ? "$1"
                                : "$1; " + attribute
                                        + (flag.contains("=")
                                                ? "=" + NginxVariables.headerName(flag.replaceFirst(".*=", ""))
                                                : ""));
            }
            if (isNamed) {
                edits.addAll(List.of(removals, additions));
            }
        }
        return edits;
    }

    private boolean add(
            List<Mapping> rules, Directive rule, String header, @Nullable String regex, @Nullable String to) {
        if (regex == null || to == null || Pcre.compile(regex) == null || !to.matches("\\P{Cntrl}{0,1024}")) {
            return draft.refuse(
                    rule,
                    "Millrace lacks a variable or an expression of this rule; write it under replace in response-headers");
        }
        return rules.add(Mapping.of("name", header).put("regex", regex).put("to", to));
    }

    private static @Nullable String expression(String argument, boolean ignoreCase) {
        return Pcre.convert(argument.replaceFirst("~\\*?", ""), ignoreCase || argument.startsWith("~*"));
    }

    /** An expression for a whole part of a cookie, which none of the separators is in; null if there is none. */
    private static @Nullable String withinCookie(@Nullable String regex, String separators) {
        if (regex == null) {
            return null;
        }
        StringBuilder result = new StringBuilder(Pcre.ignoresCase(regex) ? "(?i:" : "(?:");
        for (String token : Pcre.tokens(Pcre.spanning(regex).replaceAll("^(?:\\(\\?i\\))?\\^?|\\$$", ""))) {
            if (token.matches("[$^]|\\\\[AzWD]")) {
                return null;
            }
            result.append(
                    token.matches("\\.|\\\\S")
                            ? "[^" + separators + "]"
                            : token.replaceFirst("^\\[\\^(-?)", "[^$1" + separators));
        }
        return result + ")";
    }

    /** The expression for a rule's first argument. The request's host stands for any name of the server. */
    private @Nullable String quoted(Directive rule) {
        return text(draft.flow().detached(), rule.arg(0)).render(part -> {
            if (part instanceof Literal literal) {
                return Pcre.quote(literal.text());
            }
            String variable = NginxText.of(part).variable();
            if (!variable.matches("(?:http_)?host")) {
                return null;
            }
            List<String> names = ServerNameOrder.names(draft.flow().server.scope());
            boolean isListed = !names.isEmpty() && names.stream().allMatch(name -> name.matches("[\\w-]+\\.[\\w.-]+"));
            draft.differs(
                    rule,
                    isListed ? "applies to the names in server_name" : "applies to any host, not only the request's");
            return (isListed
                            ? names.stream().map(Pcre::quote).collect(Collectors.joining("|", "(?:", ")"))
                            : "[\\w.-]+")
                    + (variable.equals("host") ? "" : "(?::[0-9]+)?");
        });
    }

    /** A rule's second argument, for an expression that has {@code shift} groups before the rule's own. */
    private @Nullable String replacement(Directive rule, int shift) {
        RequestFlow flow = draft.flow().detached();
        String regex = rule.arg(0).startsWith("~") ? expression(rule.arg(0), false) : null;
        var compiled = regex == null ? null : Pcre.compile(regex);
        if (compiled != null) {
            for (int i = 1; i <= 9; i++) {
                flow.bind(
                        Integer.toString(i),
                        i > compiled.groupCount() ? NginxText.EMPTY : NginxText.of(new Group("", i)));
            }
            compiled.namedGroups().forEach((name, number) -> flow.bind(name, NginxText.of(new Group("", number))));
        }
        return text(flow, rule.arg(1)).render(part -> {
            if (part instanceof Group group && group.regex().isEmpty() && group.number() + shift <= 9) {
                return "$" + (group.number() + shift);
            }
            String text = NginxVariables.template(flow, NginxText.of(part), true);
            return text == null || EnvTemplates.occursIn(text) ? null : text.replace("$", "$$");
        });
    }

    private NginxText text(RequestFlow flow, String argument) {
        flow.bind("proxy_host", NginxText.of(target.host()));
        List<Valued> values = draft.context().variables().resolve(flow, argument);
        return values.size() == 1 ? values.get(0).text() : NginxText.UNKNOWN;
    }
}
