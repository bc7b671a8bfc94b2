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

    /** What a poll has found. */
    sealed interface Progress {}

    record Done(KeyedChain certificate) implements Progress {}

    /** The order goes on. {@code retryAfterMillis} is the wall time that the CA has asked to wait for, or 0. */
    record Waiting(String reason, long retryAfterMillis) implements Progress {}

    /**
     * Creates an order, has its name validated, and returns its URL.
     *
     * @param registered gets the account if the CA was asked for its URL
     * @param present returns when all nodes answer the challenge
     */
    String order(OrderRequest request, Consumer<AccountKey> registered, Consumer<Challenge> present)
            throws OrderException;

    /** Takes the order as far as it goes without waiting. Throws only if the order is lost. */
    Progress poll(String name, AccountKey account, PendingOrder order) throws OrderException;

    /** Null if the CA has no renewal information. */
    @Nullable
    Window renewalWindow(AccountKey account, X509Certificate certificate) throws OrderException;
}
