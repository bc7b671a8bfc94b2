package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.ingress.ClientAuth.Mode;
import io.millrace.proxy.net.tls.PresentedCertificates;
import io.millrace.proxy.net.tls.TlsFacts;
import io.millrace.proxy.net.tls.keys.Distrust;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestFilter;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Checks the client certificate of each request against the current rule of its host, and describes it to the backend. */
@NullMarked
final class ClientAuthFilter implements RequestFilter {
    static final HeaderName VERIFY = HeaderName.of("ssl-client-verify");
    static final HeaderName SUBJECT = HeaderName.of("ssl-client-subject-dn");
    static final HeaderName ISSUER = HeaderName.of("ssl-client-issuer-dn");
    static final HeaderName CERTIFICATE = HeaderName.of("ssl-client-cert");
    static final List<HeaderName> HEADERS = List.of(VERIFY, SUBJECT, ISSUER, CERTIFICATE);

    private static final LocalResponse MISDIRECTED = LocalResponse.error(421, "this host needs a connection of its own")
            .failure("misdirected")
            .build();

    private final ClientAuthGuard guard;
    private final PolicyCounter allowed;
    private final PolicyCounter denied;

    ClientAuthFilter(ClientAuthGuard guard, PolicyScope scope) {
        this.guard = guard;
        allowed = scope.counter(ClientAuthGuard.NAME, "allowed");
        denied = scope.counter(ClientAuthGuard.NAME, "denied");
    }

    @Override
    public boolean guardsAnonymous() {
        return true;
    }

    @Override
    public Decision apply(Request request) {
        TlsFacts tls = request.client().tlsOrNull();
        RequestHead head = request.head();
        if (tls != null && !tls.hasServerName(head.bytes(), head.hostStart(), head.hostEnd())) {
            return MISDIRECTED;
        }
        PresentedCertificates client = tls == null ? PresentedCertificates.NONE : tls.certificatesOrNull();
        if (client == null) {
            // The connection is older than the rule. Clients other than browsers would keep using it.
            request.owner().drainConnection();
            return MISDIRECTED;
        }
        ClientAuth rule = guard.rule();
        Distrust problem = client.isEmpty() ? null : client.verify(guard.cas(), rule.depth());
        if (client.isEmpty() && rule.mode() == Mode.ON) {
            return refuse(request, 400, "missing", "a client certificate is required");
        } else if (problem != null && (problem != Distrust.STRANGE || rule.mode() != Mode.OPTIONAL_NO_CA)) {
            return refuse(request, 400, "invalid", describe(problem));
        } else if (guard.subject() != null
                && !guard.subject().matcher(client.subject()).find()) {
            return refuse(request, 403, "subject", "client certificate unauthorized");
        }
        request.record(allowed);
        HEADERS.forEach(request::removeHeader);
        if (client.isEmpty()) {
            request.addHeader(VERIFY, "NONE");
            return Decision.CONTINUE;
        }
        // The response may be personal, even if only the backend verifies the certificate.
        request.markAuthenticated();
        request.addHeader(VERIFY, problem == null ? "SUCCESS" : "FAILED:unable to verify the first certificate");
        request.addHeader(SUBJECT, client.subject());
        request.addHeader(ISSUER, client.issuer());
        if (rule.passesCertificate()) {
            request.addHeader(CERTIFICATE, client.escapedPem());
        }
        return Decision.CONTINUE;
    }

    private static String describe(Distrust problem) {
        return switch (problem) {
            case EXPIRED, NOT_YET_VALID -> "the client certificate is expired or not valid yet";
            case REVOKED -> "the client certificate is revoked";
            case NOT_LISTED -> "there is no current CRL for the client certificate";
            case STRANGE -> "the client certificate is from an unknown CA, or its chain is too long";
            case MISNAMED, OTHER -> "the client certificate is not valid for this use";
        };
    }

    /** The connection ends, because only a new one can bring another certificate. */
    private LocalResponse refuse(Request request, int status, String reason, String text) {
        request.record(denied, reason);
        request.owner().drainConnection();
        String page = guard.rule().errorPage();
        LocalResponse.Builder response = status == 400 && !page.isEmpty()
                ? LocalResponse.status(302).header("Location", page).header("Cache-Control", "no-store")
                : LocalResponse.error(status, text);
        return response.failure("auth_denied").build();
    }
}
