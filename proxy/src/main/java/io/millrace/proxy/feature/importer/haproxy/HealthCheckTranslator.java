package io.millrace.proxy.feature.importer.haproxy;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Translates the checks of a backend's servers into the one check of a pool. */
@NullMarked
final class HealthCheckTranslator {

    private static final String KINDS =
            "option (httpchk|smtpchk|ssl-hello-chk|(tcp|mysql|pgsql|redis|ldap|external)-check)";
    private static final List<String> SHARED_OPTIONS = List.of("check", "inter", "rise", "fall");
    private static final Duration DEFAULT_INTERVAL = Duration.ofSeconds(2);

    private final HaproxyModel model;
    private final PoolTranslator pools;
    private final ProxySection backend;
    private final List<ServerLine> servers;
    private final Mapping pool;
    private final Mapping check = Mapping.of("type", "tcp");
    private final int listenerPort;
    private @Nullable CheckTransport transport;

    HealthCheckTranslator(
            HaproxyModel model,
            PoolTranslator pools,
            ProxySection backend,
            List<ServerLine> servers,
            Mapping pool,
            int listenerPort) {
        this.model = model;
        this.pools = pools;
        this.backend = backend;
        this.servers = servers;
        this.pool = pool;
        this.listenerPort = listenerPort;
    }

    void write() {
        ServerLine first = servers.stream()
                .filter(server -> server.has("check"))
                .findFirst()
                .orElse(null);
        List<ServerLine> tracking =
                servers.stream().filter(server -> server.has("track")).toList();
        if (first != null) {
            translate(first, backend);
            for (ServerLine other : servers) {
                if (!other.has("check")) {
                    model.out()
                            .needsAction(
                                    other.line(),
                                    pool,
                                    "it gets the check of the other servers; make sure that it passes");
                } else if (SHARED_OPTIONS.stream()
                        .anyMatch(name -> !Objects.equals(
                                other.options().get(name), first.options().get(name)))) {
                    model.out().differs(other.line(), pool, "all endpoints have the check of the first checked server");
                }
            }
        } else if (!tracking.isEmpty()) {
            track(tracking.get(0));
        }
    }

    /** The endpoint's {@code check-port}, once the check is written; null if it needs none. */
    @Nullable
    Integer checkPort(ServerLine server) {
        return transport == null ? null : transport.checkPort(server);
    }

    private void track(ServerLine tracking) {
        String[] names = tracking.option("track").split("/", 2);
        ProxySection other = model.backends().getOrDefault(names[0], backend);
        ServerLine tracked = pools.servers(other).stream()
                .filter(server -> server.name().equals(names[names.length - 1]) && server.has("check"))
                .findFirst()
                .orElse(null);
        if (tracked == null) {
            model.out().refused(tracking.line(), "the tracked server has no check; write a health-check for this pool");
        } else {
            translate(tracked, other);
            model.out()
                    .differs(
                            tracking.line(), pool, "each endpoint gets a check like the tracked server's, on its port");
        }
    }

    /** The option that decides the kind of check; null for a plain connect. */
    static @Nullable Directive kind(ProxySection owner) {
        return owner.matching(KINDS).stream()
                .filter(line -> owner.has(line.name()))
                .reduce((overridden, last) -> {
                    overridden.readAll();
                    return last;
                })
                .orElse(null);
    }

    private void translate(ServerLine server, ProxySection owner) {
        Directive kind = kind(owner);
        try {
            String family = switch (kind == null ? "" : kind.name()) {
                case "option httpchk" -> "http-check .*";
                case "option tcp-check" -> "tcp-check .*";
                default -> "";
            };
            List<Directive> rules = firstConnection(owner.matching(family).stream()
                    .filter(ProxySection::isCheckRule)
                    .toList());
            rules.forEach(rule -> rule.readAfter("comment"));
            Directive connect = rules.stream()
                    .filter(rule -> rule.name().endsWith("connect"))
                    .findFirst()
                    .orElse(null);
            CheckTransport connection = new CheckTransport(model, pool, check, server, connect, ownPorts());
            connection.writeDestination();
            probe(kind, rules, owner, connection.usesTls());
            connection.writeProtocols(kind != null && kind.name().equals("option ssl-hello-chk"));
            FastCgiApp app = FastCgiApp.of(owner, model);
            if (kind != null && app != null && servers.stream().anyMatch(connection::usesFastCgi)) {
                app.locateScript(check, kind);
            }
            timing(server, owner);
            pool.put("health-check", check);
            transport = connection;
        } catch (Untranslatable e) {
            model.out().refused(kind == null ? server.line() : kind, e.whatToDo());
        }
    }

