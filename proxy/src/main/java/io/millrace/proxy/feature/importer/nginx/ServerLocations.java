package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The locations of a server, in an order in which the first that matches is the one that nginx chooses. */
@NullMarked
final class ServerLocations {

    enum Modifier {
        EXACT,
        PREFIX,
        PREFIX_BEFORE_REGEX,
        REGEX,
        NAMED
    }

    /**
     * A location with its conditions on the path, including those of the locations around it.
     *
     * @param addsSlash whether this is the redirect from /dir that nginx adds to a proxied /dir/
     * @param nested the expressions inside an expression's location
     */
    record Choice(
            List<TextPattern> must,
            List<TextPattern> mustNot,
            NginxScope scope,
            boolean addsSlash,
            List<Choice> nested) {

        private Choice(List<TextPattern> must, List<TextPattern> mustNot, NginxScope scope, boolean addsSlash) {
            this(must, mustNot, scope, addsSlash, List.of());
        }

        private Choice within(List<TextPattern> alsoMust, List<TextPattern> alsoNot) {
            return new Choice(
                    Stream.concat(alsoMust.stream(), must.stream()).toList(),
                    Stream.concat(alsoNot.stream(), mustNot.stream()).toList(),
                    scope,
                    addsSlash,
                    nested);
        }
    }

    /** The choices that end the search, and those that an expression of an outer block overrides. */
    private record Order(List<Choice> definite, List<Choice> tentative) {}

    private static final Pattern FORM = Pattern.compile("(=|\\^~|~\\*?|) ?(.*)", Pattern.DOTALL);
    private static final Pattern LEADING_WORDS = Pattern.compile("(\\^[\\w/-]+\\()([\\w|-]+)(\\)(?![?*+{]).*)");

    private final Translation out;
    private final WorkLimit limit;
    private final List<NginxScope> all = new ArrayList<>();
    private final List<Choice> choices = new ArrayList<>();

    ServerLocations(NginxScope server, Translation out, WorkLimit limit) {
        this.out = out;
        this.limit = limit;
        Order order = order(server, List.of());
        choices.addAll(order.definite());
        choices.addAll(order.tentative());
    }

    List<Choice> choices() {
        return choices;
    }

    List<NginxScope> all() {
        return all;
    }

    List<NginxScope> internal() {
        return all.stream()
                .filter(location -> !location.own("internal").isEmpty())
                .toList();
    }

    /** Whether a directive of the server leads to this location, so that it need not be meant for X-Accel-Redirect. */
    boolean isRequestedByNginx(NginxScope location) {
        TextPattern regex = modifier(location) == Modifier.REGEX ? TextPattern.regex(name(location), false) : null;
        return Stream.concat(Stream.of(location), all.stream())
                .flatMap(scope -> Stream.of("auth_request", "error_page", "rewrite", "try_files", "mirror")
                        .flatMap(name -> scope.accumulated(name).stream()))
                .flatMap(directive -> directive.args().stream())
                .flatMap(arg -> Stream.of(arg, arg.replaceFirst("(?<=\\.php)[?$].*", "")))
                .anyMatch(arg -> regex == null ? arg.startsWith(name(location)) : regex.accepts(arg));
    }

    @Nullable
    NginxScope named(String name) {
        return all.stream()
                .filter(location -> name(location).equals(name))
                .findFirst()
                .orElse(null);
    }

    /** The path or expression of a location, or of the one around an {@code if}; "" for a server. */
    static String name(NginxScope scope) {
        NginxScope location = location(scope);
        return location.block().name().equals("location") ? form(location).group(2) : "";
    }

    static Modifier modifier(NginxScope scope) {
        return switch (location(scope).block().name().equals("location")
                ? form(location(scope)).group(1)
                : "") {
            case "=" -> Modifier.EXACT;
            case "^~" -> Modifier.PREFIX_BEFORE_REGEX;
            case "~", "~*" -> Modifier.REGEX;
            default -> name(scope).startsWith("@") ? Modifier.NAMED : Modifier.PREFIX;
        };
    }

    /** The scope itself, unless it is an {@code if} or a {@code limit_except}. */
    static NginxScope location(NginxScope scope) {
        return scope.block().name().matches("if|limit_except") ? Objects.requireNonNull(scope.parent()) : scope;
    }

    private static Matcher form(NginxScope location) {
        Matcher form = FORM.matcher(String.join(" ", location.block().args()));
        if (!form.matches()) {
            throw new AssertionError("the form accepts any text");
        }
        return form;
    }

