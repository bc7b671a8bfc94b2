package io.millrace.proxy.feature.kubernetes.status;

import io.millrace.healthcheck.ListDiff;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectStore;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.GatewayService;
import io.millrace.proxy.feature.kubernetes.model.HostRecord;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import io.millrace.proxy.feature.kubernetes.model.ServicePlan;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Seeds;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reports on the objects of the active translation while this node holds the Lease. Threading: any thread. */
@NullMarked
public final class StatusWriter implements AutoCloseable {

    /** Collects the events of one change, and bounds the number of passes over all objects. */
    private static final long DELAY_MILLIS = 100;

    /** After this time a pass gives way to a newer translation. */
    private static final long PASS_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ScheduledExecutorService leaseThread = OnDemandThread.named("millrace-kubernetes-lease");
    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-kubernetes-status");
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final Lease lease;
    private final ObjectReports reports;
    private final HostRecordWriter hostWriter;
    private final ServiceWriter services;
    private final ObjectStore.Cursor changes;

    // Owned by the status thread.
    private final Map<ObjectKey, Contribution> byObject = new HashMap<>();
    private final Set<ObjectKey> due = new LinkedHashSet<>();
    private List<Contribution> known = List.of();

    private volatile List<Contribution> wanted = List.of();
    private volatile @Nullable String problem;
    private volatile HostRecord hosts = HostRecord.UNCHANGED;
    private volatile @Nullable String hostProblem;

    /** @param eligible whether this node's view is current, so that it may hold the Lease */
    public StatusWriter(
            ApiCalls api,
            ObjectStore store,
            KubernetesConfig settings,
            String node,
            BooleanSupplier eligible,
            Consumer<Map<GatewayService.Owner, String>> onServiceRefusals) {
        this.lease = new Lease(
                api,
                settings.namespace(),
                "millrace-" + settings.className(),
                node + "_" + Long.toHexString(Seeds.next()),
                NanoClock::now);
        this.hostWriter = new HostRecordWriter(api, store, HostRecord.key(settings));
        this.services = new ServiceWriter(api, store, settings.className(), lease::isHeld, onServiceRefusals);
        this.changes = store.newCursor();
        this.reports = new ObjectReports(api, store);
        var unused = leaseThread.scheduleWithFixedDelay(
                () -> elect(eligible.getAsBoolean()), 0, Lease.RENEW_SECONDS, TimeUnit.SECONDS);
    }

    private void elect(boolean eligible) {
        boolean held = lease.isHeld();
        if (eligible) {
            lease.renew();
        } else {
            lease.release();
        }
        // At the pace of the renewals, because each write stores the whole record again.
        hostProblem = lease.isHeld() ? hostWriter.write(hosts) : null;
        thread.execute(() -> services.write(NanoClock.now()));
        if (!held || problem != null) {
            wake();
        }
    }

    public void report(List<Contribution> contributions, HostRecord record, @Nullable ServicePlan plan) {
        services.setPlan(plan);
        hosts = record;
        wanted = contributions;
        wake();
    }

    /** Compares the objects again, because one of them may have another status now. */
    public void wake() {
        if (lease.isHeld() && scheduled.compareAndSet(false, true)) {
            var unused = thread.schedule(this::write, DELAY_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void write() {
        scheduled.set(false);
        services.write(NanoClock.now());
        long beganNanos = NanoClock.now();
        String refusal = null;
        try {
            for (Contribution each : findDue()) {
                long nowNanos = NanoClock.now();
                if (!lease.isHeld() || (scheduled.get() && nowNanos - beganNanos > PASS_NANOS)) {
                    return;
                }
                String own = reports.write(each, nowNanos);
                refusal = refusal == null ? own : refusal;
                // Refused writes and Events are repeated from time to time.
                if (own == null && each.warnings().isEmpty()) {
                    due.remove(each.object().key());
                }
            }
            problem = refusal;
        } catch (IOException | RuntimeException e) {
            problem = "cannot write status: " + e.getMessage();
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    /** The reports that have changed, or whose objects have, and those left from earlier passes. */
    private List<Contribution> findDue() {
        List<Contribution> before = known;
        known = wanted;
        ListDiff diff = ListDiff.byIdentity(before, known);
        diff.removed(before).forEach(each -> byObject.remove(each.object().key()));
        for (Contribution each : diff.added(known)) {
            byObject.put(each.object().key(), each);
            due.add(each.object().key());
        }
        List<ObjectStore.Change> changed = changes.poll();
        if (changed == null) {
            due.addAll(byObject.keySet());
        } else {
            changed.forEach(each -> due.add(each.key()));
        }
        due.retainAll(byObject.keySet());
        return due.stream().map(byObject::get).toList();
    }

    public boolean isLeader() {
        return lease.isHeld();
    }

    /** Why status or Events are not written; null if nothing is wrong. */
    public @Nullable String problem() {
        if (lease.problem() != null || !lease.isHeld()) {
            return lease.problem();
        }
        return Stream.of(hostProblem, problem, services.problem())
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    /** Waits a few seconds at most for the release of the Lease. */
    @Override
    public void close() {
        thread.shutdownNow();
        if (lease.isHeld()) {
            leaseThread.execute(lease::release);
            OnDemandThread.finish(leaseThread);
        }
        leaseThread.shutdownNow();
    }
}
