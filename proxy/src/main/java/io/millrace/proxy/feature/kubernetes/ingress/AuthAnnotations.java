package io.millrace.proxy.feature.kubernetes.ingress;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.IntNode;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.References;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Basic and external authentication. A URL only selects a pool: no name in it is ever resolved. */
@NullMarked
record AuthAnnotations(Inputs inputs, Annotations annotations, ObjectKey ingress, Backends backends) {

    private static final String OWN_HOST = "\\$(?:host|http_host|best_http_host)";
    private static final Pattern URL = Pattern.compile("(?<scheme>https?|\\$scheme)://(?<authority>(?<host>[a-z0-9.-]+|"
            + OWN_HOST + ")(?::(?<port>[0-9]{1,5}))?)(?<path>/[^?$]*)?(?<query>\\?[^$]*)?");
    private static final Pattern SERVICE =
            Pattern.compile("([a-z0-9-]+)\\.([a-z0-9-]+)\\.svc(?:\\.cluster\\.local\\.?)?");
    private static final Pattern RETURN_PARAMETER =
            Pattern.compile("([\\w.-]+)=(?:(?:https?|\\$scheme|\\$pass_access_scheme)(?:://|(?i:%3A%2F%2F))" + OWN_HOST
                    + ")?\\$(?:escaped_)?request_uri(?:\\$is_args\\$args)?");

    /** A hash of the Secret's that would take more than some tenths of a second to verify. */
    private static final Pattern COSTLY_HASH = Pattern.compile("\\$2.\\$(?:1[3-9]|[2-9][0-9])\\$|\\$rounds=[0-9]{6}");

    Map<String, Object> keys(String host) throws InvalidException, UnresolvedException {
        boolean basic = annotations.has("auth-type") || annotations.has("auth-secret");
        boolean external = annotations.has("auth-url") || annotations.has("auth-signin");
        if (basic && external) {
            throw new InvalidException("it has both basic and external authentication (expected: one of them)");
        } else if (basic) {
            // As in ingress-nginx, the backend does not get the password.
            return Map.of(
                    "auth",
                    Map.of(annotations.oneOf("auth-type", "basic"), basic()),
                    "request-headers",
                    Map.of("remove", List.of("Authorization")));
        }
        return external ? Map.of("auth", Map.of("forward", forward(host))) : Map.of();
    }

    private Map<String, Object> basic() throws InvalidException, UnresolvedException {
        boolean isMap =
                annotations.oneOf("auth-secret-type", "auth-file", "auth-map").equals("auth-map");
        String name = annotations.text("auth-secret");
        if (!name.matches("([a-z0-9-]{1,63}/)?[a-z0-9.-]{1,253}")) {
            throw new InvalidException("the annotation auth-secret names no Secret (expected: NAME or NAMESPACE/NAME)");
        }
        int slash = name.indexOf('/');
        var secret = new ObjectKey(
                ObjectKind.SECRET,
                slash < 0 ? ingress.namespace() : name.substring(0, slash),
                name.substring(slash + 1));
        JsonNode data = References.follow(inputs, ingress, secret).json().path("data");
        String users = isMap
                ? data.propertyStream()
                        .map(user -> user.getKey() + ":" + decoded(user.getValue()))
                        .collect(Collectors.joining("\n"))
                : decoded(data.path("auth"));
        if (users.isBlank()) {
            throw new InvalidException(
                    secret + " has no users (expected: an htpasswd file in its key auth, or hashes for auth-map)");
        } else if (COSTLY_HASH.matcher(users).find()) {
            throw new InvalidException(secret
                    + " has a hash that is too slow (expected: a bcrypt cost up to 12, or under 100,000 rounds)");
        }
        return Map.of(
                "users",
                users,
                "realm",
                annotations.text("auth-realm", "Restricted").replaceAll("[^ !#-\\[\\]-~]", "?"));
    }

    private static String decoded(JsonNode value) {
        return new String(Base64.getDecoder().decode(value.asText("")), StandardCharsets.UTF_8);
    }