    /** {@code outer} has the expressions of the blocks around that can still take a request. */
    private Order order(NginxScope block, List<Choice> outer) {
        List<Choice> definite = new ArrayList<>();
        List<Choice> expressions = new ArrayList<>();
        List<NginxScope> prefixes = new ArrayList<>();
        List<NginxScope> locations =
                block.own("location").stream().map(block::enter).toList();
        all.addAll(locations);
        Set<String> names = locations.stream()
                .filter(location -> modifier(location) != Modifier.REGEX)
                .map(ServerLocations::name)
                .collect(Collectors.toSet());
        Map<String, NginxScope> exact = locations.stream()
                .filter(location -> modifier(location) == Modifier.EXACT)
                .collect(Collectors.toMap(ServerLocations::name, location -> location, (first, second) -> first));
        for (NginxScope location : locations) {
            String name = name(location);
            Modifier modifier = modifier(location);
            if (modifier == Modifier.REGEX) {
                expressions.addAll(expression(location));
            } else if (modifier != Modifier.NAMED
                    && name.matches("/[^\\p{Cntrl}]{0,300}")
                    && !name.matches(".*(?:\\$\\{|/\\.\\.?/|//).*")
                    && !(modifier == Modifier.EXACT && name.matches(".*/\\.\\.?"))) {
                String bare = name.substring(0, name.length() - 1);
                if (name.endsWith("/")
                        && !bare.isEmpty()
                        && !names.contains(bare)
                        && ProxyTarget.directive(location) != null) {
                    // The redirect has the settings of an exact location for the same path, if there is one.
                    NginxScope owner = exact.getOrDefault(name, location);
                    definite.add(new Choice(List.of(TextPattern.equalTo(bare)), List.of(), owner, true));
                }
                if (modifier == Modifier.EXACT) {
                    definite.add(new Choice(List.of(TextPattern.equalTo(name)), List.of(), location, false));
                } else {
                    prefixes.add(location);
                }
            } else if (EnvTemplates.occursIn(name) || !name.matches("\\P{Cntrl}{1,300}")) {
                out.refusedGuard(
                        location.block(),
                        "the path is empty, too long, or has a variable or a control character; correct it and import again");
            } else if (modifier != Modifier.NAMED) {
                out.differs(location.block(), "left out, because no request has such a path");
            }
        }
        prefixes.sort(Comparator.comparingInt(location -> -name(location).length()));
        List<String> prefixNames = prefixes.stream().map(ServerLocations::name).toList();
        List<Choice> tentative = new ArrayList<>();
        for (NginxScope prefix : prefixes) {
            boolean beforeRegex = modifier(prefix) == Modifier.PREFIX_BEFORE_REGEX;
            List<Choice> overriding = beforeRegex
                    ? outer
                    : Stream.concat(expressions.stream(), outer.stream()).toList();
            Order inner = order(prefix, overriding);
            inner.tentative().add(new Choice(List.of(), List.of(), prefix, false));
            if (beforeRegex) {
                inner.definite().addAll(outer);
                inner.definite().addAll(inner.tentative());
                inner.tentative().clear();
            }
            String name = name(prefix);
            List<TextPattern> own = List.of(TextPattern.prefix(name));
            List<TextPattern> longer = prefixNames.stream()
                    .filter(other -> other.length() > name.length() && other.startsWith(name))
                    .map(TextPattern::prefix)
                    .toList();
            limit.spend(
                    prefixes.size() + overriding.size() + 100 * inner.definite().size());
            inner.definite().forEach(choice -> definite.add(choice.within(own, longer)));
            inner.tentative().forEach(choice -> tentative.add(choice.within(own, List.of())));
        }
        definite.addAll(expressions);
        return new Order(definite, tentative);
    }

    private List<Choice> expression(NginxScope location) {
        List<Choice> forms = forms(location);
        if (forms.isEmpty()) {
            out.refusedGuard(
                    location.block(),
                    "an expression must be short, ASCII and without lookaround or"
                            + " backreferences; add its routes by hand");
        }
        List<Choice> nested = order(location, List.of()).definite();
        return forms.stream()
                .map(form -> new Choice(form.must(), form.mustNot(), location, false, nested))
                .toList();
    }

    /** The expression, or for a negative lookahead after literal text, what says the same without one. */
    private List<Choice> forms(NginxScope location) {
        Matcher words = LEADING_WORDS.matcher(name(location));
        if (location.own("try_files").stream()
                        .anyMatch(each -> NginxErrorPages.target(each).contains("$1"))
                && words.matches()
                && !Pcre.hasAlternatives(name(location))) {
            // Each word, such as a language, has its own fallback page, and so needs its own route.
            return Stream.of(words.group(2).split("\\|", -1))
                    .flatMap(word -> form(location, words.group(1) + word + words.group(3), null).stream())
                    .toList();
        }
        Lookahead lookahead = Lookahead.of(name(location));
        if (lookahead == null) {
            return form(location, name(location), null);
        }
        String before = lookahead.before();
        String rest = lookahead.rest();
        List<Choice> forms = new ArrayList<>(form(location, lookahead.wanted(), lookahead.unwanted()));
        if (before.startsWith("^") || forms.isEmpty()) {
            return List.copyOf(forms);
        }
        if (before.isEmpty() || !rest.matches("(?:\\.[*+]\\$?)?")) {
            return List.of();
        }
        out.differs(location.block(), "also takes a path in which the excepted text occurs twice");
        forms.addAll(form(location, before + "(?s:.*)" + before, null));
        return List.copyOf(forms);
    }

    private static List<Choice> form(NginxScope location, String must, @Nullable String mustNot) {
        boolean ignoreCase = form(location).group(1).equals("~*");
        TextPattern wanted = TextPattern.regex(must, ignoreCase);
        TextPattern unwanted = mustNot == null ? null : TextPattern.regex(mustNot, ignoreCase);
        return wanted == null || (mustNot != null && unwanted == null)
                ? List.of()
                : List.of(
                        new Choice(List.of(wanted), unwanted == null ? List.of() : List.of(unwanted), location, false));
    }
}
