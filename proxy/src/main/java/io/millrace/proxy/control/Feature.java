package io.millrace.proxy.control;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.schema.FeatureSpec;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.client.Drainable;
import io.millrace.proxy.net.tls.keys.Loading;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A capability of Millrace that lives in one directory under {@code feature} and has one line in {@code node.Features}.
 * The feature itself has no state; what runs is its {@link FeaturePart}. It may use the features before it in that list.
 */
@NullMarked
public interface Feature extends FeatureSpec {

    /** Creates its part of a node, whether or not it is configured: a reload may configure it later. */
    FeaturePart start(NodeContext node);

    /** Does what {@code millrace check} adds to reading the file, such as opening the files that it names. */
    default void checkFiles(Config config, Loading files) {}

    /** The same for the preview of a reload on a running node. */
    default void checkFiles(Config config, Loading files, NodeContext node) {
        checkFiles(config, files);
    }

    /** What {@code millrace check} counts for it, such as "address pools 2". */
    default List<String> summary(Config config) {
        return List.of();
    }

    /** What {@code check --explain} adds to the lines of a listener. */
    default List<String> explain(Config config, ListenerConfig listener) {
        return List.of();
    }

    /** Its admin routes. Only their actions may use {@code node}, because the OpenAPI document is made without one. */
    default List<Route> routes(NodeContext node) {
        return List.of();
    }

    default @Nullable StatusMember<?> statusMember() {
        return null;
    }

    /** Its picocli commands under {@code millrace}. */
    default List<Object> commands() {
        return List.of();
    }

    /** Its picocli commands under {@code millrace ctl}; see {@link Ctl.Subcommand}. */
    default List<Object> ctlCommands() {
        return List.of();
    }

    default List<Drainable> drainables() {
        return List.of();
    }
}
