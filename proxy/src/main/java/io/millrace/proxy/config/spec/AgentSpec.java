package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.healthcheck.verdict.CheckTiming;
import io.millrace.proxy.config.AgentConfig;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.ProbeTypes;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The key {@code agent} of a health check, and of an endpoint that differs from its pool. */
@NullMarked
public final class AgentSpec {

    private static final Key<Integer> PORT = Key.required("port", Scalars.whole(1, 65_535), "TCP port of the agent");
    private static final Key<InetAddress> ADDRESS =
            Key.optional("address", ProbeTypes.address(), "that of the health check", "Address of the agent");
    private static final Key<Duration> INTERVAL = Key.optional(
            "interval", Scalars.duration("50ms", "1h"), "that of the health check", "Time between two polls");
    private static final OffOr TYPE = new OffOr(new Section(List.of(PORT, ADDRESS, INTERVAL, CheckStepSpec.SEND)));

    public static final Key<Values> AGENT = Key.optional(
            "agent", TYPE, "none", "Agent check: a program on the backend reports the endpoint's weight and state");
    static final Key<Values> OF_ENDPOINT =
            Key.optional(AGENT.name(), TYPE, "health-check.agent", "Agent check that replaces the pool's, or off");

    private AgentSpec() {}

    /** A health check with the agent of this endpoint. */
    static Values applyTo(Values check, Values endpoint) {
        if (endpoint.isOff(OF_ENDPOINT)) {
            return check.without(AGENT);
        }
        return endpoint.says(OF_ENDPOINT) ? check.with(AGENT, endpoint.located(OF_ENDPOINT)) : check;
    }

    static @Nullable AgentConfig build(Values check, CheckTiming ofCheck) {
        Values agent = check.of(AGENT);
        if (agent == null) {
            return null;
        }
        Duration interval = Objects.requireNonNullElse(agent.of(INTERVAL), ofCheck.interval());
        Duration timeout = interval.compareTo(ofCheck.timeout()) > 0 ? interval : ofCheck.timeout();
        return new AgentConfig(
                new Probe.Agent(Objects.requireNonNullElse(agent.of(CheckStepSpec.SEND), "")),
                agent.of(ADDRESS),
                agent.of(PORT),
                new CheckTiming(interval, timeout, 1, 1, ofCheck.jitterPercent(), interval, interval));
    }

    /** Refuses an agent that could not be polled. */
    static void check(Values pool, List<Located<Values>> endpoints, Reading reading) {
        Values check = pool.of(PoolSpec.HEALTH_CHECK);
        for (Located<Values> endpoint : endpoints) {
            Values values = endpoint.value();
            if (values.of(OF_ENDPOINT) != null && !pool.says(PoolSpec.HEALTH_CHECK)) {
                reading.refuse(
                        values.located(OF_ENDPOINT).spot(),
                        "agent without health-check (expected: a health-check in this pool, or the key left out)");
            }
            Values agent = check == null ? null : applyTo(check, values).of(AGENT);
            InetSocketAddress own = values.of(PoolSpec.ADDRESS);
            boolean ownAddress =
                    check != null && agent != null && !agent.says(ADDRESS) && !check.says(HealthCheckSpec.ADDRESS);
            if (ownAddress && own != null && UnixAddress.isUnix(own)) {
                reading.refuse(
                        endpoint.spot(),
                        "a Unix socket has no address for its agent (expected: agent.address, such as 127.0.0.1)");
            }
        }
    }
}
