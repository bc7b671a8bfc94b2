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
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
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

    /** The TLS set-up, and the cookie secrets by pool name and by file. */
    public record Material(TlsSetup tls, Map<String, Secrets> cookieSecrets, Map<Path, Secrets> secretFiles) {}

    private static final Logger LOG = LoggerFactory.getLogger(Node.class);

    private final CertificateWatch watch = new CertificateWatch();
    private final ManagedCertificates managed = new ManagedCertificates();
    private final Function<Config, List<FromFiles>> further;
    private volatile Material material = new Material(TlsSetup.NONE, Map.of(), Map.of());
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
        Map<Path, Secrets> files = new HashMap<>();
        Material read = new Material(tls, CookieSecrets.load(next, files, loading), files);
        if (loading.problems().isEmpty()) {
            return prepared(next, read, loading);
        }
        Material kept = fallback;
        if (kept == null) {
            throw new ConfigChangeException(loading.problems());
        }
        loading.problems().forEach(problem -> loading.warn("rollback uses what was loaded before: " + problem));
        // Extensions may have added listeners and pools since.
        material.secretFiles().forEach(files::putIfAbsent);
        files.putAll(kept.secretFiles());
        Prepared<Material> restored = prepared(next, reuse(next, kept.tls().plus(tls), files), loading);
        Runnable commit = () -> {
            restored.commit().run();
            // Only the files that cannot be used may keep their old content: a CRL may have changed.
            reread();
        };
        return new Prepared<>(restored.value(), commit, restored.abort());
    }

    /** Reads only the files that were never loaded. */
    private static Material reuse(Config next, TlsSetup known, Map<Path, Secrets> secretFiles)
            throws ConfigChangeException {
        Loading loading = new Loading();
        TlsSetup tls = TlsSetup.load(next, known.sharedWith(next.pools()), loading);
        Map<Path, Secrets> files = new HashMap<>(secretFiles);
        Map<String, Secrets> secrets = CookieSecrets.load(next, files, loading);
        if (!loading.problems().isEmpty()) {
            throw new ConfigChangeException(loading.problems());
        }
        return new Material(tls, secrets, files);
    }

    @Override
    public Prepared<Material> refresh(Config next) throws ConfigChangeException {
        Material loaded = reuse(next, material.tls(), material.secretFiles());
        return prepared(next, loaded, () -> {
            activate(next, loaded);
            watch.follow(watched);
        });
    }

    private Prepared<Material> prepared(Config next, Material loaded, Loading loading) {
        return prepared(next, loaded, () -> {
            loading.warnings().forEach(LOG::warn);
            loaded.tls().log(material.tls());
            activate(next, loaded);
            reread();
        });
    }

    private Prepared<Material> prepared(Config next, Material loaded, Runnable commit) {
        // Clients reach a listener's new TLS before this part commits.
        loaded.tls().serveHostCertificates(next, material.tls());
        managed.attach(loaded.tls().listeners().values());
        return new Prepared<>(
                loaded, commit, () -> managed.activate(material.tls().listeners()));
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

    private void activate(Config next, Material loaded) {
        TlsSetup tls = loaded.tls();
        tls.serveHostCertificates(next, TlsSetup.NONE);
        material = loaded;
        managed.activate(tls.listeners());
        watched = new ArrayList<>(tls.fromFiles());
        watched.addAll(further.apply(next));
    }

    /** Reads the active certificate files again. */
    void reread() {
        watch.watch(watched);
    }

    public CertificateWatch watch() {
        return watch;
    }

    @Override
    public void close() {
        watch.close();
    }
}
