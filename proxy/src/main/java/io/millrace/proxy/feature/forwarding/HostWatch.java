package io.millrace.proxy.feature.forwarding;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.control.report.ProblemReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Looks for {@link HostProblems} and port shortages on its own thread, and logs each when it begins. */
@NullMarked
final class HostWatch {
    private static final Logger LOG = LoggerFactory.getLogger(HostWatch.class);
    private static final long POLL_SECONDS = 3;

    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-forwarding-host");
    private final Netlink netlink = new Netlink();
    private final SourcePorts ports = new SourcePorts();
    private volatile List<ProblemReport> problems = List.of();

    HostWatch(Supplier<Collection<Forwarder.Wanted>> wanted) {
        var unused = thread.scheduleWithFixedDelay(() -> poll(wanted.get()), 0, POLL_SECONDS, TimeUnit.SECONDS);
    }

    List<ProblemReport> problems() {
        return problems;
    }

    private void poll(Collection<Forwarder.Wanted> wanted) {
        List<ProblemReport> next;
        try (netlink) {
            next = new ArrayList<>(HostProblems.find(
                    wanted.stream()
                            .collect(Collectors.toMap(
                                    Forwarder.Wanted::binding,
                                    each -> each.pool().endpoints().stream()
                                            .map(Endpoint::address)
                                            .toList())),
                    netlink));
            next.addAll(ports.shortages(
                    wanted.stream().map(each -> each.binding().service()).toList(), netlink, Forwarder.now()));
        } catch (IOException | RuntimeException e) {
            next = List.of(
                    HostProblems.problem("unchecked", ProblemReport.Severity.WARNING, "cannot check this host: " + e));
        }
        next.stream()
                .filter(problem -> problems.stream().noneMatch(old -> old.id().equals(problem.id())))
                .forEach(problem -> LOG.warn("{}", problem.text()));
        if (next.isEmpty() && !problems.isEmpty()) {
            LOG.info("forwarding: the host checks pass again");
        }
        problems = next;
    }

    void close() {
        OnDemandThread.finish(thread);
    }
}
