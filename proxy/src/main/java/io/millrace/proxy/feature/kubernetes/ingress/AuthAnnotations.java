package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.References;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Basic and external authentication. */
@NullMarked
record AuthAnnotations(
        Inputs inputs, Annotations annotations, ObjectKey ingress, Backends backends, List<String> warnings) {

    /** The keys of {@code auth}. */
    Map<String, Map<String, Object>> keys(String host) throws InvalidException, UnresolvedException {
        boolean basic = annotations.has("auth-type") || annotations.has("auth-secret");
        boolean external = annotations.has("auth-url") || annotations.has("auth-signin");
        if (basic && external) {
            throw new InvalidException("it has both basic and external authentication (expected: one of them)");
        } else if (basic) {
            return Map.of(annotations.oneOf("auth-type", "basic"), basic());
        } else if (external) {
            return Map.of("forward", new LoginService(inputs, annotations, ingress, backends).keys(host));
        }
        return Map.of();
    }

    private Map<String, Object> basic() throws InvalidException, UnresolvedException {
        boolean isMap =
                annotations.oneOf("auth-secret-type", "auth-file", "auth-map").equals("auth-map");
        ObjectKey secret = annotations.secret("auth-secret", ingress);
        SecretUsers users = inputs.get(new SecretUsers.Read(References.follow(inputs, ingress, secret), isMap));
        if (users.text().isEmpty()) {
            throw new InvalidException(secret + " has no users"
                    + (users.problems().isEmpty()
                            ? " (expected: an htpasswd file in its key auth, or hashes for auth-map)"
                            : ": " + users.problems().get(0)));
        }
        users.problems().forEach(problem -> warnings.add("in " + secret + ", " + problem));
        return Map.of(
                "users",
                users.text(),
                "realm",
                annotations.text("auth-realm", "Restricted").replaceAll("[^ !#-\\[\\]-~]", "?"));
    }
}
