package io.millrace.proxy.feature.forwarding;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.Pace;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * A backend at 10.9.0.21:7000 and its clients, each on a {@link Machine}, for nodes that run in the test's {@link OwnNetwork}.
 * The nodes may bind any address of 10.8.0.0/24.
 */
public final class ForwardedClients implements Closeable {
    private final Machine clients;
    private final EchoBackend backend;

    public ForwardedClients() throws Exception {
        Shell.HOST.run("""
        ip link add lan group 9 address 02:00:00:00:00:01 up type bridge
        ip address add 10.9.0.1/24 dev lan; ip address add 10.8.0.1/24 dev lo
        sysctl -qw net.ipv4.ip_forward=1
        """);
        clients = new Machine(31);
        backend = new EchoBackend(new Machine(21), 'a');
        List.of(clients, backend.machine).forEach(each -> each.run("ip route add 10.8.0.0/24 via 10.9.0.1"));
    }

    /** Keeps a busy and an idle connection open, and makes short ones. None may fail. */
    public Void use(String address, BooleanSupplier running) {
        try (Socket busy = connect(address);
                Socket idle = connect(address)) {
            while (running.getAsBoolean()) {
                ask(busy);
                connect(address).close();
                Pace.pause(Duration.ofMillis(250));
            }
            ask(idle);
            return null;
        } catch (IOException e) {
            throw new AssertionError(
                    "a forwarded connection to " + address + " failed at " + Instant.now() + ": " + e, e);
        }
    }

    public Socket connect(String address) throws IOException {
        Socket socket = clients.call(() -> {
            Socket created = new Socket();
            // This creates the file descriptor, which fixes the namespace.
            created.setSoTimeout(10_000);
            return created;
        });
        socket.connect(new InetSocketAddress(address, ForwardingLab.PORT), 10_000);
        ask(socket);
        return socket;
    }

    public void ask(Socket socket) throws IOException {
        socket.getOutputStream().write('x');
        if (socket.getInputStream().read() != backend.name) {
            throw new IOException("no response from the backend");
        }
    }

    @Override
    public void close() throws IOException {
        assertThatCode(() -> Shell.HOST.run(
                        "nft flush ruleset; ip link delete group 9; ip address delete 10.8.0.1/24 dev lo"))
                .doesNotThrowAnyException();
        backend.close();
        backend.machine.close();
        clients.close();
    }
}
