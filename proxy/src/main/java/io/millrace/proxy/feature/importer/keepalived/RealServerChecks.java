package io.millrace.proxy.feature.importer.keepalived;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.ha.HaConfig;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.SmtpSteps;
import io.millrace.proxy.feature.importer.core.Translation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Translates the checkers of a virtual server's real servers into the one health check of its pool. */
@NullMarked
final class RealServerChecks {

    private static final Duration SHORTEST = Duration.ofMillis(50);
    private static final Duration LONGEST = Duration.ofHours(1);

    /** Redirections that change nothing, because only a command's exit code counts. */
    private static final Pattern DISCARDED_OUTPUT = Pattern.compile(" (?:[12&]?> ?/dev/null|2>&1)(?= |$)");

    /**
     * The timers that a checker inherits from its real server, and that from its virtual server. An unset delay is
     * zero, and unset retries are negative.
     */
    private record Timers(Duration interval, Duration timeout, Duration retryDelay, int retries) {
        Timers in(KeepalivedBlock block) {
            return new Timers(
                    block.seconds(interval, SHORTEST, LONGEST, "delay_loop"),
                    block.seconds(timeout, SHORTEST, Duration.ofMinutes(1), "connect_timeout"),
                    block.seconds(retryDelay, SHORTEST, LONGEST, "delay_before_retry"),
                    block.number(retries, 0, 99, "retry", "nb_get_retry"));
        }

        Timers withDefaultsOf(Directive checker) {
            boolean dns = checker.name().equals("DNS_CHECK");
            Duration usualDelay = dns ? interval : Duration.ofSeconds(1);
            int usualRetries = dns ? 3 : 1;
            return new Timers(
                    interval,
                    timeout,
                    retryDelay.isZero() ? usualDelay : retryDelay,
                    retries < 0 ? usualRetries : retries);
        }
    }

    private final Mapping pool;
    private final Translation out;

    /** The port of all endpoints; null if each has that of its real server. */
    private final @Nullable String virtualPort;

    private RealServerChecks(@Nullable String virtualPort, Mapping pool, Translation out) {
        this.virtualPort = virtualPort;
        this.pool = pool;
        this.out = out;
    }

    static void translate(
            Directive server, KeepalivedBlock block, @Nullable String virtualPort, Mapping pool, Translation out) {
        Timers timers = new Timers(Duration.ofMinutes(1), Duration.ofSeconds(5), Duration.ZERO, -1).in(block);
        String host = block.word("", "virtualhost");
        List<Directive> unchecked = new ArrayList<>();
        for (Directive real : server.children("real_server")) {
            if (!new RealServerChecks(virtualPort, pool, out).add(real, timers, host)) {
                unchecked.add(real);
            }
        }
        if (pool.has("health-check")) {
            unchecked.forEach(real -> out.differs(real, pool, "it gets the health check of the other servers"));
        }
    }

    /** Whether the real server has a checker. */
    private boolean add(Directive real, Timers inherited, String inheritedHost) {
        KeepalivedBlock settings = new KeepalivedBlock(real, out);
        Timers timers = inherited.in(settings);
        String host = settings.word(inheritedHost, "virtualhost");
        settings.refuse("(FILE|BFD|UDP)_CHECK", "write a health-check of type command or udp");
        List<Directive> checkers = real.children().stream()
                .filter(child -> child.name().matches("(HTTP|SSL)_GET|(TCP|SMTP|DNS|PING|MISC)_CHECK"))
                .toList();
        for (Directive checker : checkers) {
            Mapping check = check(checker, real, timers, host);
            if (!pool.has("health-check")) {
                pool.put("health-check", check);
            } else if (!Objects.equals(
                    check.get("command"), pool.child("health-check").get("command"))) {
                out.refusedGuard(checker, "a pool has one check; write one command that reads MILLRACE_ADDRESS");
            } else if (!check.equals(pool.get("health-check"))) {
                out.differs(checker, pool, "a pool has one health check, so the first is used for all servers");
            }
        }
        return !checkers.isEmpty();
    }

