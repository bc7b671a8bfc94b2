package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.control.SampleKinds;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Nodes over real sockets on loopback. */
class ReplicationIT {

    private final List<LiveNode> nodes = new ArrayList<>();

    @AfterEach
    void leave() {
        nodes.forEach(LiveNode::close);
    }

    private LiveNode start(String name, InetSocketAddress address, List<InetSocketAddress> peers, SSLContext tls)
            throws EngineException {
        LiveNode node = new LiveNode(name, address, peers, tls);
        nodes.add(node);
        return node;
    }

    private List<LiveNode> startThree() throws EngineException {
        List<InetSocketAddress> addresses = List.of(LiveNode.free(), LiveNode.free(), LiveNode.free());
        start("a", addresses.get(0), addresses, null);
        awaitMembers(1);
        start("b", addresses.get(1), addresses, null);
        start("c", addresses.get(2), addresses, null);
        awaitMembers(3);
        return nodes;
    }

    private void awaitMembers(int count) {
        await(() -> nodes.stream().allMatch(node -> node.sees(count) && node.ready()));
    }

    private void await(BooleanSupplier condition) {
        Await.until(condition, () -> nodes.stream().map(LiveNode::seen).toList());
    }

    private static boolean knowsAll(LiveNode node, long from, int count, long endpoint) {
        return LongStream.range(from, from + count).allMatch(key -> node.endpoint(key) == endpoint);
    }

    @Test
    void sessionsOfOneNodeAreOnAllOthersAndStayWhenItIsGone() throws EngineException {
        startThree();
        nodes.get(0).assign(1, 500, 7);
        await(() -> nodes.stream().allMatch(node -> knowsAll(node, 1, 500, 7)));

        nodes.remove(0).close();

        awaitMembers(2);
        assertThat(nodes)
                .allSatisfy(node -> assertThat(knowsAll(node, 1, 500, 7)).isTrue());
    }

    @Test
    void aNodeThatComesLaterOrAgainHasWhatWasThereWhenItIsReady() throws EngineException {
        startThree();
        nodes.get(1).assign(1, 20_000, 7);
        LiveNode left = nodes.remove(2);
        left.close();
        awaitMembers(2);
        nodes.get(1).assign(20_001, 1, 8);

        LiveNode again = start("c", left.address, List.of(nodes.get(0).address, nodes.get(1).address), null);
        await(again::ready);

        assertThat(again.endpoint(20_001)).isEqualTo(8);
        assertThat(knowsAll(again, 1, 20_000, 7)).isTrue();
        assertThat(again.replication.thread().state().reason()).startsWith("has what ");
    }

    @Test
    void whatIsSaidOnceReachesAllNodes() throws EngineException {
        startThree();
        nodes.get(0).assign(1, 10, 7);
        await(() -> nodes.stream().allMatch(node -> knowsAll(node, 1, 10, 7)));

        assertThat(nodes.get(1).replication.thread().say(ControlRecord.VOID, 0, 7, 0))
                .isTrue();
        assertThat(nodes.get(2).replication.thread().say(SampleKinds.DRAIN, 0, 9, 2))
                .isTrue();

        await(() -> nodes.stream().allMatch(node -> node.controls.size() == 2 && knowsAll(node, 1, 10, 0)));
    }

    @Test
    @Tag("lab")
    void partsThatBeganApartMeetAndAgree() throws EngineException {
        LiveNode one = start("one", LiveNode.free(), List.of(), null);
        LiveNode other = start("other", LiveNode.free(), List.of(), null);
        await(() -> one.sees(1) && other.sees(1) && one.ready() && other.ready());
        one.assign(1, 100, 7);
        other.assign(51, 100, 8);

        one.replication.seek(List.of(other.address));

        awaitMembers(2);
        await(() -> one.table().root() == other.table().root() && one.table().size() == 150);
        assertThat(one.endpoint(150)).isEqualTo(8);
        assertThat(other.endpoint(1)).isEqualTo(7);
    }

    @Test
    @Tag("lab")
    void aNodeWhoseClockIsWrongIsAMemberAsAnyOther() throws EngineException {
        List<InetSocketAddress> addresses = List.of(LiveNode.free(), LiveNode.free());
        nodes.add(new LiveNode("early", addresses.get(0), addresses, null, -600_000));
        awaitMembers(1);
        nodes.add(new LiveNode("late", addresses.get(1), addresses, null, 600_000));
        awaitMembers(2);
        nodes.get(1).assign(1, 10, 7);
        await(() -> knowsAll(nodes.get(0), 1, 10, 7));

        nodes.get(0).assign(1, 10, 8);

        await(() -> nodes.stream().allMatch(node -> knowsAll(node, 1, 10, 8)));
    }

    @Test
    @Tag("lab")
    void aClusterOverAddressesOfVersion6() throws Exception {
        InetAddress six = InetAddress.getByName("::1");
        List<InetSocketAddress> addresses = List.of(LiveNode.free(six), LiveNode.free(six));
        start("a", addresses.get(0), addresses, null);
        awaitMembers(1);
        start("b", addresses.get(1), addresses, null);
        awaitMembers(2);
        nodes.get(0).assign(1, 10, 7);
        await(() -> knowsAll(nodes.get(1), 1, 10, 7));
    }

    @Test
    void anAddressInUseIsToldAtTheStart() throws EngineException {
        LiveNode node = start("a", LiveNode.free(), List.of(), null);
        await(() -> node.sees(1));

        assertThatThrownBy(() -> start("b", node.address, List.of(), null))
                .isInstanceOf(EngineException.class)
                .hasMessageContaining("cannot bind");
    }
}
