package io.millrace.healthcheck.alarm;

import io.millrace.healthcheck.command.CommandRunner;
import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.healthcheck.thread.Backoff;
import io.millrace.healthcheck.thread.OnDemandThread;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The alarms of a process: each transition goes to those that asked for its kind.
 *
 * <p>Threading: any thread; {@link #onTransition} takes a moment and waits for nobody.
 * <br>Ownership: of its threads, the calls under way and the programs that run, until {@link #stop}.
 * <br>Limits: one call at a time for each alarm, {@link #PROGRAMS} programs at a time for all of them.
 */
public final class Alarms implements Journal.Listener {

    /** 8 programs at once; each alarm runs one at most, so only many slow alarms share places. */
    private static final int PROGRAMS = 8;

    /** Alarms whose program waits for a place: 64, more than anybody configures; beyond it a call counts as failed and is tried again. */
    private static final int PROGRAMS_WAITING = 64;

    /** Shorter than the minute for which clients of the admin API wait. */
    private static final Duration LONGEST_TEST = Duration.ofSeconds(50);

    private final LongSupplier nanoClock;
    private final InstantSource wallClock;

    /** Null without a source of pool status. */
    private final OpenProblems problems;

    private final Random chance;
    private final Backoff backoff;
    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-alarms");
    private final CommandRunner programs = new CommandRunner("millrace-alarm-program", PROGRAMS, PROGRAMS_WAITING);
    private volatile List<Notifier> hooks = List.of();
    private final OutgoingHttp http = new OutgoingHttp();

    /** A thread for each call under way, so that a slow receiver delays no other alarm. */
    private final ExecutorService webhookThreads =
            Executors.newCachedThreadPool(OnDemandThread.daemons("millrace-alarm-webhook"));

    private boolean stopped;

    /**
     * Alarms of every format.
     *
     * @param wallClock for the timestamps in alerts and signatures
     * @param status of all pools, to find out which problems still last; called on the alarm thread, and may block
     */
    public Alarms(LongSupplier nanoClock, long seed, InstantSource wallClock, Supplier<List<PoolStatus>> status) {
        this(nanoClock, seed, Backoff.USUAL, wallClock, new OpenProblems(status));
    }

    Alarms(LongSupplier nanoClock, long seed, Backoff backoff, InstantSource wallClock, OpenProblems problems) {
        this.wallClock = wallClock;
        this.problems = problems;
        this.nanoClock = nanoClock;
        this.chance = new Random(seed);
        this.backoff = backoff;
    }

    /** Puts these alarms in the place of the present ones. An equal one goes on with its queue and counters; what has gone is stopped. */
    public synchronized void apply(List<Alarm> alarms) {
        if (stopped) {
            throw new IllegalStateException("alarms are stopped");
        }
        List<Notifier> before = new ArrayList<>(hooks);
        List<Notifier> after = new ArrayList<>();
        for (Alarm alarm : alarms) {
            Notifier same = before.stream()
                    .filter(hook -> hook.alarm().equals(alarm))
                    .findFirst()
                    .orElse(null);
            before.remove(same);
            after.add(same == null ? newHook(alarm) : same);
        }
        hooks = List.copyOf(after);
        before.forEach(Notifier::stop);
        refreshProblems();
    }

    /** Resolves the alerts of problems that ended without an event, for example because a reload removed their subject. */
    public void refreshProblems() {
        if (problems != null && !problems.isEmpty()) {
            later(problems::refresh, 0);
        }
        for (Notifier hook : hooks) {
            if (hook instanceof AlertmanagerNotifier notifier) {
                notifier.wake();
            }
        }
    }

    /**
     * Sets the test for problems that the status of the pools does not show. Their alerts fire while {@code isOpen} accepts
     * the event that reported them. It is called on the alarm thread.
     */
    public void trackProblems(Predicate<Transition> isOpen) {
        if (problems != null) {
            problems.track(isOpen);
        }
    }

    /** Ends the problems of host names that are no longer used. {@code used} takes a pool and a host name. */
    public void retainHostNames(BiPredicate<String, String> used) {
        if (problems != null) {
            problems.retainHostNames(used);
        }
    }

    private Notifier newHook(Alarm alarm) {
        if (alarm.call() instanceof Alarm.Call.Webhook webhook
                && protocol(webhook) instanceof AlertmanagerProtocol protocol) {
            return new AlertmanagerNotifier(
                    alarm,
                    protocol,
                    new WebhookCalling(http, webhookThreads, webhook, protocol, alarm.timeout(), wallClock)::post,
                    Objects.requireNonNull(problems, "the Alertmanager format needs the status of the pools"),
                    this::later,
                    nanoClock,
                    failures -> backoff.nanos(failures, chance));
        }
        return new Hook(alarm, calling(alarm), this::later, nanoClock, backoff, chance);
    }

    private Runnable later(Runnable task, long nanos) {
        ScheduledFuture<?> due = thread.schedule(task, nanos, TimeUnit.NANOSECONDS);
        return () -> due.cancel(false);
    }

    private Calling calling(Alarm alarm) {
        if (alarm.call() instanceof Alarm.Call.Command command) {
            return new CommandCalling(programs, command.words());
        }
        Alarm.Call.Webhook webhook = (Alarm.Call.Webhook) alarm.call();
        return new WebhookCalling(http, webhookThreads, webhook, protocol(webhook), alarm.timeout(), wallClock);
    }

    private WebhookProtocol protocol(Alarm.Call.Webhook webhook) {
        return switch (webhook.format()) {
            case JSON -> EventJson::of;
            case ALERTMANAGER -> new AlertmanagerProtocol(webhook.node(), wallClock);
            case SLACK -> new SlackProtocol(webhook.node());
            case DINGTALK -> new DingTalkProtocol(webhook.node(), webhook.signingSecret(), wallClock);
        };
    }

    /** Sends one test event at once, outside the alarm's queue, rate limit and counters, and without retries. */
    public CompletableFuture<TestOutcome> test(Alarm alarm) {
        Message message = Message.test(alarm.name(), wallClock.instant());
        Duration timeout = alarm.timeout().compareTo(LONGEST_TEST) < 0 ? alarm.timeout() : LONGEST_TEST;
        return TimedCall.start(alarm, answer -> calling(alarm).call(message, answer), timeout, this::later)
                .thenApply(answer -> new TestOutcome(alarm.name(), answer.taken(), answer.why()));
    }

    @Override
    public void onTransition(Transition transition) {
        if (problems != null) {
            problems.record(transition);
        }
        hooks.forEach(hook -> hook.onTransition(transition));
    }

    /** By the alarm's name, in the order of the configuration. */
    public Map<String, AlarmCounts> counts() {
        Map<String, AlarmCounts> counts = new LinkedHashMap<>();
        hooks.forEach(hook -> counts.put(hook.alarm().name(), hook.counts()));
        return counts;
    }

    /** Ends all calls, kills all programs and takes no more transitions. Returns at once; a second call does nothing. */
    public synchronized void stop() {
        stopped = true;
        hooks.forEach(Notifier::stop);
        thread.shutdown();
        programs.stop();
        webhookThreads.shutdownNow();
        http.stopLingering();
    }
}
