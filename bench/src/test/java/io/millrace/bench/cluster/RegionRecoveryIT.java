package io.millrace.bench.cluster;

import static org.assertj.core.api.Assumptions.assumeThat;

import io.millrace.bench.cluster.DnsClients.Answer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Two regions, each one host with a name server and the region's address. The east is cut off and returns.
 *
 * <p>Clients on a third host query through a real Unbound. It avoids a name server that was silent, so they also query
 * both name servers directly, as other resolvers would.
 */
@Tag("recovery")
@Timeout(600)
final class RegionRecoveryIT {
    private static final int EAST = 1;
    private static final int WEST = 2;
    private static final int RESOLVER = 3;
    private static final List<Integer> REGIONS = List.of(EAST, WEST);
    private static final List<Integer> SERVERS = List.of(EAST, WEST, RESOLVER);

    private static final String EAST_MANUAL = "east-manual.gtm.example";
    private static final String EAST_AUTO = "east-auto.gtm.example";
    private static final String WEST_MANUAL = "west-manual.gtm.example";
    private static final String WEST_AUTO = "west-auto.gtm.example";
    private static final Duration HOLD_DOWN = Duration.ofSeconds(20);

    private static final String GTM = """
            x-check: &check { health-check: { type: tcp, port: %4$d, interval: 1s } }
            gtm:
              bind: "%1$s:53"
              ttl: 1s
              hold-down: %5$ds
              domains:
                - name: gtm.example
                  name-servers:
                    - { name: ns1.gtm.example, addresses: [ %2$s ] }
                    - { name: ns2.gtm.example, addresses: [ %3$s ] }
              address-pools:
                - { name: east, addresses: [ %2$s ], <<: *check }
                - { name: west, addresses: [ %3$s ], <<: *check }
              services:
                - { name: east-manual.gtm.example, failback: manual, policies: [ { default: [ east ], backup: [ west ] } ] }
                - { name: west-manual.gtm.example, failback: manual, policies: [ { default: [ west ], backup: [ east ] } ] }
                - { name: east-auto.gtm.example, policies: [ { default: [ east ], backup: [ west ] } ] }
                - { name: west-auto.gtm.example, policies: [ { default: [ west ], backup: [ east ] } ] }
            """;

    private static final String UNBOUND = """
            server:
                interface: %1$s
                access-control: %1$s/32 allow
                do-ip6: no
                chroot: ""
                username: ""
                pidfile: ""
                use-syslog: no
                module-config: "iterator"
            stub-zone:
                name: "gtm.example"
                stub-addr: %2$s
                stub-addr: %3$s
            """;

    @AutoClose
    private LabSite site;

    /** Until then the returning name server may give its cut-off answers to direct queries, as PARTITIONS.md states. */
    private long agreedNanos;

    /** With {@code wide}, the short cut ends after the votes have expired but before the peer has left. */
    @ParameterizedTest(name = "detection {0}, cut of {1} s")
    @CsvSource({"lan, 20", "wide, 20", "wide, 8"})
    void theHealthyRegionKeepsItsClientsAndTheReturningOneWaits(String detection, int seconds) throws IOException {
        assumeThat(Lan.obstacleOrNull()).as("why there are no namespaces").isNull();
        start(detection);

        long healedNanos = site.detachFor(EAST, Duration.ofSeconds(seconds), () -> {
            awaitAnswers(EAST_MANUAL, WEST, List.of(WEST, RESOLVER));
            awaitAnswers(EAST_AUTO, WEST, List.of(WEST, RESOLVER));
        });
        awaitAnswers(WEST_MANUAL, WEST, List.of(EAST));
        awaitAnswers(WEST_AUTO, WEST, List.of(EAST));
        awaitAnswers(EAST_MANUAL, WEST, List.of(EAST));
        // This comes last, because it cannot happen once a hold-down has ended.
        awaitAnswers(EAST_AUTO, WEST, List.of(EAST));
        agreedNanos = System.nanoTime();
        LabSite.printTime("from the heal until both name servers are seen to agree", healedNanos);
        REGIONS.forEach(site::awaitReady);
        awaitAnswers(EAST_AUTO, EAST, SERVERS);

        SoftAssertions softly = new SoftAssertions();
        softly.assertThat(answersWith(WEST_MANUAL, EAST, healedNanos))
                .as("answers that send the west's clients away, with manual failback")
                .isEmpty();
        softly.assertThat(answersWith(WEST_AUTO, EAST, healedNanos))
                .as("answers that send the west's clients away, with automatic failback")
                .isEmpty();
        softly.assertThat(answersWith(EAST_MANUAL, EAST, healedNanos))
                .as("answers with the east during its hold")
                .isEmpty();
        softly.assertThat(answersWith(EAST_AUTO, EAST, healedNanos, HOLD_DOWN))
                .as("answers with the east during its hold-down")
                .isEmpty();
        softly.assertAll();

        site.output(EAST, LabSite.millrace("ctl", "gtm", "failback", EAST_MANUAL));
        awaitAllAtHome();
    }

