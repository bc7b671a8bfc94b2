package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.OutputRoutes;
import io.millrace.proxy.feature.importer.core.ProxyReports;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Turns a frontend or listen section into listeners: one for all the addresses that behave alike. */
@NullMarked
final class FrontendTranslator {

    private static final int MAX_ADDRESSES = 64;
    private static final int MAX_RANGE = 256;

    private final HaproxyModel model;
    private final Translation out;
    private final PoolTranslator pools;

    private final ProxySection frontend;
    private final boolean http;

    /** The addresses for each set of keys. */
    private final Map<Mapping, List<HaproxyAddress>> listeners = new LinkedHashMap<>();

    private final Map<BindContext, Mapping> routing = new HashMap<>();
    private final Map<HaproxyAddress, Directive> ipv6Only = new HashMap<>();

    FrontendTranslator(ProxySection frontend, HaproxyModel model, PoolTranslator pools) {
        this.model = model;
        this.out = model.out();
        this.pools = pools;
        this.frontend = frontend;
        // A TCP frontend that always selects one HTTP backend handles HTTP.
        ProxySection only =
                frontend.has("use_backend") ? null : model.backends().get(frontend.value("default_backend"));
        this.http = model.isHttp(frontend) || (only != null && model.isHttp(only));
    }

    void translate() {
        Directive header = frontend.header();
        if (header.arg(1).contains(":")) {
            model.guard(header, () -> bind(header, Words.from(header.args(), 1)));
        } else if (!frontend.has("bind")) {
            out.differs(header, "it has no bind line, so it gets no listener");
        }
        frontend.all("bind").forEach(line -> model.guard(line, () -> bind(line, line.readAll())));
        if (listeners.size() > 1) {
            new FrontendLimits(frontend, model).share(listeners.keySet());
        }
        listeners.forEach((keys, addresses) -> {
            // In Millrace, the IPv6 wildcard takes IPv4 clients too.
            List<String> texts = addresses.stream()
                    .filter(address -> !address.host().isEmpty()
                            || !addresses.contains(new HaproxyAddress("[::]", address.port())))
                    .map(HaproxyAddress::text)
                    .distinct()
                    .toList();
            for (HaproxyAddress address : addresses) {
                Directive line = ipv6Only.get(address);
                if (line != null && !addresses.contains(new HaproxyAddress("", address.port()))) {
                    out.refusedGuard(
                            line, "[::] also accepts IPv4 clients; bind one IPv6 address, or deny 0.0.0.0/0 in access");
                }
            }
            String port = addresses.get(0).port();
            for (int from = 0; from < texts.size(); from += MAX_ADDRESSES) {
                out.addListener(frontend.name() + (listeners.size() > 1 ? "-" + port : ""))
                        .put(
                                "bind",
                                Mapping.oneOrList(texts.subList(from, Math.min(texts.size(), from + MAX_ADDRESSES))))
                        .putAll(keys);
            }
        });

        if (http && !listeners.isEmpty()) {
            out.alwaysDiffers(header);
        }
        if (!http && !frontend.has("mode")) {
            frontend.matching("block|redirect|http-(request|response) .*")
                    .forEach(rule -> out.refusedGuard(
                            rule, "it needs mode http; import the file that sets it too, or delete the rule"));
        }
        if (model.isHttpFragment()) {
            out.differs(header, "the input sets no mode; its rules suggest http");
        }
    }

    private void bind(Directive line, List<String> words) {
        BindOptions options = new BindOptions(line, Words.from(words, 1), model);
        for (String text : (words.isEmpty() ? "" : words.get(0)).split(",", -1)) {
            if (text.matches("quic[46]@.*")) {
                out.needsAction(line, "left out; to serve HTTP/3, add http3: on to the https listener");
                continue;
            }
            for (HaproxyAddress address : addresses(model.withoutName(line, text))) {
                BindContext context = new BindContext(
                        frontend,
                        http,
                        options.isTls(),
                        address.isRange() ? BindContext.ANY_PORT : address.portNumber(),
                        options.verifiesClients(),
                        address.isUnix() && !options.acceptsProxy());
                Mapping routes =
                        routing.computeIfAbsent(context, key -> new ListenerRouting(model, key, pools).write());
                Mapping keys =
                        Mapping.of("protocol", routes.get("protocol")).putAll(options.write(http, address.isUnix()));
                if (options.acceptsProxy()) {
                    keys.child("proxy-protocol").put("from", SourceBlocks.EVERYONE);
                    out.differs(line, "any client may send a PROXY header, as before; narrow proxy-protocol.from");
                    if (frontend.mentions(".*dst_port.*")) {
                        out.differs(line, "dst_port is the listener's port, not that in the PROXY header");
                    }
                    if (backends().anyMatch(pools::followsPort)) {
                        out.differs(line, "a server without a port gets the listener's, not that in the PROXY header");
                    }
                    frontend.matching("tcp-request connection (reject|silent-drop)")
                            .forEach(
                                    rule -> out.refusedGuard(
                                            rule,
                                            "it tests the proxy's own address; list the allowed proxies in proxy-protocol.from"));
                }
                if (options.isIpv6Only() && address.host().matches("\\[[0:]+]|.*\\$.*")) {
                    ipv6Only.put(address, line);
                }
                settings(keys);
                keys.putAll(routes);
                noteStricterTrust(keys);
                if (Stream.of("pool", "routes", "respond", "redirect").anyMatch(keys::has)) {
                    listeners.computeIfAbsent(keys, key -> new ArrayList<>()).add(address);
                    options.finish();
                    for (ProxySection section : List.of(frontend, model.global())) {
                        section.add(ProxySection.Role.LISTENER);
                        if (http) {
                            section.add(ProxySection.Role.HTTP);
                        }
                    }
                } else {
                    out.differs(line, "left out, because every connection would be closed");
                }
            }
        }
    }

