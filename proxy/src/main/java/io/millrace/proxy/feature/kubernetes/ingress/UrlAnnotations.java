package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Rewrites and redirects. */
@NullMarked
record UrlAnnotations(Annotations annotations) {

    private static final Pattern GROUP = Pattern.compile("\\$([1-9])");

    Map<String, Object> rewrite(IngressPath path) throws InvalidException {
        Map<String, Object> keys = new HashMap<>();
        String target = annotations.text("rewrite-target");
        if (!target.isEmpty() && !target.equals(path.text()) && path.type() != IngressPath.Type.DEFAULT) {
            if (!GROUP.matcher(target).replaceAll("/").matches("/[^$\\\\]*(?<!\\?)")) {
                throw annotations.invalid("rewrite-target", "a path with no variable but $1 to $9, and no final ?");
            }
            // nginx replaces the whole path, and reads a group that does not exist as empty.
            int groups = GROUP.matcher(target)
                    .results()
                    .mapToInt(group -> Integer.parseInt(group.group(1)))
                    .max()
                    .orElse(0);
            keys.put("regex", "(?is)^.*?(?:" + path.text() + ").*" + "()".repeat(groups));
            keys.put("to", target);
        }
        if (!annotations.text("upstream-vhost").isEmpty()) {
            keys.put("host", template("upstream-vhost"));
        }
        return keys.isEmpty() ? Map.of() : Map.of("rewrite", keys);
    }

    /** The action in place of the backend; empty if there is none. */
    Map<String, Object> redirect() throws InvalidException {
        boolean temporal = annotations.has("temporal-redirect");
        String name = temporal ? "temporal-redirect" : "permanent-redirect";
        return annotations.has(name)
                ? Map.of(
                        "redirect",
                        Map.of(
                                "location",
                                template(name),
                                "status",
                                annotations.number(name + "-code", temporal ? 302 : 301)))
                : Map.of();
    }

    /** The action for the path {@code /}. */
    Map<String, Object> appRoot() throws InvalidException {
        return Map.of("redirect", Map.of("location", template("app-root")));
    }

    /** Only the parts of the request's own URL are variables. */
    private String template(String name) throws InvalidException {
        String text = Fragments.literal(annotations.text(name))
                .replaceAll("\\$request_uri\\b", "%{target}")
                .replaceAll("\\$(host|scheme)\\b", "%{$1}");
        if (text.contains("$")) {
            throw annotations.invalid(name, "no variable but $scheme, $host and $request_uri");
        }
        return text;
    }
}
