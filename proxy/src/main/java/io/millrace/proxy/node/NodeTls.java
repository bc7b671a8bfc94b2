package io.millrace.proxy.node;

import io.millrace.proxy.backend.session.Secrets;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.NodePart;
import io.millrace.proxy.net.tls.CertificateWatch;
import io.millrace.proxy.net.tls.FromFiles;
import io.millrace.proxy.net.tls.Loading;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The certificates, keys and cookie secrets of a node, and the watch that reloads changed certificate files. */
@NullMarked
final class NodeTls implements NodePart<NodeTls.Material> {

    /** @param cookieSecrets by pool name */
    record Material(TlsSetup tls, Map<String, Secrets> cookieSecrets) {}

    private static final Logger LOG = LoggerFactory.getLogger(Node.class);

    private final CertificateWatch watch = new CertificateWatch();
    private final Function<Config, List<FromFiles>> further;
    private TlsSetup active = TlsSetup.NONE;
    private List<FromFiles> watched = List.of();

    /** @param further the files of health checks and features, which are watched too */
    NodeTls(Function<Config, List<FromFiles>> further) {
        this.further = further;
    }

    @Override
    public Prepared<Material> prepare(Config next) throws ConfigChangeException {
        Loading loading = new Loading();
        TlsSetup tls = TlsSetup.load(next, active, loading);
        Map<String, Secrets> secrets = CookieSecrets.load(next, loading);
        if (!loading.problems().isEmpty()) {
            throw new ConfigChangeException(loading.problems());
        }
        return new Prepared<>(new Material(tls, secrets), () -> commit(next, tls, loading), () -> {});
    }

    private void commit(Config next, TlsSetup tls, Loading loading) {
        loading.warnings().forEach(LOG::warn);
        tls.log(active);
        active = tls;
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
