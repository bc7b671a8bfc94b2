package io.millrace.healthcheck.link;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.link.LinkChoice.Condition;
import io.netty.util.NetUtil;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The health of one link towards one zone. A reload keeps the object. */
@NullMarked
final class ZoneLink {

    private final HoldDown holdDown = new HoldDown();
    private MonitoredLink link;
    private int level;
    private List<LinkResults> results = List.of();

    /** The results that showed the link to be at fault; null while the endpoints' checks do not. */
    private @Nullable LinkResults evidence;

    private String cause = "";
    private boolean drilled;
    private boolean disagreed;

    ZoneLink(MonitoredLink link) {
        this.link = link;
    }

    void configure(MonitoredLink next, int nextLevel, List<LinkResults> ofEndpoints) {
        link = next;
        level = nextLevel;
        results = ofEndpoints;
    }

    SavedLinks.OfZone save(String pool, String zone) {
        return new SavedLinks.OfZone(
                link.name(),
                pool,
                zone,
                holdDown.state(),
                evidence != null,
                cause,
                holdDown.factor(),
                holdDown.recoveredNanos());
    }

    void restore(SavedLinks.OfZone saved) {
        holdDown.restore(saved);
        cause = saved.cause();
        evidence = saved.blamed() && !results.isEmpty() ? results.get(0) : null;
    }

    MonitoredLink link() {
        return link;
    }

    int level() {
        return level;
    }

    boolean degraded() {
        return link.quality().degraded();
    }

    List<LinkResults> results() {
        return results;
    }

    /* The link is down when one endpoint shows it to be at fault, and no endpoint passes over it. */
    void update(long nowNanos) {
        if (results.isEmpty() || results.stream().anyMatch(LinkResults::working)) {
            evidence = null;
        } else if (evidence == null
                && results.stream().allMatch(each -> each.health() == Health.DOWN || each.suspect())) {
            evidence = results.stream().filter(LinkResults::blamed).findFirst().orElse(null);
        }
        LinkResults own = link.own();
        if (own != null && link.down()) {
            describe(own, "");
        } else if (evidence != null) {
            describe(evidence, "; it passes over another link");
        }
        drilled = link.drilled(results);
        holdDown.update(link.down() || evidence != null, holdDownNanos(), nowNanos);
    }

    private void describe(LinkResults failed, String suffix) {
        if (failed.failing()) {
            cause = "check of "
                    + NetUtil.toAddressString(failed.check().target().address().getAddress()) + ": " + failed.last()
                    + suffix;
        }
    }

    /**
     * Whether the checks over this link have begun to disagree since the last call, as when one of them is the first to
     * notice a failure or a recovery. The others should then be probed early.
     */
    boolean takeDisagreement() {
        LinkResults own = link.own();
        boolean someWork = (own != null && own.working()) || results.stream().anyMatch(LinkResults::working);
        boolean someFail = link.down() || results.stream().anyMatch(LinkResults::blamed);
        boolean before = disagreed;
        disagreed = someWork && someFail;
        return disagreed && !before;
    }

    /** Whether it has failed and traffic has not yet returned. */
    boolean failed() {
        return holdDown.state() != LinkState.UP;
    }

    boolean drilled() {
        return drilled;
    }

    boolean usable() {
        return !failed() && !link.drained() && !drilled;
    }

    /** Whether it is usable, and some endpoint may be reached over it. */
    boolean carries() {
        return usable() && (results.isEmpty() || results.stream().anyMatch(each -> each.health() != Health.DOWN));
    }

    void endHoldDown() {
        holdDown.release();
    }

    long remainingHoldDownNanos(long nowNanos) {
        return holdDown.remainingNanos(holdDownNanos(), nowNanos);
    }

    private long holdDownNanos() {
        return link.plan().holdDown().toNanos();
    }

    LinkState state() {
        if (degraded() && !failed()) {
            return LinkState.DEGRADED;
        }
        LinkResults own = link.own();
        boolean answers = (own != null && own.alive()) || results.stream().anyMatch(LinkResults::answers);
        return failed() || answers ? holdDown.state() : LinkState.UNKNOWN;
    }

    String cause() {
        return switch (state()) {
            case UP -> "";
            case DEGRADED -> link.quality().cause();
            case DOWN, HOLD_DOWN -> cause;
            case UNKNOWN -> results.isEmpty() && link.own() == null ? "it has no check" : "no check is answered";
        };
    }

    /** The condition of this link for one endpoint, whose own results over it are {@code ofEndpoint}. */
    Condition condition(@Nullable LinkResults ofEndpoint) {
        boolean down = holdDown.state() == LinkState.DOWN
                || (ofEndpoint != null && ofEndpoint.blamed() && !ofEndpoint.passing());
        boolean unanswered = ofEndpoint != null
                && (ofEndpoint.silent() || (ofEndpoint.health() == Health.DOWN && !ofEndpoint.passing()));
        if (down) {
            return ofEndpoint != null && ofEndpoint.working() ? Condition.DOWN_BUT_ANSWERING : Condition.DOWN;
        }
        if (link.drained() || drilled) {
            return unanswered ? Condition.DRAINED_UNANSWERED : Condition.DRAINED;
        }
        if (unanswered) {
            return Condition.UNANSWERED;
        }
        if (failed() || (ofEndpoint != null && ofEndpoint.blamed())) {
            return Condition.HELD_DOWN;
        }
        if (degraded()) {
            return Condition.DEGRADED;
        }
        LinkResults own = link.own();
        boolean suspect = (ofEndpoint != null && ofEndpoint.suspect()) || (own != null && own.suspect());
        return suspect ? Condition.SUSPECT : Condition.WORKING;
    }
}