    private void start(String detection) throws IOException {
        site = new LabSite(RESOLVER, REGIONS);
        String east = site.address(EAST);
        String west = site.address(WEST);
        int port = NamedBackends.ports().get(0);
        REGIONS.forEach(site::startBackends);
        for (int host : REGIONS) {
            site.configure(host, detection, GTM.formatted(site.address(host), east, west, port, HOLD_DOWN.toSeconds()));
        }
        REGIONS.forEach(site::startNode);
        REGIONS.forEach(site::awaitReady);

        Path file = Files.writeString(site.file("unbound.conf"), UNBOUND.formatted(site.address(RESOLVER), east, west));
        site.start(RESOLVER, "unbound", List.of("unbound", "-d", "-c", file.toString()));
        site.awaitLog(RESOLVER, "unbound", "start of service");
        site.startJava(
                RESOLVER,
                "clients",
                DnsClients.class,
                SERVERS.stream().map(site::address).collect(Collectors.joining(",")),
                String.join(",", EAST_MANUAL, EAST_AUTO, WEST_MANUAL, WEST_AUTO));
        awaitAllAtHome();
    }

    private void awaitAllAtHome() {
        awaitAnswers(EAST_MANUAL, EAST, SERVERS);
        awaitAnswers(EAST_AUTO, EAST, SERVERS);
        awaitAnswers(WEST_MANUAL, WEST, SERVERS);
        awaitAnswers(WEST_AUTO, WEST, SERVERS);
    }

    /** Waits until each of the servers gives a new answer with the region's address. */
    private void awaitAnswers(String name, int region, List<Integer> servers) {
        long sinceNanos = System.nanoTime();
        site.await(
                "hosts " + servers + " answer " + name + " with host " + region,
                () -> answers(name, region, sinceNanos)
                        .map(Answer::server)
                        .toList()
                        .containsAll(servers.stream().map(site::address).toList()));
    }

    private List<String> answersWith(String name, int region, long healedNanos) {
        return answersWith(name, region, healedNanos, Duration.ofDays(1));
    }

    /** Describes, for each server, its answers with the region's address in a period that begins with the heal. */
    private List<String> answersWith(String name, int region, long healedNanos, Duration period) {
        return answers(name, region, healedNanos)
                .filter(answer -> answer.nanos() - healedNanos < period.toNanos())
                .filter(answer -> !answer.server().equals(site.address(EAST)) || answer.nanos() - agreedNanos > 0)
                .collect(Collectors.groupingBy(
                        Answer::server,
                        Collectors.summarizingLong(
                                answer -> TimeUnit.NANOSECONDS.toMillis(answer.nanos() - healedNanos))))
                .entrySet()
                .stream()
                .map(each -> "%d from %s, %d to %d ms after the heal"
                        .formatted(
                                each.getValue().getCount(),
                                each.getKey(),
                                each.getValue().getMin(),
                                each.getValue().getMax()))
                .toList();
    }

    private Stream<Answer> answers(String name, int region, long sinceNanos) {
        return Answer.parse(site.log(RESOLVER, "clients")).stream()
                .filter(answer -> answer.nanos() - sinceNanos >= 0)
                .filter(answer -> answer.name().equals(name) && answer.address().equals(site.address(region)));
    }
}
