package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Who may be a member, over real sockets. */
@Tag("lab")
class ReplicationTlsIT {

    private static final Authority OURS = new Authority("ours");

    private final List<LiveNode> nodes = new ArrayList<>();
    private final List<Socket> strangers = new ArrayList<>();

    @AfterEach
    void leave() throws IOException {
        for (Socket stranger : strangers) {
            stranger.close();
        }
        nodes.forEach(LiveNode::close);
    }

    private LiveNode start(String name, InetSocketAddress peer, SSLContext tls) throws EngineException {
        LiveNode node = new LiveNode(name, LiveNode.free(), peer == null ? List.of() : List.of(peer), tls);
        nodes.add(node);
        return node;
    }

    private void await(BooleanSupplier condition) {
        Await.until(condition, () -> nodes.stream().map(LiveNode::seen).toList());
    }

    @Test
    void membersWithCertificatesOfOneAuthorityShareSessionsWhileStrangersStandAtTheDoor() throws Exception {
        LiveNode one = start("one", null, OURS.member("one"));
        await(() -> one.sees(1));
        for (int i = 0; i < GuardedServerSocket.HANDSHAKES - 4; i++) {
            Socket silent = new Socket();
            strangers.add(silent);
            silent.connect(one.address);
        }

        LiveNode other = start("other", one.address, OURS.member("other"));
        await(() -> one.sees(2) && other.sees(2));
        one.assign(1, 100, 7);
        await(() -> other.endpoint(100) == 7);
        assertThat(other.tuned)
                .as("both ends of a connection got their options")
                .anyMatch(end -> one.tuned.stream().anyMatch(peer -> peer.getPort() == end.getLocalPort()));
    }

    /* A byte every 50 ms of a greeting that says it is 16,384 bytes long: it would take a quarter of an hour. */
    @Test
    @Tag("cluster")
    void aStrangerWhoSaysOneByteAfterTheOtherHoldsHisPlaceForNoLongerThanOneWhoIsSilent() throws Exception {
        LiveNode one = start("one", null, OURS.member("one"));
        await(() -> one.sees(1));
        Socket dripping = new Socket();
        strangers.add(dripping);
        dripping.connect(one.address);
        dripping.setSoTimeout(50);
        dripping.getOutputStream().write(new byte[] {22, 3, 1, 64, 0, 1, 0, 63, (byte) 252});

        await(() -> isClosedAfterOneByteMore(dripping));

        await(() -> one.replication.engine().strangersRefused() == 1);
    }

    private static boolean isClosedAfterOneByteMore(Socket socket) {
        try {
            socket.getOutputStream().write(3);
            return socket.getInputStream().read() < 0;
        } catch (SocketTimeoutException open) {
            return false;
        } catch (IOException closed) {
            return true;
        }
    }

    @Test
    void whoeverHasNoCertificateOfTheAuthorityLearnsNothingAndIsCounted() throws Exception {
        LiveNode one = start("one", null, OURS.member("one"));
        await(() -> one.sees(1) && one.ready());
        one.assign(1, 100, 7);

        LiveNode foreign = start("foreign", one.address, new Authority("theirs").member("foreign"));
        LiveNode guest = start("guest", one.address, OURS.guest());
        LiveNode plain = start("plain", one.address, null);

        await(() -> foreign.sees(1) && guest.sees(1) && plain.sees(1));
        await(() -> one.replication.engine().strangersRefused() >= 3);
        assertThat(one.sees(1)).isTrue();
        assertThat(List.of(foreign, guest, plain))
                .allSatisfy(stranger -> assertThat(stranger.table().size()).isZero());
        assertThat(one.replication.engine().failures()).isZero();
    }

    @Test
    void newCertificatesAreShownAndBelievedByConnectionsToCome() throws Exception {
        Authority next = new Authority("next");
        LiveNode one = start("one", null, OURS.member("one"));
        await(() -> one.sees(1));

        one.replication.renew(next.member("one"));

        LiveNode other = start("other", one.address, next.member("other"));
        await(() -> one.sees(2) && other.sees(2));
    }

    @Test
    void withoutTlsANodeBindsToLoopbackOnly() {
        InetSocketAddress outside = new InetSocketAddress("192.0.2.1", 7946);
        assertThatThrownBy(() -> new LiveNode("one", outside, List.of(), null))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("without TLS");
    }
}