    private Map<ServerLine, Integer> ownPorts() {
        Map<ServerLine, Integer> ports = new LinkedHashMap<>();
        servers.forEach(
                server -> ports.put(server, server.addressFor(listenerPort).portNumber()));
        return ports;
    }

    private List<Directive> firstConnection(List<Directive> rules) {
        for (int i = 1; i < rules.size(); i++) {
            if (rules.get(i).name().endsWith("connect")) {
                model.out()
                        .differs(rules.get(i), pool, "a check makes one connection; the rules from here are left out");
                rules.subList(i, rules.size()).forEach(Directive::readAll);
                return rules.subList(0, i);
            }
        }
        return rules;
    }

    private void probe(@Nullable Directive kind, List<Directive> rules, ProxySection owner, boolean tls) {
        if (kind != null && kind.name().equals("option httpchk")) {
            check.put("type", tls ? "https" : "http");
            request(kind, rules);
            Set<String> kinds = new HashSet<>();
            for (Directive rule : rules.stream()
                    .filter(each -> each.name().endsWith("expect"))
                    .toList()) {
                if (!kinds.add(expect(rule))) {
                    model.out()
                            .needsAction(rule, pool, "it replaces an earlier expect rule of its kind; combine the two");
                }
            }
            check.put("drain-on-404", owner.has("http-check disable-on-404") ? true : null);
        } else if (kind != null && kind.name().equals("option external-check")) {
            command(kind, owner);
        } else if (kind != null && kind.name().equals("option ssl-hello-chk")) {
            check.put("type", "tls");
        } else {
            List<Mapping> steps = kind == null ? List.of() : CheckSteps.of(kind, rules);
            check.put("type", tls ? "tls" : "tcp").put("steps", steps.isEmpty() ? null : steps);
        }
    }

    /** The script is constant; the source's words are only its arguments. */
    private void command(Directive option, ProxySection owner) {
        if (!owner.value("external-check command").startsWith("/")) {
            throw new Untranslatable("it needs an external-check command with an absolute path; write one");
        }
        String script = "PATH=$1 HAPROXY_PROXY_NAME=$2 HAPROXY_SERVER_ADDR=$MILLRACE_ADDRESS"
                + " HAPROXY_SERVER_PORT=$MILLRACE_PORT HAPROXY_SERVER_NAME=$MILLRACE_NAME"
                + " \"$0\" NOT_USED NOT_USED \"$MILLRACE_ADDRESS\" \"$MILLRACE_PORT\"";
        String path = owner.has("external-check path") ? owner.value("external-check path") : "/usr/bin:/bin";
        check.put("type", "command")
                .put("port", null)
                .put("address", null)
                .put(
                        "command",
                        List.of("/bin/sh", "-c", script, owner.value("external-check command"), path, owner.name()));
        model.out()
                .needsAction(
                        option,
                        pool,
                        "the program runs as Millrace's user, without chroot or the listener's address, and gets the server's"
                                + " host as its name; make sure that it works so");
    }

