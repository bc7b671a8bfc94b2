package io.millrace.bench.cluster;

import static io.millrace.bench.cluster.ForwardingSite.CLIENTS;
import static io.millrace.bench.cluster.ForwardingSite.NEW;
import static io.millrace.bench.cluster.ForwardingSite.NODES;
import static io.millrace.bench.cluster.ForwardingSite.OLD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.millrace.bench.cluster.ForwardingSite.Front;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Loses and returns the node that carries open transactions and downloads. Subclasses move the virtual addresses. The
 * system property {@code millrace.test.losses} sets the number of rounds.
 */
@Tag("forwarding")
@Timeout(1200)
abstract class ForwardingLosses {
    private enum Loss {
        /** Lasts until the node has marked its backends DOWN. */
        CABLE,
        KILL,
        POWER,
        RESTART,
        /** Ends as soon as the traffic has moved, so the node may not have noticed it. */
        BRIEF_CABLE
    }

    @AutoClose
    ForwardingSite site;

    private final List<Download> downloads = new ArrayList<>();
    private List<PsqlTransaction> busy;

    /** Used once after each step. */
    private List<PsqlTransaction> idle;

    /** Replaced while a node is away. */
    private List<PsqlTransaction> recent;

    abstract List<Front> fronts();

    abstract String ha(int host);

    /** Starts what runs beside Millrace on a node's host. */
    abstract void boot(int host) throws IOException;

    /** Whether the clients' packets go to this node. */
    abstract boolean carries(int host);

    /** Waits until both nodes can take the traffic, and one has it. */
    abstract void awaitSettled();

    @BeforeEach
    void createSite() {
        assumeThat(Lan.obstacleOrNull()).as("why there are no namespaces").isNull();
        site = new ForwardingSite();
    }

    @Test
    void transactionsAndDownloadsSurviveTheLossesOfTheirNode() throws IOException {
        start();
        List<PsqlTransaction> silent = begin("silent");
        idle = begin("idle");
        recent = begin("recent");
        busy = begin("busy");
        busy.forEach(PsqlTransaction::keepBusy);
        fronts().forEach(front -> downloads.add(new Download(site, front.address())));
        changePools(NODES, NEW);
        KernelFlows.awaitCopies(site, CLIENTS, NODES);

        int rounds = Integer.getInteger("millrace.test.losses", 10);
        for (int round = 0; round < rounds; round++) {
            if (round == rounds / 2) {
                site.upgrade(carrier());
                assertAllAlive();
            }
            loseAndReturn(carrier(), Loss.values()[round % Loss.values().length]);
        }

        awaitInStatus(5 * fronts().size());
        busy.forEach(each -> System.out.println(
                "longest pause of a busy psql: " + each.commit().toMillis() + " ms"));
        Stream.of(silent, idle, recent).flatMap(List::stream).forEach(PsqlTransaction::commit);
        for (Download download : downloads) {
            download.finish();
        }
        awaitEmptyTables();
        site.assertNoErrorsLogged();
    }

    private void start() throws IOException {
        site.startServers(fronts());
        for (int host : NODES) {
            site.configure(host, fronts(), OLD, ha(host));
            boot(host);
            site.startNode(host);
        }
        NODES.forEach(site::awaitReady);
        awaitSettled();
        site.awaitNewConnectionsAt(OLD, fronts());
    }

    private void loseAndReturn(int host, Loss loss) throws IOException {
        int survivor = NODES.get(1 - NODES.indexOf(host));
        String step = loss + " of node " + host;
        System.out.println(Instant.now() + " " + step);
        long lostNanos = System.nanoTime();
        switch (loss) {
            case CABLE, BRIEF_CABLE -> site.lan().detach(host);
            case KILL -> site.stop(host, "KILL");
            case POWER -> site.lan().powerCycle(host);
            case RESTART -> {
                site.stop(host, "TERM");
                assertThat(carries(host))
                        .as("a stopped node has traffic, whose flows nobody copies")
                        .isFalse();
            }
        }
        site.await("the traffic moves after " + step, () -> carries(survivor));
        LabSite.printTime(step + ", until the traffic has moved", lostNanos);
        if (loss == Loss.BRIEF_CABLE) {
            site.lan().attach(host);
        } else {
            assertAllAlive();
            recent.forEach(PsqlTransaction::commit);
            changePools(List.of(survivor), OLD);
            recent = begin("recent");
            changePools(List.of(survivor), NEW);
            bringBack(host, loss);
        }
        assertAllAlive();
        NODES.forEach(site::awaitReady);
        awaitSettled();
        assertAllAlive();
        KernelFlows.awaitCopies(site, CLIENTS, NODES);
    }

    private void bringBack(int host, Loss loss) throws IOException {
        if (loss == Loss.CABLE) {
            site.await(
                    "node " + host + " has lost its databases",
                    () -> !site.isReady(host)
                            && site.get(host, "/pools/db").findValuesAsString("health").stream()
                                            .filter("down"::equalsIgnoreCase)
                                            .count()
                                    == 2);
        } else if (loss == Loss.POWER) {
            assertThat(KernelFlows.all(site, host)).isEmpty();
            boot(host);
        }
        long returnedNanos = System.nanoTime();
        site.lan().attach(host);
        if (loss != Loss.CABLE) {
            site.startNode(host);
        }
        assertThat(KernelFlows.openOnceReady(site, host))
                .as("the flows of node %d when it is ready after %s", host, loss)
                .hasSameElementsAs(KernelFlows.ofClients(site, CLIENTS));
        LabSite.printTime(loss + " of node " + host + ", from its return until it is ready", returnedNanos);
    }

    private int carrier() {
        return NODES.stream().filter(this::carries).findFirst().orElseThrow();
    }

    private List<PsqlTransaction> begin(String name) {
        return fronts().stream()
                .map(front -> new PsqlTransaction(site, name, front.address()))
                .toList();
    }

    private void changePools(List<Integer> hosts, int backend) throws IOException {
        for (int host : hosts) {
            site.configure(host, fronts(), backend, ha(host));
            site.post(host, "/reload", "{}");
        }
        site.awaitNewConnectionsAt(backend, fronts());
    }

    private void assertAllAlive() {
        Stream.of(busy, idle, recent).flatMap(List::stream).forEach(PsqlTransaction::assertAlive);
        downloads.forEach(Download::assertAlive);
    }

    private void awaitInStatus(int flows) {
        for (int host : NODES) {
            ProgramLab.await(
                    () -> site.count(host, "connections") + site.count(host, "copies") == flows,
                    () -> flows + " flows in " + site.get(host, "/status").path("forwarding"));
        }
    }

    private void awaitEmptyTables() {
        long closedNanos = System.nanoTime();
        assertThat(KernelFlows.ofClients(site, CLIENTS)).isEmpty();
        KernelFlows.awaitCopies(site, CLIENTS, NODES);
        LabSite.printTime("until no kernel has an open flow", closedNanos);
        awaitInStatus(0);
        NODES.forEach(host -> site.await(
                "the tables of node " + host + " are empty",
                () -> KernelFlows.all(site, host).isEmpty()));
        LabSite.printTime("until all flow tables are empty", closedNanos);
    }
}
