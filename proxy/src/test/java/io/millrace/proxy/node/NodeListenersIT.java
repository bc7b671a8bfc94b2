package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.ConnectionOwner;
import io.millrace.proxy.net.loop.ConnectionStatus;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The order of the steps of a reload that gives an address to another listener. */
@Timeout(60)
@ExtendWith(CleanState.class)
class NodeListenersIT {
    private static final String FILE = """
            listeners:
              - { name: %s, bind: "127.0.0.1:%d", protocol: https, http3: on, respond: { status: 200 },
                  tls: { certificates: { certificate: "%s", key: "%s" } } }
            """;

    /** Otherwise a client that connects between the two steps joins the old listener and is never drained. */
    @Test
    void allSocketsOfAnAddressChangeHandsBeforeItsConnectionsDrain(@TempDir Path directory) throws Exception {
        Certificates.PemFiles pem = Certificates.write(directory, "a", Certificates.ecdsa("a.test"));
        int port = ReservedPort.next();
        try (TestNode node = TestNode.start(1, FILE.formatted("web", port, pem.chain(), pem.key()))) {
            NodeListeners listeners = node.node().listeners();
            ConnectionOwner address = listeners.streamSockets().get(0).address();
            List<String> ownersAtTheDrain = new CopyOnWriteArrayList<>();
            Runnable recordOwners = () -> listeners
                    .activeSockets()
                    .forEach(socket -> ownersAtTheDrain.add(
                            (socket.quic() ? "quic " : "tcp ") + socket.owner().name()));
            node.node()
                    .context()
                    .workers()
                    .onEach(worker -> worker.connections().add(new DrainProbe(address, worker, recordOwners)));

            node.reload(FILE.formatted("api", port, pem.chain(), pem.key()));

            assertThat(ownersAtTheDrain).containsExactlyInAnyOrder("tcp api", "quic api");
        }
    }

    /** A connection without a socket or a slot. The reload waits while {@code onDrain} runs. */
    private static final class DrainProbe extends DownstreamConnection {
        private final Runnable onDrain;

        DrainProbe(ConnectionOwner owner, Worker worker, Runnable onDrain) {
            super(owner, worker);
            this.onDrain = onDrain;
        }

        @Override
        public boolean begin() {
            return true;
        }

        @Override
        public void drain() {
            onDrain.run();
            abort();
        }

        @Override
        public void abort() {
            worker.connections().remove(this);
        }

        @Override
        public ConnectionStatus status() {
            return new ConnectionStatus(owner().name(), "probe", null, 0, 0, -1);
        }
    }
}
