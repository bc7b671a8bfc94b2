package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.model.ServicePool;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** How requests are forwarded: protocol, timeouts, buffering, affinity and CORS. */
@NullMarked
record ProxyAnnotations(Annotations annotations) {

    /** ingress-nginx verifies no backend by default. */
    static final Map<String, Object> TLS = Map.of("tls", Map.of("verify", false));

    private static final int DAY_SECONDS = 86_400;
    private static final int DEFAULT_TIMEOUT_SECONDS = 60;
    private static final int CONNECT_ATTEMPTS = 3;
    private static final String CORS_HEADERS =
            "DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization";

    Map<String, Object> routeKeys() throws InvalidException {
        Map<String, Object> keys = new HashMap<>();
        if (annotations.has("proxy-read-timeout") || annotations.has("proxy-send-timeout")) {
            int read = annotations.seconds("proxy-read-timeout", DEFAULT_TIMEOUT_SECONDS);
            String idle = timeout(Math.max(read, annotations.seconds("proxy-send-timeout", read)));
            keys.put("timeouts", Map.of("response-head", timeout(read), "stream-idle", idle, "tunnel-idle", idle));
        }
        if (annotations.has("proxy-buffering") || annotations.has("proxy-request-buffering")) {
            String request = annotations.oneOf("proxy-request-buffering", "on", "off");
            String response = annotations.oneOf("proxy-buffering", "off", "on");
            boolean off = protocol().startsWith("grpc") || (request.equals("off") && response.equals("off"));
            keys.put("buffering", off ? "off" : Map.of("request", request, "response", response));
        }
        return keys;
    }

    private static String timeout(long seconds) {
        return Math.min(seconds, DAY_SECONDS) + "s";
    }

    private String protocol() throws InvalidException {
        String protocol = annotations.oneOf("backend-protocol", "http", "https", "grpc", "grpcs", "auto_http");
        return !annotations.isTrue("ssl-passthrough") ? protocol : protocol.startsWith("grpc") ? "grpcs" : "https";
    }

    HeaderInheritance.Handler handler() throws InvalidException {
        return protocol().startsWith("grpc") ? HeaderInheritance.Handler.GRPC : HeaderInheritance.Handler.PROXY;
    }

    /** Further keys of the pool, for the requests of an https listener. */
    Map<String, Object> securePoolKeys() throws InvalidException {
        return protocol().equals("auto_http") ? PathRoutes.merged(TLS, Map.of("upstream-protocol", "h1")) : Map.of();
    }

    Map<String, Object> poolKeys(IngressPath path) throws InvalidException {
        Map<String, Object> keys = new HashMap<>(affinity(path));
        keys.putAll(Balancing.poolKeys(annotations));
        keys.putAll(protocol().endsWith("s") ? TLS : Map.of());
        keys.putAll(protocol().startsWith("grpc") ? ServicePool.HTTP2 : Map.of());
        if (protocol().equals("https")) {
            keys.put("upstream-protocol", "h1");
        }
        if (annotations.has("proxy-connect-timeout")) {
            long seconds = annotations.seconds("proxy-connect-timeout", 0);
            keys.put(
                    "timeouts",
                    Map.of("connect", timeout(seconds), "connect-budget", timeout(CONNECT_ATTEMPTS * seconds)));
        }
        return keys;
    }

    Map<String, Object> affinity(IngressPath path) throws InvalidException {
        if (!annotations.has("affinity")) {
            return Map.of();
        }
        Map<String, Object> cookie = new HashMap<>();
        cookie.put("name", annotations.text("session-cookie-name", "INGRESSCOOKIE"));
        cookie.put(
                "path",
                annotations.text(
                        "session-cookie-path",
                        path.type() == IngressPath.Type.REGEX || path.start().isEmpty() ? "/" : path.start()));
        String sameSite = annotations.oneOf("session-cookie-samesite", "lax", "strict", "none");
        cookie.put("same-site", sameSite);
        cookie.put(
                "secure",
                annotations.flag("session-cookie-secure", false) || sameSite.equals("none") ? "always" : "auto");
        if (annotations.has("session-cookie-domain")) {
            cookie.put("domain", annotations.text("session-cookie-domain").replaceFirst("^\\.", ""));
        }
        int seconds = annotations.number("session-cookie-max-age", annotations.number("session-cookie-expires", 0));
        if (seconds > 0) {
            cookie.put("max-age", Math.min(seconds, 365 * DAY_SECONDS) + "s");
        }
        return Map.of("affinity", Map.of(annotations.oneOf("affinity", "cookie"), cookie));
    }

    /** As in ingress-nginx, the origin and the credentials that a configuration-snippet sets have the last word. */
    Map<String, Object> cors(List<HeaderEdit> edits) throws InvalidException {
        if (!annotations.flag("enable-cors", false)) {
            return Map.of();
        }
        List<String> origins = annotations.list("cors-allow-origin", "*");
        boolean credentials = annotations.flag("cors-allow-credentials", true);
        boolean echoes = false;
        for (HeaderEdit edit : edits) {
            if (edit.kind() == HeaderEdit.Kind.SET && edit.covers("Access-Control-Allow-Origin")) {
                echoes = edit.value().equals("$http_origin");
                origins = edit.value().isEmpty() ? List.of() : List.of(echoes ? "*" : edit.value());
            } else if (edit.kind() == HeaderEdit.Kind.SET && edit.covers("Access-Control-Allow-Credentials")) {
                credentials = edit.value().equals("true");
            }
        }
        // ingress-nginx sends a literal asterisk, with which browsers refuse credentials.
        credentials &= echoes || !origins.contains("*");
        Map<String, Object> keys = new HashMap<>();
        keys.put("origins", origins);
        keys.put("wildcard-labels", "one");
        keys.put("credentials", credentials);
        keys.put("unsafe-any-origin", echoes || origins.contains("null"));
        keys.put("methods", annotations.list("cors-allow-methods", "GET,PUT,POST,DELETE,PATCH,OPTIONS"));
        keys.put("headers", annotations.list("cors-allow-headers", CORS_HEADERS));
        keys.put("expose-headers", annotations.list("cors-expose-headers", ""));
        keys.put("max-age", annotations.number("cors-max-age", 20 * DAY_SECONDS) + "s");
        return Map.of("cors", keys);
    }
}
