package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.feature.importer.core.Translation;
import io.millrace.proxy.feature.importer.nginx.TextPattern.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Orders the names of a socket's servers as nginx tries them: exact, *.suffix, prefix.*, then expressions. */
@NullMarked
final class ServerNameOrder {

    static final String NAME_FORM =
            "(?:\\*\\.)?(?:[a-z0-9_-]|\\$\\{\\w+}){1,63}+(?:\\.(?:[a-z0-9_-]|\\$\\{\\w+}){1,63}+){0,64}|\\[[0-9a-f:.]+]";

    record Named(TextPattern hosts, NginxScope server) {}

    private ServerNameOrder() {}

    /** The names that a request can have, with ".example.com" written as two. */
    static List<String> names(NginxScope server) {
        return server.own("server_name").stream()
                .flatMap(names -> names.args().stream())
                .flatMap(name -> expand(name).stream())
                .toList();
    }

    static List<String> expand(String written) {
        String name =
                written.startsWith("~") || EnvTemplates.occursIn(written) ? written : written.toLowerCase(Locale.ROOT);
        return name.startsWith(".") ? List.of(name.substring(1), "*" + name) : List.of(name);
    }

    /** The names of all servers but the first, which is the default and needs only those that another would take. */
    static List<Named> of(List<NginxScope> servers, Translation out) {
        List<Named> all = new ArrayList<>();
        Set<String> seen = new HashSet<>();
        List<NginxScope> inFileOrder = servers.stream()
                .sorted(Comparator.comparingInt(ServerNameOrder::position))
                .toList();
        for (NginxScope server : inFileOrder) {
            // The first server with the empty name, which is the default one, gets the requests without a host.
            if ((names(server).isEmpty() || names(server).contains("")) && seen.add("") && server != servers.get(0)) {
                all.add(new Named(Objects.requireNonNull(TextPattern.regex("^$", false)), server));
            }
            for (String name : names(server)) {
                TextPattern hosts = name.matches("_|") || servers.size() == 1 || !seen.add(name)
                        ? null
                        : pattern(name, server, out);
                if (hosts != null) {
                    all.add(new Named(hosts, server));
                }
            }
        }
        all.sort(Comparator.comparingInt(ServerNameOrder::rank));
        List<Named> ordered = new ArrayList<>();
        for (int i = 0; i < all.size(); i++) {
            Named named = all.get(i);
            if (named.server() != servers.get(0)
                    || all.subList(i, all.size()).stream().anyMatch(later -> competes(named, later))) {
                join(ordered, named);
            }
        }
        return ordered;
    }

    /** Adds a name to an earlier entry of its server, unless it would overtake another server's on the way. */
    private static void join(List<Named> ordered, Named named) {
        for (int i = ordered.size() - 1; i >= 0 && !competes(named, ordered.get(i)); i--) {
            Named earlier = ordered.get(i);
            if (earlier.server() == named.server()
                    && earlier.hosts().values().size() < 1000
                    && earlier.hosts().kind() != Kind.REGEX
                    && named.hosts().kind() != Kind.REGEX) {
                ordered.set(
                        i,
                        new Named(
                                TextPattern.names(RequestFlow.plus(
                                        earlier.hosts().values(), named.hosts().value())),
                                named.server()));
                return;
            }
        }
        ordered.add(named);
    }

    private static boolean competes(Named one, Named other) {
        return one.server() != other.server() && !one.hosts().excludes(other.hosts());
    }

    private static int position(NginxScope server) {
        return Objects.requireNonNull(server.parent()).own("server").indexOf(server.block());
    }

    private static int rank(Named named) {
        String name = named.hosts().value();
        return switch (named.hosts().kind()) {
            case EQUALS -> 0;
            case NAMES -> 1000 - name.length();
            default -> name.endsWith("\\..") ? 2000 - name.length() : 2000;
        };
    }

    private static @Nullable TextPattern pattern(String name, NginxScope server, Translation out) {
        Directive directive = server.own("server_name").get(0);
        if (name.matches(NAME_FORM)) {
            return TextPattern.names(List.of(name));
        }
        if (name.equals("$hostname")) {
            out.refusedGuard(directive, "the default server would get this machine's name; write the name out");
            return null;
        }
        if (!name.startsWith("~") && !name.endsWith(".*")) {
            out.differs(directive, "a name that is no host name is left out");
            return null;
        }
        TextPattern regex = name.startsWith("~")
                ? TextPattern.regex(name.substring(1), !name.equals(name.toLowerCase(Locale.ROOT)))
                : TextPattern.regex("^" + Pcre.quote(name.substring(0, name.length() - 1)) + ".", false);
        if (regex == null) {
            out.refusedGuard(directive, "RE2 has no lookaround or backreferences; list the names instead");
        }
        return regex;
    }
}