    private void request(Directive option, List<Directive> rules) {
        String method = option.args().size() > 1 ? option.arg(0) : "OPTIONS";
        String uri = option.args().isEmpty() ? "/" : option.arg(option.args().size() > 1 ? 1 : 0);
        // Old files append headers to the version.
        Words.from(List.of(String.join(" ", option.readFrom(2)).split("\r?\n", -1)), 1).stream()
                .filter(header -> header.contains(":"))
                .forEach(header -> header(header.split(":", 2)[0], header.split(":", 2)[1]));
        for (Directive send :
                rules.stream().filter(rule -> rule.name().endsWith("send")).toList()) {
            for (int i = 0; i < send.args().size(); i += 2) {
                switch (send.arg(i)) {
                    case "meth" -> method = send.arg(i + 1);
                    case "uri" -> uri = send.arg(i + 1);
                    case "hdr" -> header(send.arg(i + 1), send.arg(++i + 1));
                    case "ver", "comment" -> send.arg(i + 1);
                    default -> throw Untranslatable.keyword("option", send.arg(i));
                }
            }
        }
        if (!uri.matches("/[!-~]*")) {
            model.out().differs(option, pool, "the check requests a path, which starts with /");
            uri = uri.matches("https?://[^/]*/[!-~]*") ? uri.replaceFirst("https?://[^/]*", "") : "/";
        }
        uri = java.util.regex.Pattern.compile("[^\\w.~!$&'()*+,;=:@/?%-]")
                .matcher(uri)
                .replaceAll(sign -> "%%%02X".formatted((int) sign.group().charAt(0)));
        method = method.toUpperCase(Locale.ROOT);
        check.put("method", method.equals("GET") ? null : method).put("path", uri.equals("/") ? null : uri);
    }

    private void header(String name, String value) {
        if (value.contains("%[") || value.contains("${")) {
            throw new Untranslatable("a check's headers are constant; write the value itself");
        } else if (name.equalsIgnoreCase("Host")) {
            check.put("host", value.isBlank() ? null : value.strip());
        } else if (!name.matches("(?i)connection|content-length")) {
            check.child("fields").put(AclTranslator.headerName(name), value.strip());
        }
    }

    /** Returns the key that it has written. */
    private String expect(Directive rule) {
        List<String> words = CheckSteps.expectation(rule);
        boolean negated = words.get(0).equals("!");
        String kind = words.get(negated ? 1 : 0);
        String pattern = words.get(words.size() - 1);
        if (kind.equals("status") || kind.equals("rstatus")) {
            AclPatterns listed = new AclPatterns("int", false, List.of(pattern.split(",", -1)));
            Pattern regex = Pattern.compile(kind.equals("status") ? "" : Criterion.checkedRegex(pattern));
            List<String> statuses = Words.statusRanges(status -> negated
                    != (kind.equals("status")
                            ? listed.acceptsNumber(status)
                            : regex.matcher(String.valueOf(status)).find()));
            if (statuses.isEmpty() || statuses.size() > 32) {
                throw new Untranslatable("a check expects 1..32 statuses or ranges of 200..599; list them");
            }
            check.put("expect-status", Mapping.oneOrList(statuses));
            return "expect-status";
        } else if (kind.matches("r?string") && !negated) {
            String key = kind.equals("string") ? "expect-body" : "expect-body-regex";
            check.put(key, kind.equals("string") ? pattern : Criterion.checkedRegex(pattern));
            // An expect rule replaces the test of the status.
            check.put("expect-status", Objects.requireNonNullElse(check.get("expect-status"), "200-599"));
            return key;
        } else {
            throw new Untranslatable(
                    "a check can expect statuses, and text that the body has; rewrite its expect rule");
        }
    }

    /** In HAProxy, inter is also the default of the other intervals and of the timeout. */
    private void timing(ServerLine server, ProxySection owner) {
        Duration least = Duration.ofMillis(50);
        Duration interval = interval(server, "inter");
        Duration timeout = Objects.requireNonNullElse(model.timeout(owner, "check"), interval);
        check.put("interval", interval.equals(DEFAULT_INTERVAL) ? null : interval)
                .put("fast-interval", Words.between(least, time(server, "fastinter", interval), interval))
                .put("longest-interval", Words.between(interval, time(server, "downinter", interval), Words.DAY))
                .put("timeout", Words.between(Duration.ofMillis(10), timeout, Duration.ofMinutes(1)));
        Map.of("rise", "2", "fall", "3").entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .forEach(count -> {
                    String value = server.options().getOrDefault(count.getKey(), count.getValue());
                    check.put(
                            count.getKey(),
                            value.equals(count.getValue()) ? null : Math.max(1, Math.min(100, Words.number(value))));
                });
    }

    static Duration interval(ServerLine server, String option) {
        return Words.between(Duration.ofMillis(50), time(server, option, DEFAULT_INTERVAL), Duration.ofHours(1));
    }

    private static Duration time(ServerLine server, String option, Duration otherwise) {
        return server.has(option) ? Words.time(server.option(option)) : otherwise;
    }
}
