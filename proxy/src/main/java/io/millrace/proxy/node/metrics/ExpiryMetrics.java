package io.millrace.proxy.node.metrics;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.net.tls.FromFiles;
import io.millrace.proxy.net.tls.keys.Lifetime;
import io.millrace.proxy.stats.metrics.MeterTable;
import io.millrace.proxy.stats.metrics.TableRegistry;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The time left of certificates and CRLs. They are kept in tables, because a node may have thousands of certificates. */
@NullMarked
final class ExpiryMetrics {
    private static final String HELP = "Time until the certificate or CRL expires; negative once it has expired";

    private final Map<Lifetime.Of, MeterTable<ExpiringFile>> files = new EnumMap<>(Lifetime.Of.class);
    private final MeterTable<ServedHost> hosts = new MeterTable<>(ServedHost::tags);

    /** The files of an owner stay the same as long as the configuration does, whatever they contain. */
    private record ExpiringFile(FromFiles owned, int index) {
        Lifetime lifetime() {
            return owned.lifetimes().get(index);
        }

        Tags tags() {
            Lifetime lifetime = lifetime();
            return Tags.of(
                    owned.owner().kind(), owned.owner().name(), Registration.label(lifetime.of()), lifetime.file());
        }
    }

    private record ServedHost(FromFiles.OfListener listener, String host) {
        static Stream<ServedHost> of(FromFiles files) {
            return files instanceof FromFiles.OfListener listener
                    ? listener.tls().hostPatterns().stream().map(host -> new ServedHost(listener, host))
                    : Stream.empty();
        }

        Tags tags() {
            return Tags.of(listener.owner().kind(), listener.owner().name(), "certificate", "host:" + host);
        }
    }

    ExpiryMetrics(TableRegistry registry) {
        for (Lifetime.Of kind : Lifetime.Of.values()) {
            MeterTable<ExpiringFile> table = new MeterTable<>(ExpiringFile::tags);
            table.gauge(name(kind), HELP, file -> file.lifetime().secondsLeft());
            files.put(kind, table);
            registry.add(table);
        }
        hosts.gauge(
                name(Lifetime.Of.CERTIFICATE),
                HELP,
                each -> each.listener().tls().secondsLeft(each.host()));
        registry.add(hosts);
    }

    private static String name(Lifetime.Of kind) {
        return "millrace.tls." + Registration.label(kind) + ".left.seconds";
    }

    /** Shows these files from now on. */
    void update(List<FromFiles> all) {
        files.forEach((kind, table) -> table.setRows(() -> filesOf(kind, all).stream()));
        hosts.setRows(() -> all.stream().flatMap(ServedHost::of));
    }

    /** A file that its owner names twice has one row. */
    private static List<ExpiringFile> filesOf(Lifetime.Of kind, List<FromFiles> all) {
        List<ExpiringFile> found = new ArrayList<>();
        Set<List<?>> seen = new HashSet<>();
        for (FromFiles owned : all) {
            List<Lifetime> lifetimes = owned.lifetimes();
            for (int index = 0; index < lifetimes.size(); index++) {
                Lifetime lifetime = lifetimes.get(index);
                if (lifetime.of() == kind && seen.add(List.of(owned.owner(), lifetime.file()))) {
                    found.add(new ExpiringFile(owned, index));
                }
            }
        }
        return found;
    }
}
