package io.millrace.plugin;

import org.jspecify.annotations.NullMarked;

/** Creates the filters of one name. In a jar, it is a public class with a public constructor without arguments. */
@NullMarked
public interface FilterFactory {
    /** The name under {@code filters}: up to 64 letters, digits, dots, hyphens and underscores. */
    String name();

    /**
     * Creates a filter for one set of settings. {@code millrace check} calls it too. It has 10 seconds.
     *
     * @throws Exception to refuse the configuration; the operator sees the message
     */
    HttpFilter create(PluginContext context) throws Exception;
}
