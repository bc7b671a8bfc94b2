package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.SourceFile;
import io.millrace.proxy.feature.importer.core.Dialect;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The importer for HAProxy, versions 1.5 to 3.x. */
@NullMarked
public final class HaproxyDialect implements Dialect {

    private static final int MAX_NAME_SERVERS = 8;

    private Map<String, String> environment = Map.of();

    @Override
    public List<Directive> parse(List<SourceFile> files, Translation out) throws ImportException {
        HaproxyParser parser = new HaproxyParser(out);
        List<Directive> sections = parser.parse(files);
        environment = parser.environment();
        return sections;
    }

    @Override
    public void translate(List<Directive> sections, Translation out) {
        if (sections.isEmpty()) {
            return;
        }
        HaproxyModel model = new HaproxyModel(sections, environment, out);
        ProxySection global = model.global();
        model.setting(
                global, "maxconn", line -> out.root().child("limits").put("connections", Words.limit(line.arg(0))));
        model.setting(
                global,
                "hard-stop-after",
                line -> out.root()
                        .child("node")
                        .put("shutdown-grace", Words.between(Duration.ZERO, Words.time(line.arg(0)), Words.DAY)));
        sections.forEach(section -> translateOther(section, model));
        List<ProxySection> proxies =
                Condition.union(model.frontends(), List.copyOf(model.backends().values()));
        StatsPages.translate(
                proxies.stream().filter(proxy -> !proxy.has("disabled")).toList(), out);
        PoolTranslator pools = new PoolTranslator(model);

        for (ProxySection frontend : model.frontends()) {
            if (frontend.has("disabled")) {
                out.differs(frontend.header(), "left out, because it is disabled");
            } else if (!StatsPages.isAll(frontend)) {
                new FrontendTranslator(frontend, model, pools).translate();
            }
        }
        pools.finish();
        // A frontend's log lines choose among the global ones.
        global.all("log").forEach(Directive::readAll);
        WithoutEffect.excuse(global, List.of());
        model.applications().values().forEach(section -> WithoutEffect.excuse(section, List.of()));
        proxies.forEach(proxy ->
                WithoutEffect.excuse(proxy, proxy.is(ProxySection.Role.POOL) ? pools.servers(proxy) : List.of()));
    }

    /** The sections that are neither global nor proxies. */
    private static void translateOther(Directive section, HaproxyModel model) {
        Translation out = model.out();
        switch (section.name()) {
            case "global", "defaults", "frontend", "backend", "listen", "fcgi-app" -> {}
            case "ring", "log-profile", "traces" -> out.ignored(section);
            case "resolvers" -> resolvers(section, model);
            case "userlist" -> leaveOut(section, out, "users and passwords are not copied");
            case "peers" -> {
                out.needsAction(section, "tables are not shared until the nodes form a cluster");
                section.children().forEach(out::covered);
            }
            case "mailers" -> leaveOut(section, out, "no mail is sent; see alarms");
            case "program" -> leaveOut(section, out, "Millrace starts no programs; run it as a service of its own");
            case "cache" -> {
                out.differs(section, "all routes share one cache with Millrace's limits; see cache.size");
                section.children().stream()
                        .filter(line -> line.name()
                                .matches("total-max-size|max-(object-size|age|secondary-entries)|process-vary"))
                        .forEach(out::covered);
            }
            case "http-errors" -> {
                out.covered(section);
                section.children("errorfile").forEach(out::covered);
            }
            default ->
                out.refused(section, "Millrace has no equivalent of this section; keep a program that does its job");
        }
    }

    private static void leaveOut(Directive section, Translation out, String difference) {
        out.differs(section, difference);
        section.children().forEach(out::covered);
    }

    private static void resolvers(Directive section, HaproxyModel model) {
        Translation out = model.out();
        leaveOut(section, out, "all host names use dns.servers, with Millrace's timeouts and their records' TTL");
        for (Directive line : section.children("nameserver")) {
            try {
                HaproxyAddress address = model.withoutName(line, line.arg(1).replaceFirst("^udp[46]?@", ""));
                if (address.host().matches("(kube-dns|coredns)\\.kube-system(\\..*)?")) {
                    out.differs(line, "left out, because a pod's /etc/resolv.conf names this server");
                    continue;
                } else if (address.isHostName() || address.isUnix()) {
                    throw new Untranslatable("a name server needs an IP address; write it in dns.servers");
                }
                String server = (address.port().startsWith("$") || address.needsNoPort()
                                ? address
                                : address.withPort(address.port().isEmpty() ? 53 : address.portNumber()))
                        .text();
                if (server.contains("$")) {
                    out.needsAction(line, "its variable has no value now; set it to an IP address for Millrace");
                }
                Mapping dns = out.root().child("dns");
                if (!(dns.get("servers") instanceof List<?> known
                        && (known.contains(server) || known.size() == MAX_NAME_SERVERS))) {
                    dns.append("servers", server);
                }
            } catch (Untranslatable e) {
                out.refused(line, e.whatToDo());
            }
        }
    }
}
