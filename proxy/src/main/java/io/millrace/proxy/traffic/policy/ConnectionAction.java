package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.backend.pool.FlowChooser;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.config.policy.ActionConfig;
import io.millrace.proxy.traffic.client.Client;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The settings of an action that also serves {@code tls} and {@code tls-passthrough} routes. */
@NullMarked
public interface ConnectionAction extends ActionConfig {

    /** Chooses the pool of each connection. Threading: any worker. */
    interface Chooser extends FlowChooser {
        /** Null to refuse the connection. */
        @Nullable
        Pool pool(Client client);
    }

    Chooser compile(Function<String, PoolRef> pools, PolicyScope scope);
}
