package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.ServiceUrl;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of forward authentication. A URL only selects a pool: no name in it is ever resolved. */
@NullMarked
record LoginService(Inputs inputs, Annotations annotations, ObjectKey ingress, Backends backends) {

    private static final String OWN_HOST = "\\$(?:host|http_host|best_http_host)";
    private static final Pattern URL = Pattern.compile("(?<scheme>https?|\\$scheme)://(?<authority>(?<host>[a-z0-9.-]+|"
            + OWN_HOST + ")(?::(?<port>[0-9]{1,5}))?)(?<path>(?:/[^?$]*)?(?:\\$request_uri$)?)(?<query>\\?.*|)");
    private static final Pattern RETURN_PARAMETER =
            Pattern.compile("([\\w.-]+)=(?:(?:https?|\\$scheme|\\$pass_access_scheme)(?:://|(?i:%3A%2F%2F))(" + OWN_HOST
                    + "|[a-z0-9.-]+))?\\$(?:escaped_)?request_uri(?:\\$is_args\\$args)?");

    Map<String, Object> keys(String host) throws InvalidException, UnresolvedException {
        annotations.oneOf("auth-method", "get");
        Matcher url = URL.matcher(annotations.text("auth-url"));
        if (!url.matches()
                || url.group().contains("%{")
                || template(url.group("query")).contains("$")) {
            // The value is left out, because it may have a password.
            throw new InvalidException(
                    "the annotation auth-url is not valid (expected: an http or https URL with no variable but those of the requested URL)");
        }
        String path = url.group("path").isEmpty() ? "/" : url.group("path");
        Map<String, Object> keys = new HashMap<>(signIn(host));
        String plain = url.group("scheme") + "://" + url.group("authority") + path;
        String ofOperator = operatorsPool(plain);
        keys.put("pool", ofOperator == null ? tenantsPool(url, plain, path, host) : ofOperator);
        // The operator's own login may need credentials that the listener keeps from tenants.
        keys.put("listener-edits", ofOperator == null);
        keys.put("path", template(path + url.group("query")));
        if (!url.group("host").startsWith("$")) {
            keys.put("host", url.group("authority").replaceFirst("\\.(?=:|$)", ""));
        }
        return keys;
    }

    private static String template(String text) {
        return text.replaceAll("\\$(escaped_|)request_uri\\b", "%{$1target}")
                .replaceAll(OWN_HOST + "\\b", "%{host}")
                .replaceAll("\\$(?:pass_access_)?scheme\\b", "%{scheme}")
                .replaceAll("\\$request_method\\b", "%{method}");
    }

    private @Nullable String operatorsPool(String plain) throws InvalidException, UnresolvedException {
        String listed = inputs.settings().ingress().authPools().get(plain);
        if (listed != null) {
            return listed;
        }
        ServiceUrl shared = inputs.settings().ingress().sharedLogins().get(ServiceUrl.canonical(plain));
        return shared == null ? null : backends.sharedLogin(shared);
    }

    private String tenantsPool(Matcher url, String plain, String path, String ownHost)
            throws InvalidException, UnresolvedException {
        // Within its namespace, a Service can also be written as NAME.NAMESPACE.
        ServiceUrl service = ServiceUrl.of(plain.replaceFirst(
                "^[^/]*//[a-z0-9-]+\\." + Pattern.quote(ingress.namespace()) + "(?=[:/$])", "$0.svc"));
        String host = url.group("host").startsWith("$") ? ownHost : url.group("host");
        boolean isInternal = service != null && host.matches(".*\\.svc(?:\\.cluster\\.local\\.?)?");
        HostShare.Entry target =
                url.group("port") == null && !isInternal && !path.contains("$") ? serving(host, path) : null;
        if (target == null && service != null) {
            return backends.pool(service);
        }
        // The application's own catch-all may respond 200 to anything, which would admit everybody.
        if (target == null
                || (host.equals(ownHost) && target.path().start().length() <= 1)
                || !forwards(target, path)) {
            throw new InvalidException(
                    "the annotation auth-url is not allowed (expected: SERVICE.NAMESPACE.svc as its host, a path that an Ingress of this namespace serves without a login, or a URL in kubernetes.ingress.shared-logins)");
        }
        target.ingress().annotations.requireSupported();
        return backends.pool(target.path(), new ProxyAnnotations(target.ingress().annotations).poolKeys(target.path()));
    }

    /** Whether its backend gets the path as it is. A source range would see ingress-nginx's address, and no client's. */
    private boolean forwards(HostShare.Entry target, String path) {
        Annotations own = target.ingress().annotations;
        KnownPath known = KnownPath.of(path, true);
        return Stream.of("rewrite-target", "auth-type", "auth-secret", "auth-url")
                        .noneMatch(own::has)
                && !own.snippet(Snippet.OF_PATH).mayTake(known)
                && inputs.get(new HostShare.Find(target.ingress(), target.path().host())).claims().stream()
                        .limit(1)
                        .noneMatch(claim -> claim.serverSnippet().mayTake(known));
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
                .max(Comparator.comparingInt(LoginService::length))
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
    private Map<String, Object> signIn(String host) throws InvalidException {
        if (!annotations.has("auth-signin")) {
            return Map.of();
        }
        String[] parts = annotations
                .text("auth-signin")
                .replaceFirst("^(?:https?|\\$scheme)://" + OWN_HOST + "(?=/)", "")
                .split("[?&]", -1);
        String parameter = annotations.text("auth-signin-redirect-param", "rd");
        String form = null;
        List<String> query = new ArrayList<>();
        for (String part : List.of(parts).subList(1, parts.length)) {
            Matcher returns = RETURN_PARAMETER.matcher(part);
            if (returns.matches()) {
                parameter = returns.group(1);
                // A path cannot lead back from another host.
                boolean isOwnHost =
                        parts[0].matches("/.*|[^/]*//(?:" + OWN_HOST + "|" + Pattern.quote(host) + ")(?:[:/].*)?");
                form = returns.group(2) == null && isOwnHost ? "path" : "url";
            } else if (!part.matches("[^=]*=\\$(?:request_method|auth_\\w+)")) {
                query.add(part);
                form = form == null && part.startsWith(parameter + "=") && !part.endsWith(parameter + "=")
                        ? "none"
                        : form;
            }
        }
        String url = (parts[0] + (query.isEmpty() ? "" : "?" + String.join("&", query)))
                .replace("$scheme:", "https:")
                .replaceAll(OWN_HOST + "\\b", host.matches("[a-z0-9.-]+") ? host : "$0");
        if (url.contains("$")) {
            throw annotations.invalid("auth-signin", "variables only for its host and for the requested URL");
        }
        return Map.of("sign-in", url, "sign-in-parameter", parameter, "sign-in-return", form == null ? "url" : form);
    }
}
