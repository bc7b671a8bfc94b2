package io.millrace.proxy.node;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferChannel;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Takes two nodes of one JVM through the steps of an upgrade, one step at a time, over a real Unix socket. */
public final class InProcessUpgrade implements AutoCloseable {

    private interface Step {
        void run(UpgradePart part, TransferSink sink) throws IOException;
    }

    /** The receiver's time runs while the sender works on a step, which takes long on a busy machine. */
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final Node old;
    private final TransferChannel sending;
    private final TransferChannel receiving;
    private final Inheritance inheritance;
    private final Node successor;

    /** Runs the offer, starts the successor and runs the copy. The successor takes no clients yet. */
    public InProcessUpgrade(Node old, Config next) throws IOException, NodeStartException {
        this.old = old;
        Path directory = Files.createTempDirectory("upgrade");
        Path path = directory.resolve("socket");
        try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            server.bind(UnixDomainSocketAddress.of(path));
            sending = TransferChannel.connect(path);
            receiving = new TransferChannel(server.accept());
        }
        sending.timeout(PATIENCE);
        receiving.timeout(PATIENCE);
        Files.delete(path);
        Files.delete(directory);
        inheritance = Inheritance.of(transfer(UpgradePart::offer));
        try {
            successor = Node.start(next, waiting -> {}, inheritance);
        } catch (NodeStartException e) {
            inheritance.discard();
            old.upgradeParts().forEach(UpgradePart::resume);
            close();
            throw e;
        }
        deliver(transfer(successor, UpgradePart::reply), old);
        deliver(transfer(UpgradePart::copy));
    }

    public Node successor() {
        return successor;
    }

    public void pause() throws IOException {
        deliver(transfer(UpgradePart::pause));
    }

    /** Ends the successor as a crash would, and lets the old node go on. */
    public void fail() {
        successor.stop(Duration.ZERO);
        inheritance.discard();
        old.upgradeParts().forEach(UpgradePart::resume);
    }

    /** After {@link #pause}: the successor serves, and the old node lets go. */
    public void release() throws IOException {
        inheritance.serve();
        deliver(transfer(UpgradePart::release));
        inheritance.release();
    }

    public void whileDraining() throws IOException {
        deliver(transfer(UpgradePart::whileDraining));
    }

    private List<TransferMessage> transfer(Step step) throws IOException {
        return transfer(old, step);
    }

    private List<TransferMessage> transfer(Node from, Step step) throws IOException {
        CompletableFuture<List<TransferMessage>> received =
                CompletableFuture.supplyAsync(this::receiveStep, task -> new Thread(task, "successor").start());
        for (UpgradePart part : from.upgradeParts()) {
            step.run(part, sending);
        }
        sending.send(TransferMessage.of(new TransferMessage.Kind("end")));
        return received.join();
    }

    private List<TransferMessage> receiveStep() {
        List<TransferMessage> messages = new ArrayList<>();
        try {
            for (TransferMessage each = receiving.receive();
                    !each.kind().name().equals("end");
                    each = receiving.receive()) {
                messages.add(each);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return messages;
    }

    private void deliver(List<TransferMessage> messages) throws IOException {
        deliver(messages, successor);
    }

    private static void deliver(List<TransferMessage> messages, Node to) throws IOException {
        for (TransferMessage message : messages) {
            for (UpgradePart part : to.upgradeParts()) {
                if (part.receive(message)) {
                    break;
                }
            }
            message.discard();
        }
    }

    /** Stops neither node. */
    @Override
    public void close() {
        sending.close();
        receiving.close();
    }
}
