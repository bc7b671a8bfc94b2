package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.spec.Fragments.InvalidException;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Rewrites and redirects. */
@NullMarked
record UrlAnnotations(Annotations annotations, HostShare.Entry entry) {

    static final String PATH_EXPECTED = "a path with no variable but $1 to $9 and $uri, and no final ?";

    private static final Pattern GROUP = Pattern.compile("\\$([1-9])");

    static boolean isUrl(String target) {
        return target.matches("(?s)(?:https?|\\$scheme)://.*");
    }

    /** The query is kept anyway, and group 0 of a {@link #spanning} expression is the whole path. */
    static String asPath(String target) {
        return target.replaceFirst("(?:[?&]|\\$is_args)\\$(?:args|query_string)\\??$", "")
                .replaceAll("\\$uri\\b|\\$request_uri\\??$", "\\$0");
    }

    static boolean isPath(String target) {
        return target.replaceAll("\\$[0-9]", "/").matches("/[^$\\\\]*(?<!\\?)");
    }

    /** nginx replaces the whole path, and reads a group that does not exist as empty. */
    static String spanning(String regex, String target) {
        int groups = GROUP.matcher(target)
                .results()
                .mapToInt(group -> Integer.parseInt(group.group(1)))
                .max()
                .orElse(0);
        return "^(?s:.*?)(?:" + regex + ")(?s:.*)" + "()".repeat(groups);
    }

    /** A rewrite that redirects keeps the query, unless its target ends with a question mark. */
    static String withQuery(String target) {
        if (target.endsWith("?") || target.matches("(?s).*\\$(?:request_uri|args|query_string).*")) {
            return target.replaceFirst("\\?$", "");
        }
        String[] parts = target.split("(?=#)", 2);
        return parts[0] + (parts[0].contains("?") ? "&$args" : "$is_args$args") + (parts.length == 2 ? parts[1] : "");
    }

    /** Empty if the path stays. */
    private String target() {
        String target = annotations.text("rewrite-target");
        return target.equals(entry.path().text()) || entry.path().type() == IngressPath.Type.DEFAULT ? "" : target;
    }

    boolean changesUrl() throws InvalidException {
        return !target().isEmpty() || !redirect().isEmpty();
    }

    /** The keys of {@code rewrite}. */
    Map<String, Object> rewrite() throws InvalidException {
        Map<String, Object> keys = new HashMap<>();
        if (!target().isEmpty()) {
            if (!isPath(asPath(target()))) {
                throw annotations.invalid("rewrite-target", "a URL, or " + PATH_EXPECTED);
            }
            keys.put("regex", spanning("(?is)" + entry.path().text(), target()));
            keys.put("to", asPath(target()));
        }
        if (annotations.has("upstream-vhost")) {
            keys.put("host", new Variables(entry).url(annotations.text("upstream-vhost"), false));
        }
        return keys;
    }

    /** The action in place of the backend; empty if there is none. */
    Map<String, Object> redirect() throws InvalidException {
        boolean temporal = annotations.has("temporal-redirect");
        String name = temporal ? "temporal-redirect" : "permanent-redirect";
        String regex = "(?is)" + entry.path().text();
        if (annotations.has(name)) {
            return redirect(
                    annotations.number(name + "-code", temporal ? 302 : 301),
                    annotations.text(name),
                    regex,
                    new Variables(entry));
        }
        return isUrl(target()) ? redirect(302, withQuery(target()), regex, new Variables(entry)) : Map.of();
    }

    /** {@code regex} supplies the groups, and is empty if there are none. */
    static Map<String, Object> redirect(int status, String url, String regex, Variables variables)
            throws InvalidException {
        Map<String, Object> keys = Map.of("status", status, "location", variables.url(url, !regex.isEmpty()));
        return Map.of(
                "redirect",
                GROUP.matcher(url).find() ? PathRoutes.merged(keys, Map.of("regex", spanning(regex, url))) : keys);
    }

    /** The action for the path {@code /}. */
    Map<String, Object> appRoot() throws InvalidException {
        return redirect(302, annotations.text("app-root"), "", new Variables(entry));
    }
}
