package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Replaces the statistics page and the Prometheus exporter by the admin API, without widening access. */
@NullMarked
final class StatsPages {

    private static final String GUARDS =
            "stats (auth|scope|http-request)|block|(http-request|tcp-request \\w+) (auth|deny|tarpit|reject|silent-drop)";

    private StatsPages() {}

    static boolean isExporter(Directive line) {
        return line.name().equals("http-request use-service") && line.arg(0).equals("prometheus-exporter");
    }

    /** Whether a frontend serves nothing else, so that it needs no listener. */
    static boolean isAll(ProxySection frontend) {
        return page(frontend) != null
                && frontend.matching("http-request (use-service|lua.*)").stream()
                        .allMatch(StatsPages::isExporter)
                && frontend.matching(
                                "server.*|default_backend|use_backend|monitor-uri|(http-request )?(redirect|return)")
                        .isEmpty();
    }

    static void translate(List<ProxySection> sections, Translation out) {
        List<ProxySection> pages =
                sections.stream().filter(section -> page(section) != null).toList();
        boolean guarded = pages.stream()
                .anyMatch(section -> !section.matching(GUARDS).isEmpty()
                        || section.all("bind").stream()
                                .anyMatch(bind -> bind.args().contains("verify")
                                        || bind.arg(0).contains("/")));
        for (ProxySection section : pages) {
            section.matching("stats .*").forEach(Directive::readAll);
            out.needsAction(
                    Objects.requireNonNull(page(section)),
                    guarded
                            ? "the page was protected and is left out; for a console and /metrics, add admin with a token-file"
                            : "replaced by the console and /metrics on 127.0.0.1:9900, which every local user can read");
        }
        if (!pages.isEmpty() && !guarded) {
            out.root().child("admin");
        }
    }

    private static @Nullable Directive page(ProxySection section) {
        return section.lines().stream()
                .filter(StatsPages::isExporter)
                .findFirst()
                .orElse(section.stats());
    }
}
