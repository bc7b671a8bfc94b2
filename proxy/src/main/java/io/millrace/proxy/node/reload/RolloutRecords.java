package io.millrace.proxy.node.reload;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.control.decision.Decision;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.decision.DecisionView;
import io.millrace.proxy.control.decision.Edit;
import io.millrace.proxy.control.decision.RecordKind;
import io.millrace.proxy.control.report.RolloutReport.RolloutNode;
import io.millrace.proxy.control.report.RolloutReport.RolloutStep;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The shared records of the latest {@link Rollout}. The next one reuses their keys, and all expire with the plan.
 *
 * <pre>
 *   plan                       1 ID WINDOW-MILLIS NODE,NODE SKIPPED,SKIPPED
 *   node/NAME                  1 ID STEP DETAIL
 *   commit, abort, rollback    1 ID DETAIL
 * </pre>
 */
@NullMarked
final class RolloutRecords {
    static final String COMMIT = "commit";
    static final String ABORT = "abort";
    static final String ROLLBACK = "rollback";

    private static final RecordKind KIND = new RecordKind("reload");
    private static final String VERSION = "1";
    private static final RecordKey PLAN = KIND.key("plan");
    private static final Pattern PLAN_TEXT = Pattern.compile(VERSION + " (\\w+) ([0-9]{1,9}) (\\S+) (\\S*)");
    private static final Duration LIFETIME = Duration.ofDays(1);

    private RolloutRecords() {}

    static Edit plan(String id, Duration window, List<String> nodes, List<String> skipped, Origin origin)
            throws DecisionRefusedException {
        String text = String.join(
                " ", VERSION, id, Long.toString(window.toMillis()), String.join(",", nodes), String.join(",", skipped));
        if (text.length() > SharedRecord.MAX_CHARS) {
            throw new DecisionRefusedException("the names of the nodes are too long together (expected: at most"
                    + " 1,000 characters); reload each node with --guard");
        }
        return Edit.set(PLAN, text, origin.at().plus(LIFETIME));
    }

    /** A node's step. */
    static List<Edit> step(DecisionView view, String id, RolloutNode node) {
        return mark(view, id, "node/" + node.name(), node.step() + " " + node.detail());
    }

    /** One more record of a rollout; none if its plan is gone. */
    static List<Edit> mark(DecisionView view, String id, String subject, String detail) {
        Decision plan = view.active(PLAN);
        if (plan == null) {
            return List.of();
        }
        String text = VERSION + " " + id + " " + detail;
        String cut = text.substring(0, Math.min(text.length(), SharedRecord.MAX_CHARS));
        return List.of(Edit.set(KIND.key(subject), cut, plan.until()));
    }

    /** Null without a plan of this version. */
    static @Nullable Rollout read(DecisionView view) {
        Decision plan = view.active(PLAN);
        Matcher text = plan == null || !plan.shared() ? null : PLAN_TEXT.matcher(plan.value());
        if (text == null || !text.matches() || names(text.group(3)).isEmpty()) {
            return null;
        }
        String id = text.group(1);
        return new Rollout(
                id,
                Duration.ofMillis(Long.parseLong(text.group(2))),
                names(text.group(3)).stream().map(name -> node(view, id, name)).toList(),
                names(text.group(4)),
                detail(view, id, COMMIT) != null,
                detail(view, id, ABORT),
                detail(view, id, ROLLBACK));
    }

    private static List<String> names(String list) {
        return Stream.of(list.split(",", -1)).filter(name -> !name.isEmpty()).toList();
    }

    private static RolloutNode node(DecisionView view, String id, String name) {
        String text = detail(view, id, "node/" + name);
        for (RolloutStep step : RolloutStep.values()) {
            if (text != null && text.startsWith(step + " ")) {
                return new RolloutNode(name, step, text.substring(step.name().length() + 1));
            }
        }
        return new RolloutNode(name, RolloutStep.ASKED, "");
    }

    private static @Nullable String detail(DecisionView view, String id, String subject) {
        Decision record = view.active(KIND.key(subject));
        String prefix = VERSION + " " + id + " ";
        return record != null && record.value().startsWith(prefix)
                ? record.value().substring(prefix.length())
                : null;
    }
}
