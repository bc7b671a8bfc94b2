package io.millrace.plugin;

import org.jspecify.annotations.NullMarked;

/** Creates the sources of one name. In a jar, it is a public class with a public constructor without arguments. */
@NullMarked
public interface EndpointSourceFactory {
    /** The name under {@code discovery.plugin}: up to 64 letters, digits, dots, hyphens and underscores. */
    String name();

    /**
     * Creates the source of one pool. {@code millrace check} calls it too. It has 10 seconds. Do not contact the registry
     * yet, or its outage would keep the node from starting.
     *
     * @throws Exception to refuse the configuration; the operator sees the message
     */
    EndpointSource create(PluginContext context) throws Exception;
}
