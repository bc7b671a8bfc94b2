package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Requests that nginx has treated alike so far, with what it knows about them. Each flow holds a place in the list of
 * routes, and a split divides that place. The list therefore covers every request at all times.
 */
@NullMarked
final class RequestFlow {

    /** The value of a variable. It is worked out only when it is used, because that may split the flow. */
    interface Deferred extends Function<RequestFlow, List<Valued>> {}

    record Valued(RequestFlow flow, NginxText text) {}

    /**
     * What rewrites and {@code set} change.
     *
     * @param query what goes before the client's query
     */
    record Bindings(NginxText path, NginxText query, Map<String, Deferred> variables) {}

    /** The flows for which a condition holds, does not hold, or cannot be decided by a route. */
    record Split(List<RequestFlow> yes, List<RequestFlow> no, List<RequestFlow> unknown) {
        Split() {
            this(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        }

        Split add(Split other) {
            yes.addAll(other.yes);
            no.addAll(other.no);
            unknown.addAll(other.unknown);
            return this;
        }

        /** Puts a further condition to the flows for which this one holds. */
        Split and(Function<RequestFlow, Split> condition) {
            Split both = new Split(new ArrayList<>(), no, unknown);
            yes.forEach(each -> both.add(condition.apply(each)));
            return both;
        }

        Split negated() {
            return new Split(no, yes, unknown);
        }
    }

    /** A place in the list of routes. It has no route until its flow has ended. */
    static final class Place {
        MatchedRequests requests = MatchedRequests.ALL;

        @Nullable
        Mapping route;

        @Nullable
        Place next;
    }

    /**
     * A search for files. What the flow does after it is the fallback for missing ones.
     *
     * @param path of the request at that time
     * @param names of the files, with their directory
     * @param index the files to look for in a directory
     * @param suffixes what is appended to each name, as in {@code static.suffixes}
     */
    record FileAttempt(
            Directive directive,
            NginxScope scope,
            NginxText path,
            List<NginxText> names,
            List<String> index,
            Map<NginxText, List<String>> suffixes) {

        boolean extendsNames() {
            return suffixes.values().stream().flatMap(List::stream).anyMatch(suffix -> suffix.length() > 1);
        }
    }

    /** A location whose guards the requests must pass: its address rules, its authentication, or both. */
    record Admission(NginxScope scope, boolean byAddress, boolean byAuth) {}

    private record Fact(
            RequestCheck check, boolean holds, @Nullable Fact earlier) {}

    /** Facts only save needless routes, so a huge server may forget old ones. */
    private static final int MAX_RECALLED = 200;

    final NginxServer server;
    Bindings bindings = new Bindings(NginxText.PATH, NginxText.EMPTY, Map.of());
    NginxScope scope;
    List<Admission> admissions = List.of();
    List<FileAttempt> files = List.of();
    long maxBody = Long.MAX_VALUE;
    int redirects;
    /** The rewrites that have changed a path which was cut from the client's by an expression. */
    List<Directive> rewrites = List.of();

    /** Whether nginx has changed the path or redirected internally. */
    boolean isInternal;

    /** Whether the path changed after the location was chosen. */
    boolean isRewritten;

    /** Whether a rewrite ended with {@code break}. Until an internal redirect, proxy_pass then ignores its URI. */
    boolean keepsPath;

    /** What has dropped the client's query, which Millrace always keeps. */
    @Nullable
    Directive dropsQuery;

    /** The {@code error_page} that the flow has followed. */
    @Nullable
    Directive errorPage;

    ScriptSearch.@Nullable Call script;

    /** Whether a script is the index of the flow's directories, and runs for no other missing file. */
    boolean leavesIndexToScript;

    InexactTest.@Nullable Result results;
    IndexPages.@Nullable Page page;

    private final WorkLimit limit;
    private Place place;
    private @Nullable Fact facts;
    private List<Map.Entry<Directive, String>> differences = List.of();

    RequestFlow(NginxServer server, WorkLimit limit, Place place) {
        this.server = server;
        this.scope = server.scope();
        this.limit = limit;
        this.place = place;
    }

    /** A copy whose route is not part of the list, to see what nginx does with a path of its own. */
    RequestFlow probe(String path) {
        RequestFlow probe = new RequestFlow(server, limit, new Place());
        probe.bindings = new Bindings(NginxText.of(path), NginxText.EMPTY, bindings.variables());
        probe.isInternal = true;
        return probe;
    }

    /** A probe with this flow's variables, to work out a value without splitting the flow. */
    RequestFlow detached() {
        RequestFlow probe = probe("");
        probe.scope = scope;
        probe.bindings = bindings;
        probe.dropsQuery = dropsQuery;
        return probe;
    }

    static <T> List<T> plus(List<T> list, T item) {
        return Stream.concat(list.stream(), Stream.of(item)).toList();
    }

    boolean isPage(NginxScope location) {
        return page != null && page.location() == location;
    }

    MatchedRequests requests() {
        return place.requests;
    }

    NginxText path() {
        return bindings.path();
    }

