package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.cli.upgrade.UpgradeProtocol.Greeting;
import io.millrace.proxy.control.Handover;
import io.millrace.proxy.net.transfer.TransferChannel;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.node.KernelFiles;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Unix socket on which a node takes the upgrade command and its successor. It admits the node's user and root.
 *
 * <p>Threading: a thread of its own accepts and greets, one connection at a time.
 */
@NullMarked
final class UpgradeSocket implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(UpgradeSocket.class);
    private static final Duration ACCEPT_PAUSE = Duration.ofMillis(200);

    /** Gets a connection with its first message, and owns it unless it throws. */
    interface Receiver {
        void onConnection(TransferChannel channel, TransferMessage first) throws IOException;
    }

    private final Path path;
    private final ServerSocketChannel server;
    private final long uid = KernelFiles.uid("self");

    UpgradeSocket(Path path, Supplier<Greeting> greeting, Receiver receiver) throws IOException {
        this.path = path;
        server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        try {
            server.bind(UnixDomainSocketAddress.of(path));
            Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-------"));
        } catch (IOException e) {
            close();
            throw e;
        }
        Thread thread = new Thread(() -> serve(greeting, receiver), "millrace-upgrade");
        thread.setDaemon(true);
        thread.start();
    }

    Path path() {
        return path;
    }

    private void serve(Supplier<Greeting> greeting, Receiver receiver) {
        try {
            while (server.isOpen()) {
                try {
                    greet(new TransferChannel(server.accept()), greeting.get(), receiver);
                } catch (IOException e) {
                    // The process may have no file descriptor left.
                    LOG.debug("cannot accept on the upgrade socket: {}", e.toString());
                    Handover.pause(ACCEPT_PAUSE);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void greet(TransferChannel channel, Greeting greeting, Receiver receiver) {
        try {
            long peer = channel.peer().uid();
            if (peer != uid && peer != 0) {
                throw new IOException("user " + peer + " may not upgrade this node");
            }
            channel.send(greeting.message());
            TransferMessage first = channel.receive();
            first.discard();
            receiver.onConnection(channel, first);
        } catch (IOException | RuntimeException e) {
            // A command that looks for another node closes after the greeting.
            LOG.debug("a connection to the upgrade socket ended: {}", e.toString());
            channel.close();
        }
    }

    @Override
    public void close() {
        try (server) {
            Files.deleteIfExists(path);
        } catch (IOException e) {
            LOG.debug("cannot remove the upgrade socket: {}", e.toString());
        }
    }
}
