package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.ingress.Condition.Branch;
import io.millrace.proxy.feature.kubernetes.ingress.HostShare.Claim;
import io.millrace.proxy.feature.kubernetes.ingress.Snippet.Location;
import io.millrace.proxy.feature.kubernetes.ingress.Snippet.Step;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Divides the requests of one path as nginx would: by the host's steps, then by location, then by that location's steps.
 * Every path has its own copy of the host's rules, so they hold whatever happens to the Ingress that states them.
 */
@NullMarked
final class SnippetCases {

    /**
     * Some requests of the path.
     *
     * @param claim whose guards and backend they get; null if the snippet responds
     * @param keys of the route if the snippet responds, and otherwise of its {@code rewrite}
     */
    record Case(Map<String, Object> match, @Nullable Claim claim, Map<String, Object> keys, List<HeaderEdit> headers) {}

    private interface Next {
        void add(Map<String, Object> match, BlockSettings state) throws InvalidException;
    }

    private static final int MAX_CASES = 256;
    private static final int MAX_DEPTH = 128;

    private final Inputs inputs;
    private final Claim claim;
    private final Snippet ofHost;
    private final List<Case> cases = new ArrayList<>();
    private final IdentityHashMap<Snippet, Map<String, Object>> accessOfBlocks = new IdentityHashMap<>();
    private int depth;

    private SnippetCases(Inputs inputs, Claim claim) {
        this.inputs = inputs;
        this.claim = claim;
        ofHost = claim.ofHost();
    }

    /** In the order in which they are tried. Together they cover the match. */
    static List<Case> of(Inputs inputs, Claim claim, Map<String, Object> match) throws InvalidException {
        var all = new SnippetCases(inputs, claim);
        all.run(match, all.ofHost.steps(), all.start(null), all::search);
        return all.cases;
    }

    private BlockSettings start(Snippet.@Nullable Rewrite rewrite) {
        return new BlockSettings(ofHost, "text/html", List.of(), List.of(), rewrite).enter(ofHost);
    }

    private void run(Map<String, Object> match, List<Step> script, BlockSettings state, Next next)
            throws InvalidException {
        // A rewrite is not applied to its own result.
        List<Step> steps = state.rewrite() == null
                ? script
                : script.stream().filter(step -> !step.equals(state.rewrite())).toList();
        if (steps.isEmpty()) {
            next.add(match, state);
            return;
        }
        List<Step> later = steps.subList(1, steps.size());
        Branch skip = rest -> run(rest, later, state, next);
        if (steps.get(0) instanceof Snippet.Return response) {
            addReturn(match, response, state);
        } else if (steps.get(0) instanceof Snippet.If test) {
            test.condition().requireForwardedBy(inputs.ingressListeners());
            BlockSettings inside = test.isBlock() ? state.with(test.body().headers(), state.rewrite()) : state;
            List<Step> all =
                    Stream.concat(test.body().steps().stream(), later.stream()).toList();
            split(match, test.condition(), state, held -> run(held, all, inside, next), skip);
        } else if (steps.get(0) instanceof Snippet.Rewrite rewrite) {
            BlockSettings after = state.with(state.ofIf(), rewrite);
            split(
                    match,
                    Condition.ofPath(rewrite.regex()),
                    state,
                    found -> run(found, rewrite.flag().isEmpty() ? later : List.of(), after, next),
                    skip);
        }
    }

    private void split(
            Map<String, Object> match, Condition condition, BlockSettings state, Branch ifTrue, Branch ifFalse)
            throws InvalidException {
        if (++depth > MAX_DEPTH || cases.size() > MAX_CASES) {
            throw new InvalidException(
                    "the snippets of " + claim.main().path().describe() + " are too complex (expected: at most "
                            + MAX_DEPTH + " conditions, with " + MAX_CASES + " outcomes)");
        }
        String regex = condition.pathRegex();
        Snippet.Rewrite rewrite = state.rewrite();
        if (regex.isEmpty() || (rewrite == null && !claim.main().path().known().excludes(regex))) {
            condition.split(match, ifTrue, ifFalse);
        } else if (rewrite != null && inputs.get(new RewriteTarget.MayMatch(rewrite, regex))) {
            throw RewriteTarget.uncertain(rewrite);
        } else {
            (condition.negated() ? ifTrue : ifFalse).add(match);
        }
        depth--;
    }

