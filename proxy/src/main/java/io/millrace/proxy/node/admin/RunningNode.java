package io.millrace.proxy.node.admin;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.NodeStartException;
import io.millrace.proxy.node.reload.Reloads;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A node with its admin API and its reloads: the life cycle that the command line and an embedding program share.
 *
 * <p>Threading: any thread but a worker.
 */
@NullMarked
public record RunningNode(Node node, Admin admin, Reloads reloads) implements AutoCloseable {

    /**
     * Starts a node. After a failure nothing runs.
     *
     * @param file where {@code read} came from; null for a text
     * @param supplied the values of {@code NodeContext.supplied}
     */
    public static RunningNode start(
            @Nullable Path file, ConfigReader.Valid read, Inheritance inheritance, List<?> supplied)
            throws NodeStartException {
        Admin admin = Admin.open(read.config(), inheritance);
        Node node = null;
        try {
            node = Node.start(read.config(), waiting -> admin.begin(waiting, file, read), inheritance, file, supplied);
            Reloads reloads = admin.begin(node, file, read);
            StateDirectory directory = node.decisions().directory();
            if (file != null && directory != null) {
                reloads.storeIn(directory, inheritance);
            }
            HeapRoom.enforce();
            return new RunningNode(node, admin, reloads);
        } catch (NodeStartException | RuntimeException | Error failure) {
            try (admin) {
                // A successor's sockets still belong to its predecessor.
                if (node != null && !inheritance.waiting()) {
                    node.stop(Duration.ZERO);
                }
            }
            throw failure;
        }
    }

    /** Moves traffic away and drains the connections, while the admin API responds. An interrupt cuts both short. */
    public void shutDown() {
        Duration grace = Duration.ZERO;
        try {
            grace = node.handover().run();
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        } finally {
            node.stop(grace);
        }
    }

    /** Closes the admin API, after {@link #shutDown} or an upgrade. */
    @Override
    public void close() {
        admin.close();
    }
}
