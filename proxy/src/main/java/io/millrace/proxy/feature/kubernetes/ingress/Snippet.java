package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The directives of a snippet annotation, or of a block in it. Texts still have nginx's variables.
 *
 * @param steps what nginx runs in order, before it checks access
 * @param settings by the name of the annotation with the same effect
 * @param authHeaders the login service's response headers, by the variables that {@code auth_request_set} gives them
 */
@NullMarked
record Snippet(
        List<Step> steps,
        List<Location> locations,
        List<SourceRules.Rule> access,
        List<HeaderEdit> headers,
        Map<String, String> settings,
        Map<String, String> authHeaders) {

    static final String OF_PATH = "configuration-snippet";
    static final String OF_HOST = "server-snippet";
    static final String OF_LOGIN = "auth-snippet";
    static final List<String> NAMES = List.of(OF_PATH, OF_HOST, OF_LOGIN);
    static final Snippet NONE = new Snippet(List.of(), List.of(), List.of(), List.of(), Map.of(), Map.of());

    sealed interface Step {}

    /** Without {@code isBlock}, it stands for a rewrite that redirects, which stays in the block that it is in. */
    record If(Condition condition, Snippet body, boolean isBlock) implements Step {}

    /**
     * A response of the snippet itself.
     *
     * @param regex supplies the groups of a redirect; empty if there are none
     * @param extensions those that the enclosing blocks name
     */
    record Return(int status, String text, String regex, List<String> extensions) implements Step {}

    /** A rewrite that the client does not see. Its flag is {@code last}, {@code break} or empty. */
    record Rewrite(String regex, String target, String flag) implements Step {}

    /** {@code regex} finds its paths, whatever its modifier. */
    record Location(String modifier, String text, String regex, Snippet body) {
        boolean isPrefix() {
            return modifier.isEmpty() || modifier.equals("^~");
        }
    }

    /** An empty one whose collections can grow. */
    static Snippet blank() {
        return new Snippet(
                new ArrayList<>(),
                new ArrayList<>(),
                new ArrayList<>(),
                new ArrayList<>(),
                new HashMap<>(),
                new HashMap<>());
    }

    /** As if they were written one after the other. Hosts with the same snippets share the result. */
    record Join(List<Snippet> parts) implements Inputs.Query<Snippet> {
        @Override
        public Snippet compute(Inputs inputs) {
            Snippet all = blank();
            for (Snippet part : parts) {
                all.steps.addAll(part.steps);
                all.locations.addAll(part.locations);
                all.access.addAll(part.access);
                all.headers.addAll(part.headers);
                part.settings.forEach(all.settings::putIfAbsent);
                part.authHeaders.forEach(all.authHeaders::putIfAbsent);
            }
            return all;
        }
    }

    /** Whether it can keep a request from its backend. */
    boolean mayGuard() {
        return !steps.isEmpty() || !locations.isEmpty() || !access.isEmpty();
    }

    /** Whether a step or a location could apply to such a path. */
    boolean mayTake(KnownPath path) {
        return locations.stream().anyMatch(location -> path.mayMatch(location.regex()))
                || steps.stream()
                        .anyMatch(step -> step instanceof Rewrite rewrite
                                ? path.mayMatch(rewrite.regex())
                                : !(step instanceof If test)
                                        || test.condition().negated()
                                        || path.mayMatch(test.condition().pathRegex()));
    }
}