    void setPath(NginxText path, NginxText query) {
        bindings = new Bindings(path, query, bindings.variables());
    }

    void bind(String variable, Deferred value) {
        Map<String, Deferred> variables = new HashMap<>(bindings.variables());
        limit.spend(variables.size());
        variables.put(variable.toLowerCase(Locale.ROOT), value);
        bindings = new Bindings(bindings.path(), bindings.query(), variables);
    }

    void bind(String variable, NginxText value) {
        bind(variable, flow -> List.of(new Valued(flow, value)));
    }

    /** Notes a difference, which is reported if this flow ends as a route. */
    void differs(Directive directive, String difference) {
        differences = plus(differences, Map.entry(directive, difference));
    }

    void forEachDifference(BiConsumer<Directive, String> action) {
        differences.forEach(difference -> action.accept(difference.getKey(), difference.getValue()));
    }

    void end(Mapping route) {
        place.route = route;
    }

    /** Takes the requests that pass a check from the route of a flow that has ended, and responds to them with 403. */
    void deny(RequestCheck check) {
        Place denied = new Place();
        denied.requests = place.requests;
        denied.route = RouteWriter.responding(403);
        denied.next = place.next;
        place.requests = place.requests.andNot(check);
        place.next = denied;
    }

    /** Splits off the requests that pass all of {@code must} and none of {@code mustNot}. */
    Split split(List<RequestCheck> must, List<RequestCheck> mustNot) {
        Split split = new Split();
        if (must.stream().anyMatch(this::neverHolds) || mustNot.stream().anyMatch(this::alwaysHolds)) {
            split.no().add(this);
            return split;
        }
        List<Fact> open = new ArrayList<>();
        must.stream().filter(check -> !alwaysHolds(check)).forEach(check -> open.add(new Fact(check, true, null)));
        mustNot.stream()
                .filter(check -> !neverHolds(check) && must.stream().noneMatch(check::excludes))
                .forEach(check -> open.add(new Fact(check, false, null)));
        MatchedRequests narrowed = requests();
        for (Fact fact : open) {
            narrowed =
                    narrowed == null ? null : fact.holds() ? narrowed.and(fact.check()) : narrowed.andNot(fact.check());
        }
        if (open.isEmpty()) {
            split.yes().add(this);
        } else if (narrowed != null) {
            split.yes().add(splitOff(narrowed, open));
            split.no().add(this);
        } else {
            // A match cannot have two expressions for one text, but the requests that fail one can be taken first.
            Fact first = open.stream().filter(Fact::holds).findFirst().orElseThrow();
            split.no().add(splitOff(requests().andNot(first.check()), List.of(new Fact(first.check(), false, null))));
            split.add(split(must, mustNot));
        }
        return split;
    }

    Split split(RequestCheck check) {
        return split(List.of(check), List.of());
    }

    private RequestFlow splitOff(MatchedRequests narrowed, List<Fact> learned) {
        limit.spendOnRoute();
        RequestFlow first = new RequestFlow(server, limit, place);
        first.bindings = bindings;
        first.scope = scope;
        first.admissions = admissions;
        first.files = files;
        first.maxBody = maxBody;
        first.redirects = redirects;
        first.rewrites = rewrites;
        first.isInternal = isInternal;
        first.isRewritten = isRewritten;
        first.dropsQuery = dropsQuery;
        first.errorPage = errorPage;
        first.keepsPath = keepsPath;
        first.differences = differences;
        first.facts = facts;
        first.results = results;
        first.page = page;
        first.script = script;
        first.leavesIndexToScript = leavesIndexToScript;
        learned.forEach(fact -> first.facts = new Fact(fact.check(), fact.holds(), first.facts));

        place = new Place();
        place.requests = first.place.requests;
        place.next = first.place.next;
        first.place.requests = narrowed;
        first.place.next = place;
        if (learned.size() == 1) {
            facts = new Fact(learned.get(0).check(), !learned.get(0).holds(), facts);
        }
        return first;
    }

    private boolean alwaysHolds(RequestCheck check) {
        return (check.subject() == RequestCheck.Subject.PATH && check.pattern().acceptsAllFrom("/"))
                || requests().must().stream().anyMatch(given -> given.implies(check))
                || knows(fact -> fact.holds() && fact.check().implies(check));
    }

    private boolean neverHolds(RequestCheck check) {
        List<TextPattern> listed = requests().must().stream()
                .filter(given -> given.isAbout(check) && given.pattern().isFinite())
                .map(RequestCheck::pattern)
                .toList();
        return (check.subject().isExclusive() && listed.stream().anyMatch(check.pattern()::excludes))
                || knows(fact -> fact.holds() ? fact.check().excludes(check) : check.implies(fact.check()));
    }

    private boolean knows(Predicate<Fact> wanted) {
        int left = MAX_RECALLED;
        for (Fact fact = facts; fact != null && left-- > 0; fact = fact.earlier()) {
            limit.spend(1);
            if (wanted.test(fact)) {
                return true;
            }
        }
        return false;
    }
}
