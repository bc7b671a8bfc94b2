package io.millrace.proxy.traffic.log;

import io.millrace.healthcheck.thread.ThreadScope;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.RateLimit;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.traffic.client.Client;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A debug line for each finished request or TCP connection. It has no URL, header or body, because those can hold secrets.
 *
 * <p>Limits: {@value #LINES_PER_SECOND} lines a second for successes and as many for failures, so that traffic cannot push warnings out of the
 * log's queue.
 */
@NullMarked
public final class TrafficDebug {
    private static final Logger LOG = LoggerFactory.getLogger(TrafficDebug.class);

    private static final int LINES_PER_SECOND = 100;
    private static final RateLimit SUCCESSES = new RateLimit();
    private static final RateLimit FAILURES = new RateLimit();

    private TrafficDebug() {}

    /** Callers check this first, so that they prepare no arguments at other levels. */
    public static boolean isEnabled() {
        return LOG.isDebugEnabled() && ThreadScope.current().logged();
    }

    /** Logs the end of a "request" or a "connection". */
    public static void ended(
            String kind,
            @Nullable Client client,
            @Nullable Pool pool,
            @Nullable Endpoint endpoint,
            Course course,
            @Nullable String failure) {
        if (!(failure == null ? SUCCESSES : FAILURES).tryTake(LINES_PER_SECOND, NanoClock.now())) {
            return;
        }
        LOG.debug(
                "{} client={} pool={} endpoint={}{} retries={} received={} sent={} time={}ms{}",
                kind,
                client == null ? "-" : client,
                pool == null ? "-" : pool.name(),
                endpoint == null ? "-" : endpoint.identity().hostAndPort(),
                course.status() > 0 ? " status=" + course.status() : "",
                course.retries(),
                course.bytesIn(),
                course.bytesOut(),
                TimeUnit.NANOSECONDS.toMillis(course.totalNanos()),
                failure == null ? "" : " failure=" + failure);
    }
}