    private Map<String, Object> forward(String host) throws InvalidException, UnresolvedException {
        annotations.oneOf("auth-method", "get");
        Matcher url = URL.matcher(annotations.text("auth-url"));
        if (!url.matches()) {
            // The value is left out, because it may have a password.
            throw new InvalidException(
                    "the annotation auth-url is not valid (expected: an http or https URL with no variable but $host)");
        }
        String path = Objects.requireNonNullElse(url.group("path"), "/");
        Map<String, Object> keys = new HashMap<>(signIn());
        keys.put("pool", pool(url, path, host));
        keys.put("path", path + Objects.requireNonNullElse(url.group("query"), ""));
        keys.put("copy-headers", annotations.list("auth-response-headers", ""));
        if (!url.group("host").startsWith("$")) {
            keys.put("host", url.group("authority").replaceFirst("\\.(?=:|$)", ""));
        }
        return keys;
    }

    private String pool(Matcher url, String path, String ownHost) throws InvalidException, UnresolvedException {
        String listed = inputs.settings()
                .ingress()
                .authPools()
                .get(url.group("scheme") + "://" + url.group("authority") + path);
        if (listed != null) {
            return listed;
        }
        Matcher service = SERVICE.matcher(url.group("host"));
        if (service.matches()) {
            boolean tls = url.group("scheme").equals("https");
            int port = url.group("port") != null ? Integer.parseInt(url.group("port")) : tls ? 443 : 80;
            return backends.pool(
                    service.group(2), service.group(1), IntNode.valueOf(port), tls ? ProxyAnnotations.TLS : Map.of());
        }
        String host = url.group("host").startsWith("$") ? ownHost : url.group("host");
        HostShare.Entry target = url.group("port") == null ? serving(host, path) : null;
        // The application's own catch-all may respond 200 to anything, which would admit everybody.
        if (target == null
                || (host.equals(ownHost) && target.path().start().length() <= 1)
                || target.ingress().annotations.has("rewrite-target")
                || Annotations.GUARDS.stream().anyMatch(target.ingress().annotations::has)) {
            throw new InvalidException(
                    "the annotation auth-url is not allowed (expected: SERVICE.NAMESPACE.svc as its host, a path that an open Ingress of this namespace serves, or a URL in kubernetes.ingress.auth-urls)");
        }
        target.ingress().annotations.requireSupported();
        return backends.pool(target.path(), new ProxyAnnotations(target.ingress().annotations).poolKeys(target.path()));
    }

    /**
     * The path of this namespace that serves the URL. Null if a longer path may be meant, because the wrong backend could
     * admit everybody. One of another namespace casts doubt only on a catch-all.
     */
    private HostShare.@Nullable Entry serving(String host, String path) {
        List<HostShare.Entry> candidates = inputs.get(new ServedIngresses.OnHost(host)).ingresses().stream()
                .filter(each -> !each.isCanary)
                .flatMap(each -> each.paths(host).stream().map(own -> new HostShare.Entry(each, own)))
                .filter(entry -> entry.path().mayCover(path))
                .toList();
        return candidates.stream()
                .filter(entry -> isOwn(entry) && entry.path().covers(path))
                .max(Comparator.comparingInt(AuthAnnotations::length))
                .filter(best -> candidates.stream()
                        .filter(other -> isOwn(other) || length(best) <= 1)
                        .noneMatch(other -> length(other) > length(best) || other.ingress().isTooLarge))
                .orElse(null);
    }

    private boolean isOwn(HostShare.Entry entry) {
        return entry.ingress().namespace().equals(ingress.namespace());
    }

    private static int length(HostShare.Entry entry) {
        return entry.path().start().length();
    }

    /** Millrace appends the requested URL itself, so the parameter that asks for it is taken out. */
    private Map<String, Object> signIn() throws InvalidException {
        if (!annotations.has("auth-signin")) {
            return Map.of();
        }
        String[] parts = annotations
                .text("auth-signin")
                .replaceFirst("^(?:https?|\\$scheme)://" + OWN_HOST + "(?=/)", "")
                .split("[?&]", -1);
        String parameter = annotations.text("auth-signin-redirect-param", "rd");
        List<String> query = new ArrayList<>();
        for (String part : List.of(parts).subList(1, parts.length)) {
            Matcher returns = RETURN_PARAMETER.matcher(part);
            if (returns.matches()) {
                parameter = returns.group(1);
            } else if (!part.endsWith("=$request_method")) {
                query.add(part);
            }
        }
        String url = parts[0] + (query.isEmpty() ? "" : "?" + String.join("&", query));
        if (url.contains("$")) {
            throw annotations.invalid("auth-signin", "variables only for its host and for the requested URL");
        }
        return Map.of("sign-in", url, "sign-in-parameter", parameter);
    }
}
