package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.answer.AddressHealth;
import io.millrace.gtm.manager.VerdictRule;
import io.millrace.gtm.model.AddressId;
import io.millrace.healthcheck.Health;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Decides an address from this node's result and the ballots of the other nodes. Nodes without a result do not count. While
 * this node awaits its first result, the others decide only what its vote could not change.
 *
 * @param ballots by node name
 */
@NullMarked
record VoteCount(DownQuorum quorum, Map<String, Ballot> ballots) implements VerdictRule {

    @Override
    public AddressHealth verdict(AddressId address, AddressHealth local) {
        boolean awaitsOwnVote = local.equals(AddressHealth.AWAITED)
                && count(address, new AddressHealth(Health.UP, "")).health()
                        != count(address, new AddressHealth(Health.DOWN, "")).health();
        return awaitsOwnVote ? local : count(address, local);
    }

    private AddressHealth count(AddressId address, AddressHealth local) {
        long hash = Ballot.hash(address);
        List<Health> all = new ArrayList<>(ballots.size() + 1);
        all.add(local.health());
        ballots.values().forEach(ballot -> all.add(ballot.vote(hash)));
        int votes = all.size() - Collections.frequency(all, Health.UNKNOWN);
        int down = Collections.frequency(all, Health.DOWN);
        int failing = down + Collections.frequency(all, Health.DEGRADED);
        boolean known = local.health() != Health.UNKNOWN;
        if (votes == (known ? 1 : 0) || (known && failing == 0)) {
            return local;
        }
        int required = quorum.required(votes);
        Health verdict = down >= required ? Health.DOWN : failing >= required ? Health.DEGRADED : Health.UP;
        String count = failing + " of " + votes + " nodes see it " + (failing == down ? "down" : "down or degraded");
        return new AddressHealth(
                verdict, count + ", " + required + " needed; here: " + local.cause(), null, local.wrongIdentity());
    }
}