    /** Chooses between the host's locations and the path of an Ingress. */
    private void search(Map<String, Object> match, BlockSettings before) throws InvalidException {
        BlockSettings state = start(before.rewrite());
        Claim target = state.rewrite() == null ? claim : RewriteTarget.of(inputs, claim, state.rewrite());
        IngressPath path = target.main().path();
        Snippet own = target.annotations().snippet(Snippet.OF_PATH);
        BlockSettings inside = state.enter(target.annotations());
        Branch steps = rest -> run(rest, own.steps(), inside, (left, end) -> finish(left, target, inside, end));
        Branch toPath = rest -> first(
                rest, only(own.locations(), "="), inside, left -> inexact(left, own.locations(), false, inside, steps));

        boolean isRegex = target.usesRegex() && path.type() != IngressPath.Type.DEFAULT;
        boolean isPrefix = !isRegex
                && path.type() == IngressPath.Type.PREFIX
                && !path.text().endsWith("/");
        int length = isRegex ? 0 : path.start().length() + (isPrefix ? 1 : 0);
        List<Location> rivals = ofHost.locations().stream()
                .filter(each -> each.isPrefix()
                        ? each.text().length() >= length
                        : !each.modifier().equals("="))
                .toList();
        Branch others = rest -> inexact(rest, rivals, isRegex, state, toPath);
        first(match, only(ofHost.locations(), "="), state, rest -> {
            if (!isRegex && path.type() == IngressPath.Type.EXACT) {
                toPath.add(rest);
            } else if (isPrefix
                    && state.rewrite() == null
                    && !only(rivals, "~").isEmpty()
                    && path.known().start().equals(path.text())) {
                // A Prefix is also an exact location, which goes before the expressions.
                split(rest, Condition.ofPath("^" + Pcre.quote(path.text()) + "(?s:.)"), state, others, toPath);
            } else {
                others.add(rest);
            }
        });
    }

    /** The longest prefix wins if it has {@code ^~}, and otherwise only if no expression matches. */
    private void inexact(
            Map<String, Object> match,
            List<Location> locations,
            boolean pathIsRegex,
            BlockSettings state,
            Branch toPath)
            throws InvalidException {
        List<Location> regexes = only(locations, "~");
        List<Location> prefixes = locations.stream()
                .filter(Location::isPrefix)
                .sorted(Comparator.comparingInt(each -> -each.text().length()))
                .toList();
        if (only(prefixes, "^~").isEmpty()) {
            first(match, regexes, state, rest -> first(rest, pathIsRegex ? List.of() : prefixes, state, toPath));
            return;
        }
        Location longest = prefixes.get(0);
        Branch chosen = found -> enter(found, longest, state);
        List<Location> shorter =
                locations.stream().filter(each -> !each.equals(longest)).toList();
        split(
                match,
                Condition.ofPath(longest.regex()),
                state,
                longest.modifier().isEmpty()
                        ? found -> first(found, regexes, state, pathIsRegex ? toPath : chosen)
                        : chosen,
                rest -> inexact(rest, shorter, pathIsRegex, state, toPath));
    }

    private static List<Location> only(List<Location> locations, String modifier) {
        return locations.stream()
                .filter(each -> each.modifier().startsWith(modifier))
                .toList();
    }

    private void first(Map<String, Object> match, List<Location> locations, BlockSettings state, Branch otherwise)
            throws InvalidException {
        if (locations.isEmpty()) {
            otherwise.add(match);
        } else {
            split(
                    match,
                    Condition.ofPath(locations.get(0).regex()),
                    state,
                    found -> enter(found, locations.get(0), state),
                    rest -> first(rest, locations.subList(1, locations.size()), state, otherwise));
        }
    }

