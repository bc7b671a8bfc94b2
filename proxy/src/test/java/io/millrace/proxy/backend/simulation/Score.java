package io.millrace.proxy.backend.simulation;

import io.millrace.proxy.backend.simulation.Clients.Result;

/** What the clients of a {@link World} got. */
final class Score {
    private final Timeline time;
    private final double faultAt;
    private final double returnAt;
    private final double settling;
    private long all;
    private long served;
    private long settled;
    private long settledServed;
    private long failures;
    private double logLatencies;

    Score(Timeline time, double faultAt, double returnAt, double settling) {
        this.time = time;
        this.faultAt = faultAt;
        this.returnAt = returnAt;
        this.settling = settling;
    }

    void add(Call call, Result result) {
        int success = result == Result.SERVED ? 1 : 0;
        all++;
        served += success;
        logLatencies += success == 0 ? 0 : Math.log(time.now() - call.sentAt);
        failures += call.retries + (result == Result.UNSENT ? 0 : 1 - success);
        if (call.arrivedAt - (call.arrivedAt < returnAt ? faultAt : returnAt) >= settling) {
            settled++;
            settledServed += success;
        }
    }

    /** The served share of the whole run. */
    double share() {
        return (double) served / all;
    }

    /** The same, from the settling time after each change. */
    double settledShare() {
        return (double) settledServed / settled;
    }

    /** The geometric mean of the seconds that served requests took, which streams and long polls do not dominate. */
    double latency() {
        return Math.exp(logLatencies / served);
    }

    /** The requests that were sent and not served, even if a retry was. */
    long failures() {
        return failures;
    }
}
