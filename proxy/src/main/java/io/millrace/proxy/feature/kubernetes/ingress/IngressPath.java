package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.config.schema.Refused;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * One path of an Ingress, or its default backend for one host.
 *
 * @param host empty for any
 * @param service the name of the backend; empty if it is not a Service
 * @param port a number or a name
 */
@NullMarked
record IngressPath(String host, Type type, String text, String service, JsonNode port) {

    enum Type {
        EXACT,
        /** Whole segments. */
        PREFIX,
        /** ImplementationSpecific: any path that starts with the text. */
        TEXT,
        REGEX,
        DEFAULT
    }

    static final String CHALLENGES = "/.well-known/acme-challenge";
    static final String SOLVER_SERVICE = "cm-acme-http-solver-";

    private static final Pattern PLAIN = Pattern.compile("[\\w/.~-]*");
    private static final Pattern LITERAL_START = Pattern.compile("/[\\w/~-]{0,255}(?![?*{])");
    private static final Pattern ESCAPE_OR_CLASS =
            Pattern.compile("\\\\Q.*?(?:\\\\E|$)|\\\\.|\\[\\^?]?(?:\\[:\\w+:]|\\\\.|[^]])*+]");
    private static final Pattern NEEDS_ESCAPE = Pattern.compile("[^\\w.~!$&'()*+,;=:@/%-]|%(?!\\p{XDigit}{2})");

    /** One more than a route takes, so that a path that is cut here is still refused. */
    private static final int MAX_LENGTH = 1025;

    static IngressPath of(String host, JsonNode entry) {
        String text = entry.path("path").asString("").isEmpty()
                ? "/"
                : entry.path("path").asString("");
        Type type = switch (entry.path("pathType").asString("")) {
            case "Exact" -> Type.EXACT;
            case "Prefix" -> Type.PREFIX;
            default -> text.equals("/") ? Type.PREFIX : Type.TEXT;
        };
        return of(host, type, text.substring(0, Math.min(text.length(), MAX_LENGTH)), entry.path("backend"));
    }

    static IngressPath of(String host, Type type, String text, JsonNode backend) {
        JsonNode port = backend.at("/service/port");
        return new IngressPath(
                host,
                type,
                text,
                backend.at("/service/name").asString(""),
                port.path(port.has("name") ? "name" : "number"));
    }

    /** For the requests that no other path of the host matches. It has no backend. */
    static IngressPath rest(String host) {
        return of(host, Type.DEFAULT, "/", MissingNode.getInstance());
    }

    IngressPath withHost(String other) {
        return new IngressPath(other, type, text, service, port);
    }

    /** As it is read on a host with regular expressions. */
    IngressPath asRegex() {
        boolean stays = type == Type.DEFAULT
                || ((type == Type.EXACT || isChallenge()) && PLAIN.matcher(text).matches());
        return stays ? this : new IngressPath(host, Type.REGEX, text, service, port);
    }

    boolean isChallenge() {
        return text.startsWith(CHALLENGES) && PLAIN.matcher(text).matches();
    }

    /** Whether cert-manager has added it for an HTTP-01 challenge. */
    boolean isSolver() {
        return isChallenge() && service.startsWith(SOLVER_SERVICE);
    }

    /**
     * Higher for the path that ingress-nginx tries first. It serves a Prefix as the exact path and the path with a final slash.
     * The only plain paths beside expressions are exact ones and ACME challenges.
     */
    int precedence() {
        return switch (type) {
            case DEFAULT -> 0;
            case REGEX -> text.length();
            case TEXT -> MAX_LENGTH + text.length();
            case PREFIX -> MAX_LENGTH + text.length() + (text.endsWith("/") ? 0 : 1);
            case EXACT -> 3 * MAX_LENGTH;
        };
    }

    /** Of expressions with one length, ingress-nginx tries the one that sorts last first. */
    String tieBreak() {
        return type == Type.REGEX ? text : "";
    }

    /** Equal for paths of one host that compete. */
    String place() {
        return switch (type) {
            case DEFAULT -> "";
            case EXACT -> "=" + text;
            case PREFIX, TEXT, REGEX -> withoutFinalSlash();
        };
    }

