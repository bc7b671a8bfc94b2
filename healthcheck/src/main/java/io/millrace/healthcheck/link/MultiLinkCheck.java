package io.millrace.healthcheck.link;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.schedule.VerdictChange;
import io.millrace.healthcheck.verdict.ProbeResult;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One check that runs over several links, and the verdict on its target: alive if it passes over any of them. */
@NullMarked
final class MultiLinkCheck {

    private final Check check;
    private final List<LinkResults> results;
    private Health health;

    /** The last change to DOWN over any link. */
    private @Nullable VerdictChange lastLoss;

    MultiLinkCheck(Check check, Health inherited) {
        this.check = check;
        this.health = inherited;
        this.results = check.links().stream()
                .map(link -> new LinkResults(check.over(link)))
                .toList();
    }

    Check check() {
        return check;
    }

    List<LinkResults> results() {
        return results;
    }

    @Nullable
    LinkResults over(String link) {
        for (LinkResults each : results) {
            if (each.link().equals(link)) {
                return each;
            }
        }
        return null;
    }

    Health health() {
        return health;
    }

    void restart() {
        health = Health.UNKNOWN;
        lastLoss = null;
        results.forEach(each -> each.health(Health.UNKNOWN));
    }

    void compareLinks() {
        for (LinkResults one : results) {
            for (LinkResults other : results) {
                if (!one.equals(other)) {
                    one.compareWith(other);
                }
            }
        }
    }

    /**
     * Whether the last result over one link stands for the target: a pass over the first link that passes, or anything
     * else once no link passes.
     */
    boolean represents(LinkResults ended) {
        for (LinkResults each : results) {
            if (each.passing()) {
                return each.equals(ended);
            }
        }
        return results.stream().allMatch(LinkResults::attempted);
    }

    /**
     * Decides again. Returns the change of the verdict, or null.
     *
     * @param trigger the change over one link that has just happened, if any
     */
    @Nullable
    VerdictChange decide(@Nullable VerdictChange trigger, long nowNanos) {
        if (trigger != null && trigger.after() == Health.DOWN) {
            lastLoss = trigger;
        }
        Health before = health;
        health = combine();
        if (health == before) {
            return null;
        }
        VerdictChange cause = health == Health.DOWN ? lastLoss : trigger;
        if (cause != null && cause.after() == health) {
            return new VerdictChange(
                    check, before, health, cause.cause(), cause.firstSignNanos(), nowNanos, cause.probes());
        }
        ProbeResult last = results.stream()
                .filter(each -> each.health() == health)
                .map(LinkResults::last)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(ProbeResult.passed(ProbeResult.Layer.L4));
        return new VerdictChange(check, before, health, last, nowNanos, nowNanos, 1);
    }

    /*
     * A link that has long been DOWN is probed rarely and may have recovered unnoticed. So the target is DOWN only
     * when each link has failed again since the last one began to fail.
     */
    private Health combine() {
        if (results.stream().anyMatch(LinkResults::alive)) {
            boolean degraded = results.stream().anyMatch(each -> each.health() == Health.DEGRADED);
            return degraded ? Health.DEGRADED : Health.UP;
        }
        VerdictChange loss = lastLoss;
        boolean allFail = results.stream()
                .allMatch(each ->
                        each.health() == Health.DOWN && (loss == null || each.failedSince(loss.firstSignNanos())));
        return allFail ? Health.DOWN : health;
    }
}
