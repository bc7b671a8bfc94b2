package io.millrace.healthcheck.probe;

import io.millrace.healthcheck.command.CommandRunner;
import io.millrace.healthcheck.probe.Probe.TlsTrust;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;

/**
 * The probes of this package, over a {@link Wire}.
 *
 * <p>Threading: the event loop of its wire; {@link #stop} on any thread.
 * <br>Ownership: of a few threads for TLS, pings and commands, until {@link #stop}.
 * <br>Limits: it bounds each attempt in memory, not the number of attempts, nor their time: that is the scheduler's.
 */
public final class NetworkProber implements Prober {

    /** A full handshake takes a millisecond of a core; probing leaves the rest of the cores to traffic. */
    private static final int TLS_THREADS = Math.max(1, Runtime.getRuntime().availableProcessors() / 4);

    /** Seconds of work: what waits behind more than this comes too late for any sensible timeout. */
    private static final int MAX_WAITING_FOR_TLS = 4096;

    private final Wire wire;
    private final ProbeSockets plainSockets;
    private final CommandRunner commands = CommandAttempt.newRunner();
    private final Pings pings = new Pings();
    private final ExecutorService tlsThreads =
            OnDemandThread.pool("millrace-probe-tls", TLS_THREADS, MAX_WAITING_FOR_TLS);
    private final TlsContexts tlsContexts;

    public NetworkProber(Wire wire) {
        this(wire, null);
    }

    /** @param plainSockets for plain TCP and HTTP/1.1 checks, on the loop of {@code wire}; null to use channels for those too */
    public NetworkProber(Wire wire, ProbeSockets plainSockets) {
        this.plainSockets = plainSockets;
        this.wire = wire;
        tlsContexts = new TlsContexts(wire.loop(), tlsThreads);
    }

    @Override
    public Attempt start(Probe probe, Target target, Attempt.Listener listener) {
        if (target.fallback() != null && !(probe instanceof Probe.Command)) {
            return new FallbackAttempt(wire.loop(), this, probe, target, target.fallback(), listener).start();
        }
        if (plainSockets != null && PlainAttempt.supports(probe, target)) {
            return new PlainAttempt(probe, target, listener).start(plainSockets, wire.loop());
        }
        if (probe instanceof Probe.Tcp) {
            return stream(target, StreamAttempt::pass, listener);
        }
        if (probe instanceof Probe.Reach) {
            return stream(
                    target,
                    StreamAttempt::pass,
                    result -> listener.onResult(
                            result.reason() == Reason.REFUSED ? ProbeResult.passed(result.layer()) : result));
        }
        if (probe instanceof Probe.Tls tls) {
            Question question = tls.trust().material() == null ? StreamAttempt::pass : new TlsAcceptance(wire.loop());
            return stream(target, tls.trust(), false, question, listener);
        }
        if (probe instanceof Probe.Steps steps) {
            Question question = attempt -> new StepDialogue(steps.steps(), attempt).start();
            return stream(target, steps.trust(), false, question, listener);
        }
        if (probe instanceof Probe.Http http) {
            Question question =
                    http.fastCgi() ? attempt -> new FastCgiQuestion(http, attempt).send() : new HttpQuestion(http);
            return stream(target, http.trust(), http.http2(), question, listener);
        }
        if (probe instanceof Probe.Udp udp) {
            return new UdpAttempt(wire.loop(), udp, target, listener).start(wire);
        }
        if (probe instanceof Probe.Agent agent) {
            return stream(target, attempt -> AgentDialogue.start(agent, attempt), listener);
        }
        if (probe instanceof Probe.Icmp) {
            return new IcmpAttempt(wire.loop(), target, listener).start(pings);
        }
        if (probe instanceof Probe.Command command) {
            return new CommandAttempt(wire.loop(), listener).start(commands, command, target);
        }
        Probe.Grpc grpc = (Probe.Grpc) probe;
        Question question = new GrpcQuestion(grpc);
        return stream(target, grpc.trust(), true, question, listener);
    }

    /** Files of trusted certificates are read anew by the attempts that follow, as after a reload of the configuration. */
    public void forgetTrust() {
        assert wire.loop().inEventLoop();
        tlsContexts.forget();
    }

    /** The same for one file, as when it has changed. */
    public void forgetTrust(Path caFile) {
        assert wire.loop().inEventLoop();
        tlsContexts.forget(caFile);
    }

    /** Kills the commands under way and lets its threads go; probes of these kinds are refused from here on. Threading: any thread. */
    public void stop() {
        commands.stop();
        pings.stop();
        tlsThreads.shutdownNow();
    }

    private Attempt stream(Target target, Question question, Attempt.Listener listener) {
        return new StreamAttempt(wire.loop(), target, question, listener).start(wire);
    }

    /** In clear text if {@code trust} is null. */
    private Attempt stream(Target target, TlsTrust trust, boolean http2, Question within, Attempt.Listener listener) {
        if (trust == null) {
            return stream(target, within, listener);
        }
        if (trust.material() == null) {
            return stream(target, new TlsQuestion(trust, tlsContexts.of(trust, http2), tlsThreads, within), listener);
        }
        TlsMaterial pool = trust.material().get();
        TlsAttempt.Connector connector = (jdk, observer, next) -> stream(
                target,
                new TlsQuestion(trust, tlsContexts.of(trust, http2, pool, jdk), tlsThreads, within, observer),
                next);
        return new TlsAttempt(pool.fallback(), target.address(), connector, listener).start();
    }
}