    /** A location has no backend. nginx would look for a file, and find none. */
    private void enter(Map<String, Object> match, Location location, BlockSettings outer) throws InvalidException {
        Snippet body = location.body();
        BlockSettings inside = outer.enter(body);
        var access = accessOfBlocks.computeIfAbsent(inside.guard(), block -> new SourceRules(block.access()).access());
        var keys = PathRoutes.merged(access, Map.of("respond", Map.of("status", 404)));
        run(match, body.steps(), inside, (rest, end) -> respond(rest, keys, end));
    }

    private void finish(Map<String, Object> match, Claim target, BlockSettings atEntry, BlockSettings state)
            throws InvalidException {
        Snippet.Rewrite rewrite = state.rewrite();
        if (rewrite == null) {
            forward(match, target, Map.of(), state);
            return;
        }
        boolean isNew = atEntry.rewrite() == null;
        if ((!isNew || rewrite.flag().isEmpty())
                && new UrlAnnotations(target.annotations(), target.main()).changesUrl()) {
            throw RewriteTarget.uncertain(rewrite);
        } else if (isNew && !rewrite.flag().equals("break")) {
            search(match, state);
        } else {
            String regex = UrlAnnotations.spanning(rewrite.regex(), rewrite.target());
            forward(match, target, Map.of("regex", regex, "to", rewrite.target()), state);
        }
    }

    /** If the client reports no scheme to pass on, the backend gets the listener's, as in ingress-nginx. */
    private void forward(Map<String, Object> match, Claim target, Map<String, Object> rewrite, BlockSettings state)
            throws InvalidException {
        List<HeaderEdit> all = state.headers();
        List<HeaderEdit> others =
                all.stream().filter(edit -> !edit.passesScheme()).toList();
        Branch withOthers = rest -> cases.add(new Case(rest, target, rewrite, others));
        if (others.equals(all)) {
            withOthers.add(match);
        } else {
            Condition.ofHeader(Condition.SCHEME_HEADER, ".", false)
                    .split(match, found -> cases.add(new Case(found, target, rewrite, all)), withOthers);
        }
    }

    private void addReturn(Map<String, Object> match, Snippet.Return response, BlockSettings state)
            throws InvalidException {
        Snippet.Rewrite rewrite = state.rewrite();
        if (rewrite != null) {
            String type = ContentTypes.ofPath(rewrite.target().split("\\?", 2)[0], state.defaultType());
            respond(match, action(response, type), state);
            return;
        }
        List<String> extensions = response.extensions().isEmpty()
                ? ContentTypes.namedIn(claim.main().path().text())
                : response.extensions();
        byExtension(match, response, extensions, state);
    }

    private void byExtension(
            Map<String, Object> match, Snippet.Return response, List<String> extensions, BlockSettings state)
            throws InvalidException {
        Map<String, Object> usual = action(response, state.defaultType());
        if (extensions.isEmpty()) {
            respond(match, usual, state);
            return;
        }
        Map<String, Object> own = action(response, ContentTypes.ofPath("a." + extensions.get(0), ""));
        Branch others = rest -> byExtension(rest, response, extensions.subList(1, extensions.size()), state);
        if (own.equals(usual)) {
            others.add(match);
        } else {
            Condition test = Condition.ofPath(ContentTypes.regex(extensions.get(0)));
            split(match, test, state, found -> respond(found, own, state), others);
        }
    }

    private Map<String, Object> action(Snippet.Return response, String type) throws InvalidException {
        var variables = new Variables(claim.main());
        if (List.of(301, 302, 303, 307, 308).contains(response.status())) {
            return UrlAnnotations.redirect(response.status(), response.text(), response.regex(), variables);
        }
        // With 444, nginx closes the connection.
        Map<String, Object> keys = new HashMap<>(Map.of("status", response.status() == 444 ? 403 : response.status()));
        if (response.text().isEmpty() ? response.status() == 200 : response.status() != 204) {
            keys.put("body", variables.template(response.text(), false));
            keys.put("content-type", type);
        }
        return Map.of("respond", keys);
    }

    private void respond(Map<String, Object> match, Map<String, Object> keys, BlockSettings state) {
        cases.add(new Case(match, null, keys, state.headers()));
    }
}
