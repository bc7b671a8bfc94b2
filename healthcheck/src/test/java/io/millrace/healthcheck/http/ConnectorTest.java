package io.millrace.healthcheck.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class ConnectorTest {
    private final Connector connector = new Connector();
    private final InetSocketAddress first = InetSocketAddress.createUnresolved("first", 1);
    private final InetSocketAddress second = InetSocketAddress.createUnresolved("second", 1);

    private InetSocketAddress winner(Connector.Opening opening) throws Exception {
        ServerConnection connection = connector.connect(List.of(first, second), opening, new CompletableFuture<>());
        connection.close();
        return connection.address;
    }

    @Test
    void anAddressThatFailedIsTriedLastButStillTried() throws Exception {
        for (InetSocketAddress working : List.of(second, first)) {
            assertThat(winner(each -> {
                        if (!each.address.equals(working)) {
                            throw new ConnectException();
                        }
                    }))
                    .isEqualTo(working);
            assertThat(connector.inOrder(List.of(first, second))).startsWith(working);
        }
    }

    @Test
    void aSlowAddressCanStillWin() throws Exception {
        CompletableFuture<Boolean> secondTried = new CompletableFuture<>();
        assertThat(winner(each -> {
                    if (each.address.equals(second)) {
                        secondTried.complete(true);
                        throw new ConnectException();
                    }
                    secondTried.join();
                }))
                .isEqualTo(first);
    }
}
