package io.millrace.proxy.traffic.http;

import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.outcome.OutcomeCounts;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.h2.ErrorCode;
import io.millrace.proxy.traffic.h2.Flood;
import io.millrace.proxy.traffic.policy.DeniedClients;
import io.millrace.proxy.traffic.wire.Refusal;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/** What happened on an http listener since it was first configured. Threading: any thread. */
public final class HttpCounters {

    /** The outcome of a request that an access list has refused. */
    public static final Cause ACCESS_DENIED = DeniedClients.FORBIDDEN.cause();

    private static final List<Cause> REFUSED = Arrays.stream(Refusal.values())
            .map(refusal -> new Cause(Outcome.REFUSED, refusal.name().toLowerCase(Locale.ROOT)))
            .toList();

    private final OutcomeCounts outcomes = new OutcomeCounts();
    private final OutcomeCounts bans = new OutcomeCounts();
    private final LongAdder exchanges = new LongAdder();
    private final LongAdder ended = new LongAdder();
    private final LongAdder pipelinePauses = new LongAdder();
    private final LongAdder discardOverflows = new LongAdder();
    private final LongAdder upgrades = new LongAdder();
    private final Map<Refusal, LongAdder> refusals = Tally.adders(Refusal.class);
    private final Map<Refusal, LongAdder> badAnswers = Tally.adders(Refusal.class);
    private final Map<Failure, LongAdder> failures = Tally.adders(Failure.class);
    private final LongAdder http2Connections = new LongAdder();
    private final LongAdder http2Malformed = new LongAdder();
    private final Map<ErrorCode, LongAdder> http2Broken = Tally.adders(ErrorCode.class);
    private final Map<Flood, LongAdder> floods = Tally.adders(Flood.class);
    private final Http3Counters http3 = new Http3Counters();

    /** The outcome of a request that is refused for its syntax or size. */
    public static Cause cause(Refusal refusal) {
        return REFUSED.get(refusal.ordinal());
    }

    public OutcomeCounts outcomes() {
        return outcomes;
    }

    /** Those of the outcomes that a {@code deny} entry for one client has caused. */
    public OutcomeCounts bans() {
        return bans;
    }

    public LongAdder exchanges() {
        return exchanges;
    }

    /** Exchanges that are over. */
    public LongAdder ended() {
        return ended;
    }

    /** Exchanges under way. */
    public long active() {
        return Math.max(0, exchanges.sum() - ended.sum());
    }

    /** Times a client was not read on because it had not taken the answers to its earlier requests. */
    public LongAdder pipelinePauses() {
        return pipelinePauses;
    }

    /** Uploads that got only 2 s after an early response, because their worker was discarding too many. */
    public LongAdder discardOverflows() {
        return discardOverflows;
    }

    /** Connections that became tunnels. */
    public LongAdder upgrades() {
        return upgrades;
    }

    /** Requests refused for their syntax or size, by reason. */
    public Map<Refusal, LongAdder> refusals() {
        return refusals;
    }

    /** Answers of backends that were not passed on for their syntax or size, by reason. */
    public Map<Refusal, LongAdder> badAnswers() {
        return badAnswers;
    }

    public Map<Failure, LongAdder> failures() {
        return failures;
    }

    /** Connections that spoke HTTP/2. */
    public LongAdder http2Connections() {
        return http2Connections;
    }

    /** Streams of HTTP/2 that were reset because the client broke a rule on them. */
    public LongAdder http2Malformed() {
        return http2Malformed;
    }

    /** HTTP/2 connections that were ended because the client broke a rule, by what it was told. */
    public Map<ErrorCode, LongAdder> http2Broken() {
        return http2Broken;
    }

    /** HTTP/2 connections that were ended because something came too often, by what it was. */
    public Map<Flood, LongAdder> floods() {
        return floods;
    }

    public Http3Counters http3() {
        return http3;
    }
}