    /** Those that its clients may reach. */
    private Stream<ProxySection> backends() {
        List<String> names = frontend.matching("default_backend|use_backend").stream()
                .flatMap(line -> line.args().stream().limit(1))
                .toList();
        return model.backends().values().stream()
                .filter(backend -> backend.equals(frontend)
                        || names.stream().anyMatch(name -> name.equals(backend.name()) || name.contains("%")));
    }

    /** A range stays one address if nothing depends on the port. */
    private List<HaproxyAddress> addresses(HaproxyAddress address) {
        if (address.isHostName()) {
            throw new Untranslatable("a listener needs an IP address; write it in place of the host name");
        }
        if (address.needsNoPort() || address.port().startsWith("$")) {
            return List.of(address);
        }
        String[] range = address.port().split("-", -1);
        int first = Words.number(range[0]);
        int last = Words.number(range[range.length - 1]);
        if (first > 0
                && first < last
                && !frontend.mentions(".*dst_port.*")
                && backends()
                        .allMatch(backend -> !backend.mentions(".*dst_port.*") && pools.servesRange(backend, http))) {
            return List.of(new HaproxyAddress(
                    address.host(), first + "-" + address.withPort(last).port()));
        }
        if (last < first || last - first >= MAX_RANGE) {
            throw new Untranslatable("the range has no ports, or more than " + MAX_RANGE
                    + " that each need their own listener or pool; list those in use");
        }
        return IntStream.rangeClosed(first, last).mapToObj(address::withPort).toList();
    }

    private void settings(Mapping keys) {
        new FrontendLimits(frontend, model).write(keys, http);
        if (http) {
            keys.put("strict-host", true);
            Mapping pages = new ErrorFiles(model).pages(frontend);
            if (!pages.isEmpty()) {
                keys.put("error-pages", pages);
            }
            String names = frontend.value("option http-restrict-req-hdr-names");
            keys.put("underscore-names", names.equals("delete") ? "drop" : names.equals("reject") ? "refuse" : "allow");
            for (Directive line :
                    frontend.lines().stream().filter(HaproxyModel::namesProxies).toList()) {
                model.guard(line, () -> trustedProxies(line, keys));
            }
            if (!model.forwardFor(frontend).proxies().isEmpty()) {
                keys.child("forwarded")
                        .put("trusted-proxies", model.forwardFor(frontend).proxies());
            }
        }
        keys.put("access-log", LogLines.accessLog(frontend, model));
    }

    private void noteStricterTrust(Mapping keys) {
        if (!keys.has("forwarded")) {
            if (http && keys.withParts("routes").anyMatch(OutputRoutes::forwards)) {
                ProxyReports.noteDropped(frontend.header(), out);
            }
        } else if (keys.get("access") instanceof Mapping access && access.has("deny")) {
            RuleOrder.connection(frontend).stream()
                    .filter(ProxyRule::denies)
                    .forEach(rule -> out.differs(
                            rule.line(), "these clients also get 403 when they come through a trusted proxy"));
        }
    }

    private void trustedProxies(Directive line, Mapping keys) {
        BindContext any = new BindContext(frontend, true, false, 0, false, false);
        List<List<Criterion>> cases = new AclTranslator(model, any, ProxyRule.of(line, frontend))
                .translate(new RuleState())
                .alternatives();
        Criterion test =
                cases.size() == 1 && cases.get(0).size() == 1 ? cases.get(0).get(0) : null;
        if (test == null || test.subject() != Criterion.Subject.SOURCE || test.negated() || keys.has("forwarded")) {
            throw new Untranslatable("list the proxies that may name the client in forwarded.trusted-proxies");
        }
        for (Directive earlier : frontend.lines().subList(0, frontend.lines().indexOf(line))) {
            ProxyRule rule = ProxyRule.of(earlier, frontend);
            if (rule.ruleSet().matches("http-request|tcp-request content")
                    && (rule.denies() || rule.allows())
                    && new AclTranslator(model, any, rule)
                            .translate(new RuleState()).alternatives().stream()
                                    .flatMap(List::stream)
                                    .anyMatch(one -> one.subject() == Criterion.Subject.SOURCE)) {
                out.refusedGuard(earlier, "it tests the address before set-src; routes only see the one after it");
            }
        }
        keys.child("forwarded").put("trusted-proxies", test.values());
        out.differs(line, "all rules see the last address in X-Forwarded-For that is not one of these proxies");
    }
}
