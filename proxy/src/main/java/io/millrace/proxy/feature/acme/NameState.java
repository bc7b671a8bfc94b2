package io.millrace.proxy.feature.acme;

import io.millrace.proxy.net.tls.KeyedChain;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The state of one name with its certificate, both encoded and parsed. The two are null if the renewal has no
 * certificate.
 *
 * @param order is dropped, with its key, once the renewal has moved on
 */
@NullMarked
record NameState(
        Renewal renewal,
        @Nullable Credential credential,
        @Nullable KeyedChain certificate,
        @Nullable PendingOrder order) {
    NameState {
        order = order != null && order.belongsTo(renewal.backoff()) ? order : null;
    }

    static NameState without(String name) {
        return new NameState(Renewal.without(name), null, null, null);
    }

    /** Throws unless the credential is the one that the renewal names. */
    static NameState of(Renewal renewal, @Nullable Credential credential) throws GeneralSecurityException {
        Issued issued = renewal.certificate();
        if (issued == null) {
            return new NameState(renewal, null, null, null);
        }
        KeyedChain parsed = credential == null ? null : credential.parse(renewal.name());
        if (parsed == null || !AcmeKeys.fingerprint(parsed.leaf()).equals(issued.fingerprint())) {
            throw new CertificateException("the certificate is missing, or has another fingerprint");
        }
        return new NameState(renewal, credential, parsed, null);
    }

    NameState with(Renewal next) {
        return new NameState(next, credential, certificate, order);
    }

    NameState withOrder(@Nullable PendingOrder next) {
        return new NameState(renewal, credential, certificate, next);
    }
}
