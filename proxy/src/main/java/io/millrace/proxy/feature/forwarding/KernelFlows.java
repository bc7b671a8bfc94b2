package io.millrace.proxy.feature.forwarding;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The flows that this node's kernel forwards. Threading: any thread. */
@NullMarked
public interface KernelFlows {

    /** Ends the flows that match all filters which are set, with their copies here. Counts those that this node carries. */
    CompletableFuture<Integer> end(
            @Nullable Predicate<InetAddress> client, @Nullable String pool, @Nullable InetSocketAddress endpoint);
}
