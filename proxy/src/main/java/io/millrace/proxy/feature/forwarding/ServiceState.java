package io.millrace.proxy.feature.forwarding;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of one service.
 *
 * @param listener its name; like that of the pool, "-" for a retired service of an earlier process
 * @param forwarding whether its rules are in the kernel
 * @param retired whether the configuration no longer has it, and it only finishes its flows
 * @param omitted how often a flow or session was not recorded, and so not copied, because a limit was reached
 * @param restores how often its table was restored
 * @param peers the nodes that it exchanges flows with
 * @param failure the latest error, for some seconds after it
 */
@NullMarked
record ServiceState(
        Service service,
        String listener,
        String pool,
        boolean forwarding,
        boolean retired,
        FlowTracker.Census flows,
        int sessions,
        long omitted,
        boolean omittedRecently,
        long restores,
        boolean restoredRecently,
        List<ForwardingReport.ForwardedEndpoint> endpoints,
        List<String> peers,
        @Nullable String failure) {}
