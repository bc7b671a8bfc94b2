package io.millrace.proxy.feature.gtm;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.gtm.answer.AddressHealth;
import io.millrace.gtm.model.AddressId;
import io.millrace.healthcheck.Health;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VoteCountTest {

    private static final AddressId ADDRESS = new AddressId("east", "192.0.2.1");

    @ParameterizedTest
    @CsvSource({
        "0, DOWN, UP UP, UP",
        "0, UP, DOWN DOWN, DOWN",
        "0, DOWN, UP, UP",
        "0, DOWN, DOWN UP UP, UP",
        "0, DOWN, UNKNOWN UNKNOWN, DOWN",
        "0, UNKNOWN, DOWN, DOWN",
        "0, UNKNOWN, UP, UP",
        "0, UNKNOWN, UNKNOWN, UNKNOWN",
        "0, UP, DOWN DEGRADED, DEGRADED",
        "50, UP, DOWN, DOWN",
        "1, UP, UP UP DOWN, DOWN",
        "100, DOWN, DOWN UP, UP",
        "100, DOWN, DOWN UNKNOWN, DOWN"
    })
    void anAddressIsDownWhenEnoughOfTheNodesWithAResultSaySo(int percent, Health own, String others, Health verdict) {
        Map<String, Ballot> ballots = new HashMap<>();
        for (String vote : others.split(" ", -1)) {
            ballots.put("n" + ballots.size(), Ballot.of(Map.of(ADDRESS, Health.valueOf(vote))));
        }

        VoteCount count = new VoteCount(new DownQuorum(percent), ballots);

        assertThat(count.verdict(ADDRESS, new AddressHealth(own, "")).health()).isEqualTo(verdict);
    }

    @ParameterizedTest
    @CsvSource({"UNKNOWN, UNKNOWN", "DOWN, UNKNOWN", "UP, UP", "DOWN UP, UNKNOWN", "DOWN DOWN, DOWN"})
    void aFirstResultIsAwaitedIfItCouldChangeTheVerdict(String others, Health verdict) {
        Map<String, Ballot> ballots = new HashMap<>();
        for (String vote : others.split(" ", -1)) {
            ballots.put("n" + ballots.size(), Ballot.of(Map.of(ADDRESS, Health.valueOf(vote))));
        }

        AddressHealth decided = new VoteCount(DownQuorum.MAJORITY, ballots).verdict(ADDRESS, AddressHealth.AWAITED);

        assertThat(decided.health()).isEqualTo(verdict);
        assertThat(decided.equals(AddressHealth.AWAITED)).isEqualTo(verdict == Health.UNKNOWN);
    }

    @Test
    void tenThousandVotesTakeTwoBitsEachAndSurviveTheWire() {
        Random random = new Random(24);
        Map<AddressId, Health> results = new HashMap<>();
        for (int i = 0; i < 10_000; i++) {
            results.put(
                    new AddressId("pool-" + i % 7, "address-" + i),
                    List.of(Health.values()).get(random.nextInt(4)));
        }
        Ballot sent = Ballot.of(results);

        Ballot received = Ballot.decode(ByteBuffer.wrap(sent.rollReport()), ByteBuffer.wrap(sent.votesReport()));

        assertThat(sent.votesReport()).hasSize(8 + 2_500);
        assertThat(results)
                .allSatisfy((id, health) ->
                        assertThat(received.vote(Ballot.hash(id))).isEqualTo(health));
        assertThat(received.vote(Ballot.hash(ADDRESS))).isEqualTo(Health.UNKNOWN);
    }

    @Test
    void votesDoNotCountAgainstAnotherRoll() {
        Ballot before = Ballot.of(Map.of(ADDRESS, Health.UP));
        Ballot after = Ballot.of(Map.of(new AddressId("west", "192.0.2.1"), Health.DOWN));

        assertThat(Ballot.decode(ByteBuffer.wrap(before.rollReport()), ByteBuffer.wrap(after.votesReport())))
                .isNull();
        assertThat(Ballot.decode(ByteBuffer.wrap(before.rollReport()), ByteBuffer.allocate(3)))
                .isNull();
    }
}
