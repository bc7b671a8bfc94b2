package io.millrace.proxy.feature.importer.haproxy;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** A backend that is used only while another has no live server. Its servers become the other's backup zone. */
@NullMarked
final class SpareBackends {

    private static final Pattern COUNT =
            Pattern.compile("(if|unless) nbsrv\\((\\S+)\\) (?:(0|eq 0|le 0|lt 1)|gt 0|ge 1)");

    private SpareBackends() {}

    /** If a use_backend makes that choice, records the spare and returns a rule for the primary; otherwise the same. */
    static ProxyRule merge(ProxyRule rule, HaproxyModel model) {
        Matcher count = COUNT.matcher(rule.soleTest());
        if (!count.matches() || !rule.line().equals(rule.section().last("use_backend"))) {
            return rule;
        }
        boolean whenDown = count.group(1).equals("if") == (count.group(3) != null);
        String otherwise = rule.section().value("default_backend");
        ProxySection primary = model.backends().get(whenDown ? otherwise : rule.arg(0));
        ProxySection spare = model.backends().get(whenDown ? rule.arg(0) : otherwise);
        if (primary == null
                || spare == null
                || !primary.name().equals(count.group(2))
                || !isPlain(primary, model)
                || !isPlain(spare, model)
                || !settings(primary).equals(settings(spare))) {
            return rule;
        }
        model.spares().put(primary, spare);
        model.out().differs(rule.line(), "both backends form one pool, with a backup zone and one algorithm");
        return rule.unconditional("use_backend", List.of(primary.name()));
    }

    /** Whether it has one tier of servers, and only one rule leads to it. */
    private static boolean isPlain(ProxySection backend, HaproxyModel model) {
        long uses = model.frontends().stream()
                .flatMap(frontend -> frontend.matching("(use|default)_backend").stream())
                .filter(line ->
                        line.arg(0).equals(backend.name()) || line.arg(0).contains("%"))
                .count();
        return uses == 1
                && backend.hasServers()
                && backend.header().name().equals("backend")
                && !backend.mentions("backup|_.*");
    }

    private static List<String> settings(ProxySection backend) {
        return backend.matching("(?!(server|default-server|balance|description)$).*").stream()
                .map(line -> line.name() + line.args())
                .toList();
    }
}
