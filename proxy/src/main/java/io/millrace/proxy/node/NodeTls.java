package io.millrace.proxy.node;

import io.millrace.proxy.backend.session.Secrets;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.NodePart;
import io.millrace.proxy.net.tls.CertificateWatch;
import io.millrace.proxy.net.tls.FromFiles;
import io.millrace.proxy.net.tls.ManagedCertificates;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.node.cluster.TicketSharing;
import io.millrace.sessionsync.shared.NodeReports;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The certificates, keys and cookie secrets of a node, and the watch that reloads changed certificate files. */
@NullMarked
public final class NodeTls implements NodePart<NodeTls.Material> {

    /** The TLS set-up, and the cookie secrets by pool name. */
    public record Material(TlsSetup tls, Map<String, Secrets> cookieSecrets) {}

    private static final Logger LOG = LoggerFactory.getLogger(Node.class);

    private final CertificateWatch watch = new CertificateWatch();
    private final ManagedCertificates managed = new ManagedCertificates();
    private final Function<Config, List<FromFiles>> further;
    private volatile Material material = new Material(TlsSetup.NONE, Map.of());
    private volatile @Nullable Material fallback;
    private List<FromFiles> watched = List.of();

    /** @param further the files of health checks and features, which are watched too */
    NodeTls(Function<Config, List<FromFiles>> further) {
        this.further = further;
    }

    @Override
    public Prepared<Material> prepare(Config next) throws ConfigChangeException {
        Loading loading = new Loading();
        TlsSetup tls = TlsSetup.load(next, material.tls(), loading);
        Map<String, Secrets> secrets = CookieSecrets.load(next, loading);
        Material read = new Material(tls, secrets);
        if (loading.problems().isEmpty()) {
            return prepared(next, read, loading);
        }
        Material kept = fallback;
        if (kept == null) {
            throw new ConfigChangeException(loading.problems());
        }
        loading.problems().forEach(problem -> loading.warn("rollback uses what was loaded before: " + problem));
        return prepared(next, kept, loading);
    }

    private Prepared<Material> prepared(Config next, Material loaded, Loading loading) {
        managed.attach(loaded.tls().listeners().values());
        return new Prepared<>(
                loaded,
                () -> commit(next, loaded, loading),
                () -> managed.activate(material.tls().listeners()));
    }

    ManagedCertificates managed() {
        return managed;
    }

    /** Exchanges ticket keys with the peers, now and every second. */
    void shareTickets(NodeReports reports) {
        TicketSharing sharing = new TicketSharing(reports, managed::listeners);
        sharing.run();
        watch.repeat(sharing);
    }

    /** What the active configuration has loaded. Threading: any. */
    public Material material() {
        return material;
    }

    /** Sets what the next configuration runs with if its files cannot be used; null for nothing. Threading: any. */
    public void fallback(@Nullable Material kept) {
        fallback = kept;
    }

    private void commit(Config next, Material loaded, Loading loading) {
        TlsSetup tls = loaded.tls();
        loading.warnings().forEach(LOG::warn);
        tls.log(material.tls());
        tls.serveHostCertificates(next);
        material = loaded;
        managed.activate(tls.listeners());
        watched = new ArrayList<>(tls.fromFiles());
        watched.addAll(further.apply(next));
        reread();
    }

    /** Reads the active certificate files again. */
    void reread() {
        watch.watch(watched);
    }

    CertificateWatch watch() {
        return watch;
    }

    @Override
    public void close() {
        watch.close();
    }
}
