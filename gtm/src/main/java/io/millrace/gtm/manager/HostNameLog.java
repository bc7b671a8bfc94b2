package io.millrace.gtm.manager;

import io.millrace.healthcheck.name.KnownName;
import io.millrace.healthcheck.name.Names;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs what happens to the host names that are health-checked. */
@NullMarked
final class HostNameLog implements Names.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(HostNameLog.class);

    private final Runnable onLost;

    HostNameLog(Runnable onLost) {
        this.onLost = onLost;
    }

    @Override
    public void onChange(Map<String, KnownName> known) {
        // Each probe looks up the current addresses.
    }

    @Override
    public void onLost(String name, KnownName known) {
        LOG.warn("host name {} of an address pool does not resolve: {}", name, known.trouble());
        onLost.run();
    }

    @Override
    public void onBack(String name, KnownName known) {
        LOG.info("host name {} of an address pool resolves again", name);
    }
}
