package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The ingress-nginx annotations of one Ingress. Only what could be a guard is refused; the rest is ignored with a warning.
 *
 * @param values by name, without the prefix. A guard with the old prefix keeps its whole name
 * @param warnings about those that are ignored
 * @param snippets those that could be read, by name
 * @param snippetProblems why the others could not
 */
@NullMarked
record Annotations(
        Map<String, String> values,
        List<String> warnings,
        Map<String, Snippet> snippets,
        Map<String, String> snippetProblems) {

    static final Annotations NONE = new Annotations(Map.of());

    private static final String OLD_PREFIX = "ingress.kubernetes.io/";
    private static final String PREFIX = "nginx." + OLD_PREFIX;
    private static final Pattern SIZE = Pattern.compile("([0-9]{1,12})([kmg]?)");
    private static final long MAX_BYTES = 1L << 40;
    private static final int MAX_WARNINGS = 8;

    /** Those that decide who is admitted. */
    static final List<String> GUARDS =
            words("allowlist-source-range whitelist-source-range denylist-source-range auth-type auth-secret auth-url");

    /** The same for a whole host. */
    private static final List<String> CLIENT_AUTH_GUARDS = words("auth-tls-secret auth-tls-match-cn");

    /** ingress-nginx applies these guards to every path of their host, even from a canary. */
    private static final List<String> HOST_CERTIFICATE_GUARDS = words("auth-tls-secret proxy-ssl-secret");

    /** It applies these to every path too, except from a canary. */
    private static final List<String> HOST_GUARDS = words("server-snippet ssl-ciphers");

    /** The other guards of ingress-nginx. It is retired, so a name that is not listed here never guarded anything. */
    private static final List<String> UNSUPPORTED_GUARDS = words("""
            proxy-ssl-secret ssl-ciphers
            enable-modsecurity enable-owasp-core-rules modsecurity-snippet enable-global-auth auth-proxy-set-headers
            """);

    static final List<String> SUPPORTED = words("""
            ssl-redirect force-ssl-redirect use-regex rewrite-target app-root upstream-vhost
            permanent-redirect permanent-redirect-code temporal-redirect temporal-redirect-code
            proxy-body-size proxy-connect-timeout proxy-read-timeout proxy-send-timeout
            proxy-buffering proxy-request-buffering backend-protocol
            ssl-passthrough server-alias from-to-www-redirect load-balance upstream-hash-by
            affinity session-cookie-name session-cookie-path session-cookie-domain session-cookie-samesite
            session-cookie-secure session-cookie-max-age session-cookie-expires
            canary canary-by-header canary-by-header-value canary-by-header-pattern canary-by-cookie
            canary-weight canary-weight-total
            allowlist-source-range whitelist-source-range denylist-source-range
            limit-rps limit-rpm limit-burst-multiplier limit-connections limit-allowlist limit-whitelist
            auth-type auth-secret auth-secret-type auth-realm
            auth-url auth-method auth-signin auth-signin-redirect-param auth-response-headers
            auth-tls-secret auth-tls-verify-client auth-tls-verify-depth auth-tls-match-cn auth-tls-error-page
            auth-tls-pass-certificate-to-upstream
            enable-cors cors-allow-origin cors-allow-methods cors-allow-headers cors-expose-headers
            cors-allow-credentials cors-max-age
            configuration-snippet server-snippet auth-snippet satisfy limit-rate limit-rate-after
            x-forwarded-prefix proxy-cookie-path proxy-cookie-domain proxy-redirect-from proxy-redirect-to
            proxy-next-upstream proxy-next-upstream-tries mirror-target mirror-request-body
            custom-http-errors disable-proxy-intercept-errors default-backend
            """);

    /** They tune nginx or its telemetry. Ignoring them admits no request that nginx would refuse. */
    private static final List<String> HARMLESS = words("""
            client-body-buffer-size proxy-buffer-size proxy-buffers-number proxy-busy-buffers-size
            proxy-max-temp-file-size proxy-http-version proxy-next-upstream-timeout service-upstream
            enable-access-log enable-rewrite-log enable-opentracing enable-opentelemetry http2-push-preload
            preserve-trailing-slash affinity-mode affinity-canary-behavior session-cookie-change-on-failure
            session-cookie-conditional-samesite-none session-cookie-hash auth-cache-key auth-cache-duration
            auth-keepalive auth-keepalive-requests auth-keepalive-timeout auth-always-set-cookie
            auth-keepalive-share-vars opentelemetry-operation-name opentelemetry-trust-incoming-span
            opentracing-trust-incoming-span modsecurity-transaction-id relative-redirects connection-proxy-header
            """);

    /** With these values they ask for nothing. */
    private static final Set<String> INACTIVE = Set.copyOf(words("""
            ssl-passthrough=false enable-modsecurity=false enable-owasp-core-rules=false enable-global-auth=false
            from-to-www-redirect=false proxy-ssl-verify=off satisfy=all
            proxy-ssl-server-name=off use-port-in-redirects=false
            """));

    Annotations(Map<String, String> values) {
        this(values, List.of(), Map.of(), Map.of());
    }

    static List<String> words(String text) {
        return List.of(text.strip().split("\\s+"));
    }

    static Annotations of(JsonNode annotations) {
        Map<String, String> values = new TreeMap<>();
        List<String> warnings = new ArrayList<>();
        annotations.forEachEntry((key, value) -> {
            boolean isCurrent = key.startsWith(PREFIX);
            String name = key.substring(key.indexOf('/') + 1);
            String text = value.asString("").strip();
            // Many charts write an annotation with both prefixes.
            boolean counts = isCurrent || (key.startsWith(OLD_PREFIX) && !annotations.has(PREFIX + name));
            if (!counts || asksForNothing(name, text)) {
                return;
            }
            if (isCurrent || isGuard(name)) {
                values.put(isCurrent ? name : key, text);
            }
            if (!isGuard(name) && !(isCurrent && SUPPORTED.contains(name))) {
                warnings.add("the annotation " + key + " is ignored"
                        + (isCurrent ? ", because it is not supported" : " (expected: the prefix " + PREFIX + ")"));
            }
        });
        Map<String, Snippet> snippets = new HashMap<>();
        Map<String, String> problems = new TreeMap<>();
        for (String name : Snippet.NAMES) {
            try {
                if (values.containsKey(name)) {
                    snippets.put(name, SnippetReader.read(name, values.get(name), warnings));
                }
            } catch (InvalidException e) {
                problems.put(name, String.valueOf(e.getMessage()));
            }
        }
        snippets.getOrDefault(Snippet.OF_PATH, Snippet.NONE).settings().forEach(values::putIfAbsent);
        TuningValues.dropInvalid(values, warnings);
        return values.isEmpty() && warnings.isEmpty()
                ? NONE
                : new Annotations(
                        values, warnings.stream().limit(MAX_WARNINGS).toList(), Map.copyOf(snippets), problems);
    }

    /** With the valid ones of these values where it has none of its own. */
    Annotations withDefaults(Map<String, String> defaults) {
        if (defaults.isEmpty()) {
            return this;
        }
        Map<String, String> all = new TreeMap<>(defaults);
        TuningValues.dropInvalid(all, new ArrayList<>());
        all.putAll(values);
        return new Annotations(all, warnings, snippets, snippetProblems);
    }

    /** Also empty if it is refused, so {@link #requireSupported} must be called too. */
    Snippet snippet(String name) {
        return snippets.getOrDefault(name, Snippet.NONE);
    }

    private static boolean asksForNothing(String name, String text) {
        return HARMLESS.contains(name)
                || INACTIVE.contains(name + "=" + text.toLowerCase(Locale.ROOT))
                || (name.equals("modsecurity-snippet") && text.equalsIgnoreCase("SecRuleEngine Off"))
                || (text.isEmpty() && !GUARDS.contains(name) && !name.equals("canary"));
    }

    private static boolean isGuard(String name) {
        return GUARDS.contains(name)
                || CLIENT_AUTH_GUARDS.contains(name)
                || Snippet.NAMES.contains(name)
                || UNSUPPORTED_GUARDS.contains(name)
                || name.startsWith(OLD_PREFIX);
    }

    void requireSupported() throws InvalidException {
        flag("use-regex", false);
        flag("ssl-passthrough", false);
        if (!flag("canary", false)
                && !has("canary")
                && values.keySet().stream().anyMatch(name -> name.startsWith("canary-"))) {
            throw new InvalidException("it has canary rules without the annotation canary");
        }
        for (String name : values.keySet()) {
            if (name.startsWith(OLD_PREFIX)) {
                throw new InvalidException(
                        "the annotation " + name + " is not supported (expected: the prefix " + PREFIX + ")");
            } else if (snippetProblems.containsKey(name)) {
                throw new InvalidException(snippetProblems.get(name));
            } else if (UNSUPPORTED_GUARDS.contains(name)) {
                throw new InvalidException("the annotation " + PREFIX + name + " is not supported");
            }
        }
    }

    /** The name of an unsupported one that guards the whole host; null if there is none. */
    @Nullable
    String hostGuard() {
        return Stream.concat(HOST_CERTIFICATE_GUARDS.stream(), isTrue("canary") ? Stream.empty() : HOST_GUARDS.stream())
                .filter(name -> !text(name, text(OLD_PREFIX + name)).isEmpty())
                .filter(name -> !snippets.containsKey(name) && !(CLIENT_AUTH_GUARDS.contains(name) && has(name)))
                .findFirst()
                .orElse(null);
    }

    /** Whether one of them decides who is admitted to its own paths, or might. */
    boolean mayGuard() {
        return values.keySet().stream()
                        .anyMatch(name ->
                                isGuard(name) && !snippets.containsKey(name) && !CLIENT_AUTH_GUARDS.contains(name))
                || snippet(Snippet.OF_PATH).mayGuard();
    }

    boolean has(String name) {
        return values.containsKey(name);
    }

    /** Whether it is set with either prefix, to anything but false. */
    boolean mayBeOn(String name) {
        return Stream.of(name, OLD_PREFIX + name).anyMatch(each -> has(each) && !isFalse(each));
    }

    boolean isTrue(String name) {
        return has(name) && text(name).matches("1|t|T|true|True|TRUE");
    }

    private boolean isFalse(String name) {
        return text(name).matches("0|f|F|false|False|FALSE");
    }

    /** Empty if it is missing. */
    String text(String name) {
        return text(name, "");
    }

    String text(String name, String fallback) {
        String text = values.getOrDefault(name, "");
        return text.isEmpty() ? fallback : text;
    }

    boolean flag(String name, boolean fallback) throws InvalidException {
        if (has(name) && !isTrue(name) && !isFalse(name)) {
            throw invalid(name, "true or false");
        }
        return has(name) ? isTrue(name) : fallback;
    }

    /** In lower case. The first choice is the default. */
    String oneOf(String name, String... choices) throws InvalidException {
        String text = values.getOrDefault(name, choices[0]).toLowerCase(Locale.ROOT);
        if (!List.of(choices).contains(text)) {
            throw invalid(name, String.join(" or ", choices));
        }
        return text;
    }

    int number(String name, int fallback) throws InvalidException {
        if (has(name) && !text(name).matches("[0-9]{1,9}")) {
            throw invalid(name, "a whole number without a unit");
        }
        return has(name) ? Integer.parseInt(text(name)) : fallback;
    }

    int seconds(String name, int fallback) {
        return has(name) ? Integer.parseInt(text(name).replace("s", "")) : fallback;
    }

    /** Sizes above 1 TiB count as that. */
    long bytes(String name) throws InvalidException {
        Matcher size = SIZE.matcher(text(name).toLowerCase(Locale.ROOT));
        if (!size.matches()) {
            throw invalid(name, "a size such as 512k, 8m or 1g");
        }
        int shift = 10 * " kmg".indexOf(size.group(2));
        return Math.min(Long.parseLong(size.group(1)), MAX_BYTES >> shift) << shift;
    }

    ObjectKey secret(String name, ObjectKey ingress) throws InvalidException {
        String text = text(name);
        if (!text.matches("([a-z0-9-]{1,63}/)?[a-z0-9.-]{1,253}")) {
            throw new InvalidException(
                    "the annotation " + name + " names no Secret (expected: NAME or NAMESPACE/NAME)");
        }
        int slash = text.indexOf('/');
        return new ObjectKey(
                ObjectKind.SECRET,
                slash < 0 ? ingress.namespace() : text.substring(0, slash),
                text.substring(slash + 1));
    }

    List<String> list(String name, String fallback) {
        return Stream.of(text(name, fallback).split(","))
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .distinct()
                .toList();
    }

    InvalidException invalid(String name, String expected) {
        return new InvalidException(new Refused("the annotation " + name + " is", expected).message(text(name)));
    }
}