    private String withoutFinalSlash() {
        return text.length() > 1 && text.endsWith("/") ? text.substring(0, text.length() - 1) : text;
    }

    /** What every path that it matches starts with; for an expression, in lower case. */
    String start() {
        return switch (type) {
            case DEFAULT -> "";
            case EXACT, TEXT -> text;
            case PREFIX -> withoutFinalSlash();
            case REGEX -> literalStart();
        };
    }

    /** Its start, in a spelling that begins with the scope of each path that may enclose it. */
    String scope() {
        String end = type == Type.EXACT ? "/ " : type == Type.PREFIX ? "/" : "";
        String escaped = encoded(start() + end).replace("+", "%2B");
        return URLDecoder.decode(escaped, StandardCharsets.ISO_8859_1)
                .replaceAll("/+", "/")
                .toLowerCase(Locale.ROOT);
    }

    private String literalStart() {
        String bare = ESCAPE_OR_CLASS.matcher(text).replaceAll("");
        int depth = 0;
        for (int at = 0; at < bare.length(); at++) {
            char next = bare.charAt(at);
            depth += next == '(' ? 1 : next == ')' ? -1 : 0;
            if (next == '|' && depth <= 0) {
                return "/";
            }
        }
        Matcher start = LITERAL_START.matcher(text);
        return start.lookingAt() && text.length() < MAX_LENGTH ? start.group().toLowerCase(Locale.ROOT) : "/";
    }

    /** Whether it certainly matches this path. */
    boolean covers(String path) {
        return switch (type) {
            case EXACT -> path.equals(text);
            case PREFIX -> text.equals("/") || (path + "/").startsWith(start() + "/");
            case TEXT, DEFAULT -> path.startsWith(start());
            case REGEX -> false;
        };
    }

    /** Whether it matches this path, or might as an expression. */
    boolean mayCover(String path) {
        return covers(path)
                || (!PLAIN.matcher(text).matches()
                        && path.toLowerCase(Locale.ROOT).startsWith(literalStart()));
    }

    /** What its requests have in common. An expression ignores case, so its start is not known. */
    KnownPath known() {
        return KnownPath.of(type == Type.REGEX ? "" : start(), type == Type.EXACT);
    }

    /** An expression for its requests. */
    String regex() {
        return switch (type) {
            case DEFAULT, TEXT -> "^" + Pcre.quote(start());
            case EXACT -> "^" + Pcre.quote(text) + "$";
            case PREFIX -> text.equals("/") ? "^" : "^" + Pcre.quote(start()) + "(?:/|$)";
            case REGEX -> "(?i)^" + text;
        };
    }

    /** The keys of a route's match. */
    Map<String, Object> match() {
        return onHost(
                switch (type) {
                    case DEFAULT -> Map.of();
                    case EXACT -> Map.of("path", "=" + encoded(text));
                    case PREFIX -> Map.of("path", encoded(text));
                    case TEXT -> Map.of("path-prefix", encoded(text));
                    case REGEX -> Map.of("path-prefix", start(), "path-regex", "^" + text, "ignore-case", true);
                });
    }

    /** For a path that is not valid: a match with all requests that it may have meant. */
    Map<String, Object> widerMatch() {
        return onHost(Map.of("path-prefix", literalStart(), "ignore-case", true));
    }

    private Map<String, Object> onHost(Map<String, Object> ofPath) {
        Map<String, Object> match = new HashMap<>(ofPath);
        match.put("host", host.isEmpty() ? "*" : host);
        if (host.startsWith("*")) {
            match.put("host-regex", "^[^.]+" + host.substring(1).replace(".", "\\.") + "\\.?$");
        }
        return match;
    }

    static String encoded(String path) {
        String bytes = new String(path.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        return NEEDS_ESCAPE
                .matcher(bytes)
                .replaceAll(found -> "%%%02X".formatted((int) found.group().charAt(0)));
    }

    String describe() {
        return (type == Type.DEFAULT ? "the default backend" : "the path " + Refused.quoted(text))
                + (host.isEmpty() ? "" : " of " + host);
    }
}
