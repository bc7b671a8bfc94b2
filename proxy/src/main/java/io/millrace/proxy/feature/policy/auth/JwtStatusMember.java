package io.millrace.proxy.feature.policy.auth;

import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.report.ProblemReport;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The JWT keys in {@code /status} and in the list of problems. */
@NullMarked
final class JwtStatusMember extends StatusMember<JwtReport> {

    JwtStatusMember() {
        super("jwt", "Missing unless a listener or route has auth.jwt");
    }

    @Override
    public @Nullable JwtReport read(NodeContext node) {
        return node.part(JwtPart.class).report();
    }

    @Override
    public List<ProblemReport> problems(JwtReport report) {
        Stream<ProblemReport> failing = report.keys().stream()
                .filter(keys -> keys.failure() != null)
                .map(JwtStatusMember::problem)
                .distinct();
        List<String> unmatched = Objects.requireNonNullElse(report.unmatched(), List.of());
        return Stream.concat(failing, unmatched.stream().map(JwtStatusMember::unmatched))
                .toList();
    }

    /** Only a warning, because anyone can send such tokens to a route that has had no other client. */
    private static ProblemReport unmatched(String setting) {
        String id = "jwt " + setting;
        return new ProblemReport(
                id,
                ProblemReport.Severity.WARNING,
                id + ": no token has matched it, so clients get 401; compare auth.jwt with a real token",
                null,
                null);
    }

    private static ProblemReport problem(JwtReport.Keys keys) {
        String id = "jwt keys " + keys.location();
        return new ProblemReport(
                id,
                keys.count() == 0 ? ProblemReport.Severity.CRITICAL : ProblemReport.Severity.WARNING,
                id + ": " + keys.failure() + "; " + WatchedKeys.consequence(keys.count()),
                null,
                null);
    }
}
