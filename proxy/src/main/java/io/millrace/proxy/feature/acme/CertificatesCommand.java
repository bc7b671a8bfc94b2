package io.millrace.proxy.feature.acme;

import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Ctl;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.TextTable;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.Words;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace ctl certificates}. */
@Command(
        name = "certificates",
        description = "List the listeners' certificates with their source, expiry, next renewal and last error.")
@NullMarked
final class CertificatesCommand extends Ctl.Subcommand implements Callable<Integer> {
    @Option(
            names = "--renew",
            paramLabel = "NAME",
            description = "First have the ACME certificate for this name ordered, without waiting for the result.")
    private @Nullable String renew;

    @Mixin
    private Ctl.Reason reason = new Ctl.Reason();

    @Override
    public Integer call() throws CommandFailure {
        Map<String, Object> body = new HashMap<>(Ctl.because(reason));
        body.put("name", Objects.requireNonNullElse(renew, ""));
        AdminClient client = ctl().client();
        ctl().show(
                        renew == null ? client.get(CertificateRoutes.LIST) : client.post(CertificateRoutes.RENEW, body),
                        CertificateReport.CertificateList.class,
                        CertificatesCommand::lines);
        return ExitCode.FINE;
    }

    private static List<Line> lines(CertificateReport.CertificateList list) {
        if (list.certificates().isEmpty()) {
            return List.of(Line.plain("no listener has a certificate"));
        }
        TextTable table =
                new TextTable("NAME", "SOURCE", "LISTENERS", "STATE", "EXPIRES", "NEXT RENEWAL", "LAST ERROR");
        for (CertificateReport each : list.certificates()) {
            table.add(
                    each.state().equals(CertificateReport.OK)
                            ? Tone.PLAIN
                            : Tone.of(AcmeStatusMember.problem(each).severity()),
                    each.name(),
                    each.source(),
                    Words.list(each.listeners()),
                    each.state(),
                    Words.instant(each.expires()),
                    Words.instant(each.renewal()),
                    Objects.requireNonNullElse(each.error(), ""));
        }
        return table.lines();
    }
}
