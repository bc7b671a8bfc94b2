package io.millrace.proxy.feature.acme;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.admin.Steering;
import io.millrace.proxy.net.loop.WallClock;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code GET /certificates} and {@code POST /certificates/renew}. */
@NullMarked
final class CertificateRoutes {
    static final String LIST = "/certificates";
    static final String RENEW = "/certificates/renew";

    private static final Logger LOG = LoggerFactory.getLogger(CertificateRoutes.class);

    /** A request to order a certificate now. */
    record RenewRequest(
            @JsonPropertyDescription("A name of tls.acme") @Nullable
            String name,

            @JsonPropertyDescription("Reason for the log; may be missing") @Nullable
            String reason) {}

    private CertificateRoutes() {}

    static List<Route> of(NodeContext node) {
        return List.of(
                Route.get(
                        LIST,
                        "List the certificates of the listeners",
                        CertificateReport.CertificateList.class,
                        call -> list(node)),
                Route.post(
                                RENEW,
                                "Order an ACME certificate now, or at the CA's Retry-After",
                                RenewRequest.class,
                                CertificateReport.CertificateList.class,
                                call -> renew(node, call))
                        .thatWaits());
    }

    private static Answer list(NodeContext node) {
        Instant now = WallClock.source().instant();
        AcmeRuntime runtime = node.part(NodeAcme.class).runtime();
        List<CertificateReport> all = new ArrayList<>(CertificateReport.ofAcme(
                runtime == null ? List.of() : runtime.view().renewals(), node.certificates(), now));
        all.addAll(CertificateReport.ofFiles(node, now));
        return Answer.json(new CertificateReport.CertificateList(all));
    }

    private static Answer renew(NodeContext node, Call call) throws Problem {
        RenewRequest request = call.body(RenewRequest.class);
        if (request == null || request.name() == null) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "no name (expected: a name of tls.acme)");
        }
        String name = request.name().toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
        AcmeRuntime runtime = node.part(NodeAcme.class).runtime();
        if (runtime == null
                || runtime.view().renewals().stream()
                        .noneMatch(each -> each.name().equals(name))) {
            throw new Problem(
                    HttpResponseStatus.NOT_FOUND, "no ACME certificate has this name (expected: a name of tls.acme)");
        }
        LOG.info(
                "admin: the certificate for {} is to be renewed, by {}", name, Steering.origin(call, request.reason()));
        runtime.renew(name);
        return list(node);
    }
}
