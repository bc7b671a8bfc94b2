package io.millrace.proxy.feature.acme;

import io.millrace.proxy.net.tls.KeyedChain;
import java.security.cert.X509Certificate;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The CA. Its methods block, and end early when their thread is interrupted. */
@NullMarked
interface AcmeCa {
    /**
     * When the CA suggests a renewal, on the wall clock.
     *
     * @param retryAfterMillis when to ask again; 0 if the CA does not say
     */
    record Window(long startMillis, long endMillis, long retryAfterMillis) {}

    /**
     * What to order.
     *
     * @param replaces the certificate that it renews
     * @param refusals the orders that failed before, which selects the challenge type
     */
    record OrderRequest(
            String name, AccountKey account, @Nullable X509Certificate replaces, int refusals) {}

    /** Gets a new certificate. {@code present} returns when all nodes answer the challenge. */
    KeyedChain order(OrderRequest request, Consumer<Challenge> present) throws OrderException;

    /** Null if the CA has no renewal information. */
    @Nullable
    Window renewalWindow(AccountKey account, X509Certificate certificate) throws OrderException;
}
