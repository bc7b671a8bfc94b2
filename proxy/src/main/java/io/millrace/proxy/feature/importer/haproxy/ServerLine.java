package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.CookieConfig;
import io.millrace.proxy.config.foreign.Directive;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A server or server-template line, with the options of default-server. */
@NullMarked
record ServerLine(Directive line, String name, HaproxyAddress address, LineOptions options) {

    private static final String FLAGS = "check|backup|disabled|enabled|ssl|check-ssl|check-send-proxy|agent-check"
            + "|send-proxy(-v2(-ssl(-cn)?)?)?|non-stick|stick|tfo|allow-0rtt|ssl-reuse|tls-tickets|check-reuse-pool|strict-maxconn|renegotiate|(check-)?sni-auto"
            + "|(force-)?(sslv3|tlsv1[0-3])";
    private static final String VALUED =
            "addr|port|inter|fastinter|downinter|rise|fall|weight|cookie|id|guid|m(ax|in)conn"
                    + "|maxqueue|slowstart|track|observe|error-limit|on-(error|marked-down|marked-up)|init-(addr|state)"
                    + "|resolvers|resolve-(net|opts|prefer)|source|usesrc|verify|verifyhost|sni|check-(sni|alpn|proto)|alpn|npn"
                    + "|proto|ws|ca-file|crt|ciphers|ciphersuites|curves|ssl-m(in|ax)-ver|proxy-v2-options"
                    + "|pool-(conn-name|low-conn|max-conn|purge-delay)"
                    + "|idle-ping|check-pool-conn-name|(client-)?sigalgs|max-reuse|tcp-ut|agent-(addr|inter|port|send)|hash-key|log-proto|shard";

    static ServerLine read(Directive line, ProxySection backend, HaproxyModel model) {
        int at = line.name().equals("server") ? 1 : 2;
        List<String> words = new ArrayList<>();
        model.global().all("ssl-default-server-options").forEach(defaults -> words.addAll(defaults.args()));
        for (Directive defaults : backend.all("default-server")) {
            if (backend.lines().indexOf(defaults) < backend.lines().indexOf(line)) {
                words.addAll(defaults.args());
            }
        }
        words.addAll(line.readFrom(at + 1));
        LineOptions options = LineOptions.parse(
                words.stream()
                        .map(word -> word.equals("enabled") ? "no-disabled" : word)
                        .toList(),
                FLAGS,
                VALUED);
        HaproxyAddress address = HaproxyAddress.parse(line.arg(at));
        if (address.host().startsWith("_")
                && backend.matching("server|server-template").size() > 1) {
            throw new Untranslatable("SRV records must be the only source of a pool's endpoints; split the backend");
        } else if ((address.host().isEmpty() && address.portNumber() == 0)
                || address.port().matches("[0-9]+-.*")) {
            throw new Untranslatable("an endpoint needs one address of its own; write it");
        }
        FastCgiApp.checkServer("fcgi".equals(options.get("proto")), backend, model);
        // Every address of a name becomes an endpoint, whatever the number of a template's servers.
        return new ServerLine(line, line.readAll().get(0), address, options);
    }

    ServerLine asBackup() {
        return new ServerLine(line, name, address, options.with("backup"));
    }

    boolean has(String option) {
        return options.has(option);
    }

    /** "" if the server does not have the option. */
    String option(String option) {
        return options.getOrDefault(option, "");
    }

    /** The version of the PROXY header on its traffic; null for none. */
    @Nullable
    String proxyProtocol() {
        boolean v1 = has("send-proxy");
        return options.hasAny("send-proxy-v2.*") ? "v2" : v1 ? "v1" : null;
    }

    boolean isSrv() {
        return address.host().startsWith("_");
    }

    /** Its value in the backend's cookie; null if it has none that Millrace can use. */
    @Nullable
    String cookie() {
        return line.name().equals("server") && option("cookie").matches(CookieConfig.VALUE_FORM)
                ? option("cookie")
                : null;
    }

    /** Whether the port is that of the listener, or an offset from it. */
    boolean followsPort() {
        return !isSrv() && !address.needsNoPort() && address.port().matches("0?|[+-].*");
    }

    HaproxyAddress addressFor(int listenerPort) {
        if (!followsPort()) {
            return address.host().isEmpty() ? new HaproxyAddress("127.0.0.1", address.port()) : address;
        }
        if (listenerPort == BindContext.ANY_PORT) {
            return new HaproxyAddress(address.host(), "");
        }
        int offset = address.port().isEmpty() ? 0 : Integer.parseInt(address.port());
        return address.withPort(listenerPort == 0 ? 0 : listenerPort + offset);
    }
}
