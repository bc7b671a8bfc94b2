package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.model.WithheldHeaders;
import io.millrace.proxy.traffic.http.ForwardedPolicy;
import io.millrace.proxy.traffic.wire.HeaderName;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** A test of a request, as one key of a route's match. */
@NullMarked
record Condition(String key, Object value, boolean negated) {

    /** Adds routes for all requests of a match. */
    interface Branch {
        void add(Map<String, Object> match) throws InvalidException;
    }

    static final String SCHEME_HEADER = "x-forwarded-proto";

    private static final String PATH = "path-regex";
    private static final Pattern METHODS = Pattern.compile("\\^?\\(?(?:\\?:)?([A-Z|]+)\\)?\\$?");

    static Condition ofPath(String regex) {
        return new Condition(PATH, regex, false);
    }

    static Condition ofHeader(String name, String regex, boolean negated) {
        return new Condition("headers", Map.of(name, Map.of("regex", regex)), negated);
    }

    /** Reads the arguments of nginx's {@code if}. */
    static Condition of(List<String> arguments) throws InvalidException {
        String[] words = String.join("\0", arguments)
                .replaceFirst("(?s)^\\(\0?(.*?)\0?\\)$", "$1")
                .split("\0", -1);
        boolean isBare = words.length == 1;
        if (!isBare && (words.length != 3 || !words[1].matches("!?(=|~\\*?)"))) {
            throw unsupported();
        }
        // A variable by itself is false if it is empty or 0.
        String text = isBare ? "[^0]|.." : words[2];
        String operator = isBare ? "~" : words[1];
        boolean isEquality = operator.endsWith("=");
        if (isEquality && text.contains("$")) {
            throw unsupported();
        }
        // A missing header matches no expression, so the test for an empty value is turned around.
        boolean isEmpty = text.equals(isEquality ? "" : "^$");
        boolean negated = operator.startsWith("!") != isEmpty;
        String regex = isEmpty ? "." : regex(isEquality ? "^" + Pcre.quote(text) + "$" : text, operator.endsWith("*"));
        String name = words[0].toLowerCase(Locale.ROOT);
        Matcher methods = METHODS.matcher(text);
        if (name.equals("$uri")) {
            return new Condition(PATH, regex, negated);
        } else if (name.equals("$host")) {
            return new Condition("host-regex", regex.replace("$", "\\.?$"), negated);
        } else if (name.matches("\\$(request_uri|args|query_string)")) {
            return new Condition(
                    "raw", Map.of(name.endsWith("uri") ? "target" : "query", Map.of("regex", regex)), negated);
        } else if (name.matches("\\$(scheme|pass_access_scheme)") && isEquality && text.matches("https?")) {
            return new Condition("scheme", text, negated);
        } else if (name.equals("$remote_addr") && isEquality && text.matches("[0-9.]+")) {
            return new Condition("source", text, negated);
        } else if (name.equals("$request_method") && methods.matches()) {
            // These methods contain the names of others.
            Stream<String> longer =
                    Stream.of("PROPPATCH", "UNLOCK").filter(each -> new KnownPath(each, true).mustMatch(regex));
            return new Condition(
                    "method",
                    Stream.concat(Stream.of(methods.group(1).split("\\|")), longer)
                            .distinct()
                            .toList(),
                    negated);
        } else if (name.matches("\\$http_(?!x_forwarded(?!_proto$)|forwarded)\\w+")
                && !new KnownPath("", true).mayMatch(regex)) {
            return ofHeader(name.substring("$http_".length()).replace('_', '-'), regex, negated);
        }
        throw unsupported();
    }

    private static InvalidException unsupported() {
        return new InvalidException("this condition is not supported");
    }

    static String regex(String pcre, boolean ignoreCase) throws InvalidException {
        String regex = Pcre.convert(RegexBytes.escape(pcre, ignoreCase), ignoreCase);
        if (regex == null) {
            throw new InvalidException(
                    "the expression is not valid (expected: RE2 syntax, without lookaround or backreferences)");
        }
        return regex;
    }

    /** A match sees the client's header, which could be forged or secret if pods do not get it. */
    void requireForwardedBy(List<ListenerConfig> listeners) throws InvalidException {
        if (!key.equals("headers")) {
            return;
        }
        String header = ((Map<?, ?>) value).keySet().iterator().next().toString();
        if (header.equals(SCHEME_HEADER)) {
            // The scheme is no secret, and a redirect to HTTPS may depend on it.
            return;
        }
        if (ForwardedPolicy.needsTrust(HeaderName.of(header).kind())
                || listeners.stream().anyMatch(each -> WithheldHeaders.isWithheld(each, header))) {
            throw new InvalidException("a snippet tests the header " + header
                    + ", which the listener or its filters may remove or replace");
        }
    }

    /** Empty if it does not test the path. */
    String pathRegex() {
        return key.equals(PATH) ? value.toString() : "";
    }

    /**
     * Divides a match. It can have each key only once, but many exclusions. So the requests that fail the test
     * usually get their routes first, and the others are those that are left.
     */
    void split(Map<String, Object> match, Branch ifTrue, Branch ifFalse) throws InvalidException {
        Branch found = negated ? ifFalse : ifTrue;
        Branch missing = negated ? ifTrue : ifFalse;
        if (key.equals(PATH) && !match.containsKey(PATH)) {
            found.add(PathRoutes.merged(match, Map.of(key, value)));
            missing.add(match);
        } else {
            List<Object> exclusions = new ArrayList<>((List<?>) match.getOrDefault("not", List.of()));
            exclusions.add(Map.of(key, value));
            missing.add(PathRoutes.merged(match, Map.of("not", exclusions)));
            found.add(match);
        }
    }
}
