package io.millrace.proxy.control;

import io.millrace.proxy.config.Config;
import org.jspecify.annotations.NullMarked;

/** A {@link FeaturePart} that adds listeners, routes and pools to those of the file. */
@NullMarked
public interface ConfigExtension {

    /**
     * Prepares the configuration to run. The node calls it under its lock, before any part prepares: at a start, a
     * reload, a rollback and in {@link NodeContext#refreshConfig}. Routes and pools that are the same objects as last
     * time cost the least.
     */
    NodePart.Prepared<Config> extend(Config file) throws ConfigChangeException;

    /** Whether its additions would outlast a reload of this file. For previews. Threading: any thread. */
    default boolean continuesUnder(Config file) {
        return true;
    }
}
