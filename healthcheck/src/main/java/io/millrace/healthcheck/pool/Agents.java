package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.pool.Watch.Ref;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.schedule.Checker;
import io.millrace.healthcheck.schedule.VerdictChange;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.netty.channel.EventLoop;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Polls the agents of all members. It has a checker of its own, so that silent agents delay no health check.
 *
 * <p>Threading: the health loop. Limits: one entry for each agent that a member uses.
 */
@NullMarked
final class Agents implements Checker.Listener {

    /** The longest wait of a new member for its agent. Clients may be waiting for that member. */
    private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private record Entry(Agent agent, Set<Ref> users, Set<Check> polls) {}

    private final EventLoop loop;
    private final Checker checker;
    private final Consumer<List<Ref>> onReports;
    private final Map<String, Entry> byId = new HashMap<>();
    private final Set<String> replanned = new LinkedHashSet<>();
    private final Set<String> reported = new LinkedHashSet<>();
    private final Map<String, AgentReport> inherited = new HashMap<>();

    /** {@code onReports} gets the members whose agents have news. */
    Agents(EventLoop loop, Function<Checker.Listener, Checker> newChecker, Consumer<List<Ref>> onReports) {
        this.loop = loop;
        this.onReports = onReports;
        this.checker = newChecker.apply(this);
    }

    /** Agents that are added from now on start with the reports in these memories. */
    void inherit(Collection<PoolMemory> memories) {
        inherited.clear();
        memories.forEach(memory -> memory.agents()
                .forEach((id, reply) -> inherited.compute(id, (_, _) -> AgentReport.INITIAL.after(reply))));
    }

    AgentReport report(AgentPlan plan) {
        Entry entry = byId.get(plan.id());
        return entry != null ? entry.agent().report() : inherited.getOrDefault(plan.id(), AgentReport.INITIAL);
    }

    /** Returns the member's agent, or null if it has none. Follow it with {@link #commit}. */
    @Nullable
    Agent add(Ref ref) {
        AgentPlan plan = ref.member().plan().agent();
        if (plan == null) {
            return null;
        }
        String id = plan.id();
        Entry entry = byId.get(id);
        if (entry == null) {
            Agent agent = new Agent(report(plan));
            entry = new Entry(agent, new LinkedHashSet<>(), new HashSet<>());
            byId.put(id, entry);
            Check check = ref.member().plan().check();
            // Clients wait for one timeout of the health check.
            long patienceNanos = check == null ? 0 : check.timing().timeout().toNanos() / 2;
            later(Math.min(PATIENCE_NANOS, patienceNanos), () -> {
                if (agent.stopAwaiting()) {
                    announce(id);
                }
            });
        }
        entry.users().add(ref);
        replanned.add(id);
        return entry.agent();
    }

    /** Call it before the member gets another plan, and follow it with {@link #commit}. */
    void remove(Ref ref) {
        AgentPlan plan = ref.member().plan().agent();
        if (plan != null) {
            Objects.requireNonNull(byId.get(plan.id())).users().remove(ref);
            replanned.add(plan.id());
        }
    }

    /** Starts and stops polls, and forgets the agents that have no member left. */
    void commit() {
        for (String id : replanned) {
            Entry entry = Objects.requireNonNull(byId.get(id));
            Map<Check, Health> wanted = new HashMap<>();
            entry.users().stream()
                    .flatMap(ref -> ref.member().plan().agent().polls().stream())
                    .forEach(poll -> wanted.put(poll, Health.UNKNOWN));
            entry.polls().removeAll(wanted.keySet());
            checker.update(wanted, entry.polls());
            entry.polls().clear();
            entry.polls().addAll(wanted.keySet());
            wanted.keySet().forEach(poll -> checker.startAtOnce(poll, 0));
            if (wanted.isEmpty()) {
                byId.remove(id);
            }
        }
        replanned.clear();
    }

    @Override
    public void onResult(Check check, ProbeResult result, long startedNanos) {
        String id = new AgentPlan(check, false).id();
        Entry entry = byId.get(id);
        if (entry != null && entry.agent().onResult(result, check.timing().interval(), startedNanos)) {
            announce(id);
        }
    }

    /** Whether an agent replies says nothing about the health of its members. */
    @Override
    public void onChange(VerdictChange change) {}

    /** Collects news for a moment, because a new state costs a new plan of the whole pool. */
    private void announce(String id) {
        if (reported.isEmpty()) {
            later(PoolHealth.GAP_NANOS, () -> {
                List<Ref> users = reported.stream()
                        .map(byId::get)
                        .filter(Objects::nonNull)
                        .flatMap(entry -> entry.users().stream())
                        .toList();
                reported.clear();
                onReports.accept(users);
            });
        }
        reported.add(id);
    }

    private void later(long delayNanos, Runnable task) {
        var unused = loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }
}
