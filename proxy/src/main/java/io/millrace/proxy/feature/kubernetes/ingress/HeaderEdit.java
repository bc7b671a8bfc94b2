package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.config.value.EditableHeaders;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * One change of a header.
 *
 * @param value with nginx's variables. If it is empty, the header is removed, or not added
 * @param regex the part to replace; empty for the whole header
 * @param statuses empty for all
 */
@NullMarked
record HeaderEdit(Kind kind, String name, String value, String regex, List<String> statuses) {

    /** In the order in which nginx applies them. */
    enum Kind {
        /** Of the client's request, so a login service sees it too. */
        INPUT,
        REQUEST,
        GRPC_REQUEST,
        /** A further value of a header that an earlier directive sets for the backend. */
        REPEATED,
        HIDE,
        GRPC_HIDE,
        /** Exempts a header from those that are hidden. */
        PASS,
        GRPC_PASS,
        REDIRECT,
        COOKIE_DOMAIN,
        COOKIE_PATH,
        COOKIE_FLAGS,
        SET,
        EXPIRES,
        ADD;

        boolean isOfRequest() {
            return this == INPUT || this == REQUEST || this == GRPC_REQUEST || this == REPEATED;
        }
    }

    HeaderEdit(Kind kind, String name, String value) {
        this(kind, name, value, "", List.of());
    }

    /** For {@code proxy_cookie_path}, {@code proxy_cookie_domain} and {@code proxy_redirect}, by the last word of the name. */
    static List<HeaderEdit> replacing(String part, String from, String to) throws InvalidException {
        boolean isRegex = from.startsWith("~");
        if (!isRegex && from.contains("$")) {
            throw new InvalidException("the text to replace has a variable");
        }
        String regex =
                isRegex ? Condition.regex(from.replaceFirst("^~\\*?", ""), from.startsWith("~*")) : Pcre.quote(from);
        if (part.equals("redirect")) {
            return isRegex
                    ? List.of(replace(Kind.REDIRECT, "Location", UrlAnnotations.spanning(regex, to), to))
                    : List.of(
                            replace(Kind.REDIRECT, "Location", "^" + regex, to),
                            replace(Kind.REDIRECT, "Refresh", "(?i:url=)" + regex, "url=" + to));
        } else if (isRegex) {
            // The expression sees only the attribute's value.
            regex = Pcre.tokens(regex).stream()
                    .map(token -> switch (token) {
                        case "." -> "[^;]";
                        case "^", "$" -> "";
                        default -> token.replace("[^", "[^;");
                    })
                    .collect(Collectors.joining(
                            "", from.matches("~\\*?\\^.*") ? "(?:" : "[^;]*?(?:", from.endsWith("$") ? ")" : ")[^;]*"));
        } else if (part.equals("domain")) {
            regex = "\\.?(?i:" + regex.replaceFirst("^\\\\\\.", "") + ")";
        }
        String end = "";
        if (isRegex || part.equals("domain")) {
            regex = Condition.regex(regex + "(;|$)", false);
            end = "$" + Objects.requireNonNull(Pcre.compile(regex)).groupCount();
        }
        return List.of(replace(
                part.equals("path") ? Kind.COOKIE_PATH : Kind.COOKIE_DOMAIN,
                "Set-Cookie",
                "; *(?i:" + part + ")=" + regex,
                (part.equals("path") ? "; Path=" : "; Domain=") + to + end));
    }

    static HeaderEdit replace(Kind kind, String name, String regex, String to) {
        return new HeaderEdit(kind, name, to, regex, List.of());
    }

    /** Changes nothing, but hides the edits of its kind in outer blocks. */
    static HeaderEdit off(Kind kind) {
        return new HeaderEdit(kind, "", "", "off", List.of());
    }

    /** The keys of a route. */
    static Map<String, Object> keys(List<HeaderEdit> edits, Variables variables) throws InvalidException {
        Map<String, List<Object>> groups = new HashMap<>();
        Map<Kind, List<Object>> replacements = new EnumMap<>(Kind.class);
        for (HeaderEdit edit : edits.stream()
                .filter(each -> !each.isRedundant())
                .sorted(Comparator.comparing(HeaderEdit::kind))
                .toList()) {
            List<Object> group = groups.computeIfAbsent(
                    edit.kind.isOfRequest() ? "request-headers" : "response-headers", unused -> new ArrayList<>());
            String text = variables.template(edit.value, !edit.regex.isEmpty());
            if (edit.regex.isEmpty()) {
                group.add(PathRoutes.merged(
                        edit.operation(text), edit.statuses.isEmpty() ? Map.of() : Map.of("status", edit.statuses)));
            } else {
                // The rules of one kind share a mapping, in which only the first match applies.
                List<Object> rules = replacements.computeIfAbsent(edit.kind, unused -> new ArrayList<>());
                if (rules.isEmpty()) {
                    group.add(Map.of("replace", rules));
                }
                rules.add(Map.of("name", edit.name, "regex", edit.regex, "to", text));
            }
        }
        return Map.copyOf(groups);
    }

    /** Millrace writes these itself, also for WebSockets. Removing Upgrade would forbid those, and is refused. */
    private boolean isRedundant() {
        return (EditableHeaders.isFixed(name)
                        && !(kind.isOfRequest() && name.equalsIgnoreCase("Upgrade") && value.isEmpty()))
                || (kind.isOfRequest()
                        && name.matches("(?i)x-forwarded-(?:for|host|port|scheme)")
                        && value.matches("(?i)\\$(?:http|proxy_add)_" + name.replace('-', '_')));
    }

    /** Whether it gives the backend the scheme that the client reports. */
    boolean passesScheme() {
        return kind.isOfRequest()
                && name.equalsIgnoreCase(Condition.SCHEME_HEADER)
                && value.equalsIgnoreCase("$http_x_forwarded_proto");
    }

    boolean covers(String header) {
        return name.endsWith("*")
                ? header.regionMatches(true, 0, name, 0, name.length() - 1)
                : name.equalsIgnoreCase(header);
    }

    private Map<String, Object> operation(String text) {
        if (kind == Kind.EXPIRES) {
            // nginx replaces the backend's Expires with a date, which clients ignore beside Cache-Control.
            return Map.of("set", Map.of(name, text, "Expires", ""));
        }
        if (kind == Kind.REPEATED || (kind == Kind.ADD && !name.matches("(?i)content-type|etag|last-modified"))) {
            return Map.of("add", Map.of(name, text));
        }
        return text.isEmpty() ? Map.of("remove", List.of(name)) : Map.of("set", Map.of(name, text));
    }
}
