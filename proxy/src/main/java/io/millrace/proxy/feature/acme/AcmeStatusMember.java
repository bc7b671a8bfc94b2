package io.millrace.proxy.feature.acme;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.net.loop.WallClock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Automatic certificates in {@code /status}, in the list of problems and in {@code ctl status}. */
@NullMarked
final class AcmeStatusMember extends StatusMember<AcmeStatusMember.AcmeReport> {
    private static final int MAX_LISTED = 50;

    /** The automatic certificates of a node. */
    record AcmeReport(
            @JsonPropertyDescription("Names that get certificates by ACME")
            int names,

            @JsonPropertyDescription("Those that have a valid one")
            int valid,

            @JsonPropertyDescription("Up to 50 certificates, also from files: those in trouble first, then by expiry")
            List<CertificateReport> certificates,

            @JsonPropertyDescription("Why the state directory is out of date; may be missing") @Nullable
            String storeProblem) {}

    AcmeStatusMember() {
        super("acme", "Missing without an acme section");
    }

    @Override
    public @Nullable AcmeReport read(NodeContext node) {
        AcmeRuntime runtime = node.part(NodeAcme.class).runtime();
        if (runtime == null) {
            return null;
        }
        Instant now = WallClock.source().instant();
        AcmeRuntime.View view = runtime.view();
        List<CertificateReport> managed = CertificateReport.ofAcme(view.renewals(), node.certificates(), now);
        List<CertificateReport> listed = Stream.concat(managed.stream(), CertificateReport.ofFiles(node, now).stream())
                .sorted(Comparator.comparing(
                                (CertificateReport each) -> each.state().equals(CertificateReport.OK))
                        .thenComparing(CertificateReport::expires, Comparator.nullsFirst(Comparator.naturalOrder())))
                .limit(MAX_LISTED)
                .toList();
        long valid = managed.stream()
                .filter(each -> each.expires() != null && each.expires().isAfter(now))
                .count();
        return new AcmeReport(managed.size(), (int) valid, listed, view.storeProblem());
    }

    @Override
    public List<ProblemReport> problems(AcmeReport report) {
        List<ProblemReport> problems = new ArrayList<>();
        if (report.storeProblem() != null) {
            problems.add(ProblemReport.of(
                    "acme store",
                    ProblemReport.Severity.WARNING,
                    "acme: " + report.storeProblem()
                            + "; a restart or upgrade would lose new certificates, and in its first hour the node"
                            + " orders only with ctl certificates --renew"));
        }
        report.certificates().stream()
                .filter(CertificateReport::troubled)
                .map(AcmeStatusMember::problem)
                .forEach(problems::add);
        return problems;
    }

    static ProblemReport problem(CertificateReport report) {
        boolean expired = report.state().equals(CertificateReport.EXPIRED);
        String text = report.expires() == null
                ? report.name() + " has no certificate yet"
                : "the certificate " + report.name()
                        + (expired ? " expired on " : " cannot be renewed, and expires on ")
                        + Words.instant(report.expires());
        boolean critical =
                expired || (report.expires() == null && report.state().equals(CertificateReport.FAILING));
        return ProblemReport.of(
                "certificate " + report.name(),
                critical ? ProblemReport.Severity.CRITICAL : ProblemReport.Severity.WARNING,
                report.error() == null ? text : text + ": " + report.error());
    }

    @Override
    public List<Line> summary(AcmeReport report) {
        return List.of(
                Line.plain("acme: " + report.valid() + " of " + report.names() + " names have a valid certificate"));
    }
}
