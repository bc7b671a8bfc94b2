package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.cli.Main;
import io.millrace.proxy.net.transfer.TransferChannel;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.node.KernelFiles;
import io.millrace.proxy.testing.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;

/**
 * A real successor that sends itself a signal when a chosen message of the protocol is due. It stands between the predecessor's socket
 * and its own side. Arguments: the predecessor's socket, the kind of the message, the signal, and those of Millrace.
 */
public final class FailingSuccessor {

    /** The last message of each turn; the node speaks first. */
    private static final List<String> TURNS =
            List.of("node", "warm", "offered", "started", "copied", "copied", "paused", "result");

    private FailingSuccessor() {}

    public static void main(String[] args) throws Exception {
        ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                .bind(UnixDomainSocketAddress.of(System.getenv(UpgradeProtocol.PREDECESSOR_VARIABLE)));
        Thread relay = new Thread(() -> {
            try {
                relay(new TransferChannel(server.accept()), Path.of(args[0]), args[1], args[2]);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        relay.start();
        // The successor's last message must get through before its process exits.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> awaitEnd(relay)));
        Main.main(Arrays.copyOfRange(args, 3, args.length));
    }

    private static void awaitEnd(Thread relay) {
        try {
            relay.join(30_000);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void relay(TransferChannel successor, Path socket, String last, String signal) throws IOException {
        List<TransferChannel> sides = List.of(TransferChannel.connect(socket), successor);
        sides.forEach(side -> side.timeout(Duration.ofMinutes(1)));
        for (int turn = 0; turn < TURNS.size(); turn++) {
            for (String kind = ""; !kind.equals(TURNS.get(turn)); ) {
                TransferMessage message = sides.get(turn % 2).receive();
                kind = message.kind().name();
                if (kind.equals(last)) {
                    long pid = ProcessHandle.current().pid();
                    new ProcessBuilder("kill", "-" + signal, String.valueOf(pid)).start();
                    if (!signal.equals("TERM")) {
                        return;
                    }
                    Supplier<String> log = () -> KernelFiles.text(Path.of("/proc/self/fd/1"));
                    Await.until(Duration.ofMinutes(1), log, () -> log.get().contains("SIGTERM: stopping"));
                }
                sides.get(1 - turn % 2).send(message);
            }
        }
    }
}
