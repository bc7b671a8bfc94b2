package io.millrace.proxy.backend.health;

import io.millrace.healthcheck.Instants;
import io.millrace.healthcheck.probe.Attempt;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Prober;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Outcome;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.millrace.proxy.backend.health.Silence.Stage;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes a failure of endpoints from a loss of this node's own network. All probes pass through it. When one goes
 * unanswered and no other has been answered meanwhile, it probes other endpoints in rounds until one answers.
 *
 * <p>Threading: the health loop, except for the public methods.
 * <br>Time: it counts rounds, not time, so a pause of this process is no silence.
 * <br>Limits: {@value #PER_ROUND} probes in a round, but {@value #WIDE_ROUND} in the second; each for {@value #LASTING_ROUND} rounds.
 */
@NullMarked
public final class Reachability implements Prober {

    private static final long ROUND_MILLIS = 200;
    private static final int PER_ROUND = 8;

    /** A large site can lose most of its machines and still serve. */
    private static final int WIDE_ROUND = 128;

    /** A search begins after this time without an answer, even if the checks wait longer. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** One lost packet is no silence. This round begins before default checks can mark an endpoint DOWN. */
    private static final int SILENT_ROUND = 3;

    /** An answer this late is no longer slow: it may be to a SYN that was lost, which is sent again after a second. */
    private static final int LOSS_ROUND = 5;

    private static final int LASTING_ROUND = 6;

    private final HealthNetwork network;
    private final EventLoop loop;
    private final LongSupplier nanoClock;
    private final Deque<List<Attempt>> attempts = new ArrayDeque<>();
    private volatile @Nullable Supplier<List<Check>> witnesses;
    private volatile Runnable listener = () -> {};
    private volatile Silence silence = Silence.NEVER;
    private @Nullable Future<?> rounds;
    private int round;
    private int nextWitness;

    /** When the latest probe started that was answered. */
    private long answeredNanos;

    private @Nullable InetAddress answeredBy;

    /** Runs from the first probe after the last answer. */
    private @Nullable Future<?> patience;

    Reachability(HealthNetwork network, LongSupplier nanoClock) {
        this.network = network;
        this.loop = network.wire().loop();
        this.nanoClock = nanoClock;
        this.answeredNanos = nanoClock.getAsLong();
    }

    /**
     * Sets the probes that test the network.
     *
     * @param probes best first, called on the health loop; null to turn the test off
     * @param onChange is called on the health loop when {@link #silence} has changed, and must not block
     */
    public void watch(@Nullable Supplier<List<Check>> probes, Runnable onChange) {
        listener = onChange;
        witnesses = probes;
    }

    public Silence silence() {
        return silence;
    }

    /** Whether an address belongs to this machine. */
    public boolean isLocal(InetAddress address) {
        return network.isLocal(address);
    }

    /** Tests the network now, unless a test is under way. */
    public void test() {
        loop.execute(this::search);
    }

    @Override
    public Attempt start(Probe probe, Target target, Attempt.Listener next) {
        if (witnesses == null) {
            return network.start(probe, target, next);
        }
        long startedNanos = nanoClock.getAsLong();
        if (patience == null && !(probe instanceof Probe.Command) && isRemote(target)) {
            patience = loop.schedule(this::search, PATIENCE_NANOS, TimeUnit.NANOSECONDS);
        }
        return network.start(probe, target, result -> {
            onResult(probe, target, result, startedNanos);
            next.onResult(result);
        });
    }

    private boolean isRemote(Target target) {
        return !target.address().isUnresolved() && !isLocal(target.address().getAddress());
    }

    private void onResult(Probe probe, Target target, ProbeResult result, long startedNanos) {
        if (result.outcome() == Outcome.INCONCLUSIVE || !isRemote(target)) {
            return;
        }
        // The result of a program does not show whether it used the network.
        boolean program = probe instanceof Probe.Command;
        boolean unanswered = program
                ? result.outcome() == Outcome.FAIL
                : result.unanswered() && result.reason() != Reason.REFUSED && !connected(result.layer(), probe);
        if (unanswered && startedNanos - answeredNanos > 0) {
            search();
        } else if (!unanswered && !program) {
            answeredNanos = Instants.later(answeredNanos, startedNanos);
            answeredBy = target.address().getAddress();
            endSearch(startedNanos);
        }
    }

    private static boolean connected(Layer reached, Probe probe) {
        return (reached == Layer.L6 || reached == Layer.L7) && !(probe instanceof Probe.Udp);
    }

    private void search() {
        if (rounds == null) {
            round = 0;
            nextWitness = 0;
            rounds = loop.scheduleWithFixedDelay(this::probeRound, 0, ROUND_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void probeRound() {
        Supplier<List<Check>> source = witnesses;
        List<Check> all = source == null ? List.of() : source.get();
        if (all.isEmpty()) {
            endSearch(nanoClock.getAsLong());
            return;
        }
        if (attempts.size() == LASTING_ROUND) {
            attempts.remove().forEach(Attempt::cancel);
        }
        round = Math.min(round + 1, LASTING_ROUND + 1);
        if (round == SILENT_ROUND) {
            publish(new Silence(Stage.BEGUN, nanoClock.getAsLong(), silence.endedNanos(), silence.ends()));
        } else if (round == LASTING_ROUND) {
            publish(new Silence(Stage.LASTING, silence.sinceNanos(), silence.endedNanos(), silence.ends()));
        }
        Set<Check> chosen = new LinkedHashSet<>();
        if (round == 1) {
            all.stream()
                    .filter(witness -> witness.target().address().getAddress().equals(answeredBy))
                    .findFirst()
                    .ifPresent(chosen::add);
        }
        for (int i = 0; i < Math.min(round == 2 ? WIDE_ROUND : PER_ROUND, all.size()); i++) {
            chosen.add(all.get(nextWitness % all.size()));
            nextWitness = (nextWitness + 1) % all.size();
        }
        attempts.add(chosen.stream()
                .map(witness -> start(witness.probe(), witness.target(), this::onWitness))
                .toList());
    }

    /* A node without file descriptors has learned nothing about its network. */
    private void onWitness(ProbeResult result) {
        if (result.outcome() == Outcome.INCONCLUSIVE && !silence.silent()) {
            round = 0;
        }
    }

    private void endSearch(long startedNanos) {
        if (patience != null) {
            patience.cancel(false);
            patience = null;
        }
        if (rounds == null) {
            return;
        }
        rounds.cancel(false);
        rounds = null;
        attempts.forEach(each -> each.forEach(Attempt::cancel));
        attempts.clear();
        if (silence.silent()) {
            // An answer to a probe from before the silence was only slow.
            boolean wasSilent = round >= LOSS_ROUND || startedNanos - silence.sinceNanos() >= 0;
            publish(new Silence(
                    Stage.NONE, silence.sinceNanos(), nanoClock.getAsLong(), silence.ends() + (wasSilent ? 1 : 0)));
        }
    }

    private void publish(Silence next) {
        silence = next;
        listener.run();
    }
}
