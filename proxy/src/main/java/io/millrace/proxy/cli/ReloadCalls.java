package io.millrace.proxy.cli;

import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.AdminClient.Answer;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.DeliveryLines;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.Harmless;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.Screen;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.GuardReport;
import io.millrace.proxy.control.report.GuardReport.GuardState;
import io.millrace.proxy.control.report.PreviewReport;
import io.millrace.proxy.control.report.ReloadReport;
import io.millrace.proxy.control.report.ReloadResult;
import io.millrace.proxy.control.report.ReloadStatus;
import io.millrace.proxy.control.report.RolloutReport;
import io.millrace.proxy.control.report.RolloutReport.RolloutNode;
import io.millrace.proxy.control.report.RolloutReport.RolloutState;
import io.millrace.proxy.control.report.RolloutReport.RolloutStep;
import io.millrace.proxy.control.report.Words;
import java.io.PrintWriter;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The calls of {@code ctl reload} and {@code ctl rollback}. They follow a guard or a reload of the cluster to its end,
 * which the nodes reach without them too. With {@code --json} the last response is printed.
 */
@NullMarked
final class ReloadCalls {
    private static final long POLL_MILLIS = 250;
    /** Polls in a row that may fail, as while a reload changes the admin listener's certificate. */
    private static final int MAX_MISSED = 12;

    private final AdminClient client;
    private final boolean json;
    private final PrintWriter out;
    private Answer last = new Answer(200, "{}");

    ReloadCalls(AdminClient client, boolean json, PrintWriter out) {
        this.client = client;
        this.json = json;
        this.out = out;
    }

    int preview() throws CommandFailure {
        last = client.post("/reload/preview", Map.of());
        PreviewReport preview = last.as(PreviewReport.class);
        print(PreviewLines.of(preview));
        return end(preview.problems().isEmpty());
    }

    int reload(Map<String, Object> body, @Nullable String guard) throws CommandFailure {
        String query = guard == null ? "" : "?guard=" + URLEncoder.encode(guard, StandardCharsets.UTF_8);
        ReloadReport report = post("/reload" + query, body);
        if (report.cluster() != null) {
            return end(follow(report.cluster(), RolloutState.KEPT));
        }
        if (report.guard() != null) {
            return end(follow(report.guard()));
        }
        boolean unwatched = guard != null && !guard.equals("off");
        return end(report, "the configuration is active" + (unwatched ? "; the file has not changed" : ""));
    }

    int rollBack(Map<String, Object> body) throws CommandFailure {
        ReloadReport report = post("/rollback", body);
        return report.cluster() != null
                ? end(follow(report.cluster(), RolloutState.UNDONE))
                : end(report, "the previous configuration is active; the file was not changed");
    }

    private ReloadReport post(String path, Map<String, Object> body) throws CommandFailure {
        last = client.post(path, body);
        ReloadReport report = last.as(ReloadReport.class);
        print(DeliveryLines.warnings(report.warnings()));
        return report;
    }

    private boolean follow(GuardReport opened) throws CommandFailure {
        print(Tone.PLAIN, "the configuration is active; watching failures for " + Words.lasting(opened.windowMillis()));
        GuardReport guard = opened;
        while (guard.state() == GuardState.WATCHING) {
            GuardReport now = poll().guard();
            guard = now != null && now.id().equals(opened.id())
                    ? now
                    : guard.ended(GuardState.INTERRUPTED, "another reload or a restart replaced the change");
        }
        switch (guard.state()) {
            case KEPT ->
                print(
                        Tone.PLAIN,
                        "the change stays: %d of %d requests and connections failed%s"
                                .formatted(
                                        guard.failures(),
                                        guard.requests(),
                                        guard.failures() == 0 ? "" : ", which is no significant rise"));
            case REVERTED -> print(Tone.BAD, "reverted: " + guard.detail() + "; the file still has the change");
            default -> print(Tone.BAD, "the change is not confirmed: " + guard.detail());
        }
        return guard.state() == GuardState.KEPT;
    }

    /** Returns whether it has ended as {@code wanted}, on every node that takes part. */
    private boolean follow(RolloutReport started, RolloutState wanted) throws CommandFailure {
        started.skipped().forEach(name -> print(Tone.WARN, name + ": unreachable, so it is left as it is"));
        Set<RolloutNode> shown = new HashSet<>(started.nodes());
        RolloutReport rollout = started;
        while (rollout.state() == RolloutState.RUNNING || rollout.state() == RolloutState.UNDOING) {
            rollout = poll().cluster();
            if (rollout == null || !rollout.id().equals(started.id())) {
                throw CommandFailure.failed("another reload of the cluster has replaced this one");
            }
            rollout.nodes().stream().filter(shown::add).forEach(this::print);
        }
        boolean kept = rollout.state() == RolloutState.KEPT;
        print(
                rollout.state() == wanted ? Tone.PLAIN : Tone.BAD,
                kept ? "the cluster's reload is done" : "the cluster's reload is undone: " + rollout.detail());
        Set<RolloutStep> wrong = kept
                ? EnumSet.complementOf(EnumSet.of(RolloutStep.KEPT))
                : EnumSet.of(RolloutStep.WATCHING, RolloutStep.KEPT, RolloutStep.UNDO_FAILED);
        List<String> others = rollout.nodes().stream()
                .filter(node -> wrong.contains(node.step()))
                .map(RolloutNode::name)
                .toList();
        if (!others.isEmpty()) {
            print(Tone.BAD, "not confirmed by " + Words.list(others) + "; see ctl status there");
        }
        return rollout.state() == wanted && others.isEmpty();
    }

    private void print(RolloutNode node) {
        String words = switch (node.step()) {
            case ASKED -> "checking its file";
            case READY -> "its file is valid";
            case WATCHING -> "reloaded, watching failures";
            case KEPT -> "the change stays";
            case FAILED -> "failed";
            case UNDONE -> "back on the previous configuration";
            case UNDO_FAILED -> "cannot undo the change";
        };
        boolean bad = node.step() == RolloutStep.FAILED || node.step() == RolloutStep.UNDO_FAILED;
        print(
                bad ? Tone.BAD : Tone.PLAIN,
                node.name() + ": " + words + (node.detail().isEmpty() ? "" : ": " + node.detail()));
    }

    private ReloadStatus poll() throws CommandFailure {
        for (int missed = 0; ; missed++) {
            try {
                var unused = new CountDownLatch(1).await(POLL_MILLIS, TimeUnit.MILLISECONDS);
                last = client.get("/reload/status");
                return last.as(ReloadStatus.class);
            } catch (InterruptedException stopped) {
                Thread.currentThread().interrupt();
                throw CommandFailure.failed("stopped; the reload goes on");
            } catch (CommandFailure lost) {
                if (missed == MAX_MISSED) {
                    throw CommandFailure.failed("cannot tell whether the change stays: " + lost.getMessage());
                }
            }
        }
    }

    private int end(ReloadReport report, String success) {
        boolean done = report.outcome() == ReloadResult.Outcome.OK;
        print(done ? Tone.PLAIN : Tone.BAD, done ? success : "nothing has changed:");
        report.problems().forEach(problem -> print(Tone.PLAIN, "  " + problem));
        return end(done);
    }

    private int end(boolean success) {
        if (json) {
            out.println(Harmless.json(last.text().strip()));
        }
        return success ? ExitCode.FINE : ExitCode.FAILED;
    }

    private void print(Tone tone, String text) {
        print(List.of(new Line(tone, text)));
    }

    private void print(List<Line> lines) {
        if (!json) {
            Screen.print(lines, out);
            out.flush();
        }
    }
}