    private Mapping check(Directive checker, Directive real, Timers inherited, String host) {
        KeepalivedBlock block = new KeepalivedBlock(checker, out);
        Mapping check = new Mapping();
        switch (checker.name()) {
            case "HTTP_GET" -> request(checker, block, check.put("type", "http"), host);
            case "SSL_GET" -> request(checker, block, check.put("type", "https").put("verify", false), host);
            case "PING_CHECK" -> check.put("type", "icmp");
            case "MISC_CHECK" -> command(checker, block, real, check);
            case "DNS_CHECK" -> DnsCheck.write(checker, block, check, out);
            case "SMTP_CHECK" -> smtp(block, check);
            default -> check.put("type", "tcp");
        }
        String address = block.word(real.arg(0), "connect_ip");
        int port = block.number(0, 1, 65_535, "connect_port");
        Directive source = block.last("bindto");
        Timers timers = inherited.in(block).withDefaultsOf(checker);
        block.ignore("warmup|alpha|bind_port|log_all_failures|http_protocol|fast_recovery|enable_sni");
        return check.put("address", address.equals(real.arg(0)) ? null : address)
                .put(
                        "port",
                        port == 0
                                        || Objects.requireNonNullElse(virtualPort, real.arg(1))
                                                .equals(Integer.toString(port))
                                ? null
                                : port)
                .put("source", source == null ? null : source.arg(0))
                .put("interval", timers.interval())
                .put("timeout", block.seconds(timers.timeout(), SHORTEST, Duration.ofMinutes(1), "misc_timeout"))
                .put("rise", 1)
                .put("fall", timers.retries() + 1)
                .put("fast-interval", Collections.min(List.of(timers.retryDelay(), timers.interval())))
                .put("longest-interval", timers.interval());
    }

    private static void smtp(KeepalivedBlock block, Mapping check) {
        String name = block.word("smtpchecker.keepalived.org", "helo_name");
        check.put("type", "tcp").put("steps", SmtpSteps.around(Mapping.of("send", "HELO " + name + "\r\n")));
        block.refuse("host", "write address and port in the pool's health-check");
    }

    /** The real server's address becomes a variable, so that all servers have the same command. */
    private void command(Directive checker, KeepalivedBlock block, Directive real, Mapping check) {
        Directive path = block.last("misc_path");
        String line = path == null
                ? ""
                : DISCARDED_OUTPUT.matcher(String.join(" ", path.readAll())).replaceAll("");
        if (!line.matches(HaConfig.COMMAND_FORM)) {
            out.refusedGuard(checker, "misc_path needs an absolute path with plain arguments; wrap it in a script");
            check.put("type", "tcp");
            return;
        }
        String general =
                line.replaceAll("(?<![\\w.])" + Pattern.quote(real.arg(0)) + "(?![\\w.])", "\\$MILLRACE_ADDRESS");
        check.put("type", "command").put("command", List.of("/bin/sh", "-c", general));
        block.refuseGuard(
                "misc_dynamic",
                "only exit code 0 passes, and it sets no weight; let the server report a percentage to health-check.agent");
        Stream.ofNullable(block.last("user")).forEach(Directive::readAll);
        out.needsAction(checker, pool, "the program runs as Millrace's user; make sure that it can");
    }

    private void request(Directive checker, KeepalivedBlock block, Mapping check, String inheritedHost) {
        String host = block.word(inheritedHost, "virtualhost");
        List<Directive> urls = checker.children("url");
        check.put("expect-status", "200-299");
        if (!urls.isEmpty()) {
            KeepalivedBlock url = new KeepalivedBlock(urls.get(0), out);
            String path = url.word("/", "path");
            check.put("path", path.startsWith("/") ? path : "/" + path);
            host = url.word(host, "virtualhost");
            Directive statuses = url.last("status_code");
            if (statuses != null && !statuses.args().isEmpty()) {
                check.put(
                        "expect-status",
                        Mapping.oneOrList(statuses.readAll().stream()
                                .map(RealServerChecks::status)
                                .toList()));
            }
            url.differ("digest|regex.*", pool, "the body is not compared; set expect-body");
        }
        for (Directive other : urls.subList(Math.min(1, urls.size()), urls.size())) {
            out.differs(other, pool, "only the first URL is checked");
            other.children().forEach(out::covered);
        }
        check.put("host", host.isEmpty() ? null : host);
    }

    private static Object status(String text) {
        return text.matches("[0-9]{3}") ? Integer.valueOf(text) : text;
    }
}
