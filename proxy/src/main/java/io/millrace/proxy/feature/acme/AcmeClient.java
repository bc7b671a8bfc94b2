package io.millrace.proxy.feature.acme;

import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.proxy.control.Handover;
import io.millrace.proxy.control.client.Harmless;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.tls.KeyedChain;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.CertPathBuilderException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.shredzone.acme4j.AccountBuilder;
import org.shredzone.acme4j.Authorization;
import org.shredzone.acme4j.Login;
import org.shredzone.acme4j.Order;
import org.shredzone.acme4j.PollableResource;
import org.shredzone.acme4j.Problem;
import org.shredzone.acme4j.RenewalInfo;
import org.shredzone.acme4j.Session;
import org.shredzone.acme4j.Status;
import org.shredzone.acme4j.challenge.TokenChallenge;
import org.shredzone.acme4j.connector.Resource;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeLazyLoadingException;
import org.shredzone.acme4j.exception.AcmeNetworkException;
import org.shredzone.acme4j.exception.AcmeProtocolException;
import org.shredzone.acme4j.exception.AcmeRateLimitedException;
import org.shredzone.acme4j.exception.AcmeServerException;
import org.shredzone.acme4j.toolbox.AcmeUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The CA of an {@code acme} section, through acme4j. Threading: one thread at a time. Limits: {@link #MAX_WAIT} for
 * each step of an order.
 */
@NullMarked
final class AcmeClient implements AcmeCa {
    private static final Logger LOG = LoggerFactory.getLogger(AcmeClient.class);
    private static final Duration MAX_WAIT = Duration.ofMinutes(3);
    private static final long FIRST_POLL_MILLIS = 250;
    private static final long MAX_POLL_MILLIS = 4_000;
    private static final String ERROR_PREFIX = "urn:ietf:params:acme:error:";

    private final AcmeConfig config;
    private final Function<String, @Nullable String> textOwner;
    private final OutgoingHttp http;

    /** @param textOwner for a name, where this node's DNS server must publish its challenge; null if it cannot */
    AcmeClient(AcmeConfig config, OutgoingHttp http, Function<String, @Nullable String> textOwner) {
        this.config = config;
        this.http = http;
        this.textOwner = textOwner;
    }

    @Override
    public KeyedChain order(OrderRequest request, Consumer<Challenge> present) throws OrderException {
        String name = request.name();
        String owner = textOwner.apply(name);
        List<Challenge.Type> types = new ArrayList<>(name.startsWith("*.") ? List.of() : config.challenges());
        if (owner != null) {
            types.add(0, Challenge.Type.DNS_01);
        }
        if (types.isEmpty()) {
            throw new OrderException(
                    "a wildcard needs DNS-01, and this node has no DNS server (expected: a gtm section)", false, 0);
        }
        Collections.rotate(types, -request.refusals());
        BoundedProvider provider = new BoundedProvider(http, config.trusted());
        boolean ordered = false;
        try {
            Order order = newOrder(
                    login(
                            provider.newSession(config.directory()),
                            request.account().parse()),
                    request);
            ordered = true;
            for (Authorization authorization : order.getAuthorizations()) {
                if (authorization.getStatus() != Status.VALID) {
                    validate(authorization, name, types, owner, present);
                }
            }
            return finish(order, name);
        } catch (AcmeException | GeneralSecurityException | RuntimeException e) {
            throw new OrderException(
                    describe(e), ordered || e instanceof AcmeServerException, provider.retryAfterMillis());
        }
    }

    /** Looks for the account first, because a CA may accept an external account binding only once. */
    private Login login(Session session, KeyPair key) throws AcmeException {
        try {
            return new AccountBuilder().useKeyPair(key).onlyExisting().createLogin(session);
        } catch (AcmeServerException e) {
            if (!isOfType(e, "accountDoesNotExist")) {
                throw e;
            }
        }
        AccountBuilder account = new AccountBuilder().useKeyPair(key).agreeToTermsOfService();
        if (config.email() != null) {
            account.addEmail(config.email());
        }
        AcmeConfig.ExternalAccount external = config.externalAccount();
        if (external != null) {
            account.withKeyIdentifier(external.keyId(), external.hmacKey()).withMacAlgorithm("HS256");
        }
        Login login = account.createLogin(session);
        LOG.info("acme: registered the account {}", login.getAccountLocation());
        return login;
    }

    private static boolean isOfType(AcmeServerException e, String type) {
        return e.getType().toString().equals(ERROR_PREFIX + type);
    }

    /** A CA refuses {@code replaces} if an earlier attempt has used it, or if the certificate is another account's. */
    private static Order newOrder(Login login, OrderRequest request) throws AcmeException {
        if (request.replaces() != null && hasAri(login.getSession())) {
            try {
                return login.newOrder()
                        .domain(request.name())
                        .replaces(request.replaces())
                        .create();
            } catch (AcmeServerException | AcmeProtocolException e) {
                if (e instanceof AcmeRateLimitedException) {
                    throw e;
                }
                LOG.info("acme: ordering for {} without replaces: {}", request.name(), Harmless.line(describe(e)));
            }
        }
        return login.newOrder().domain(request.name()).create();
    }

    private static boolean hasAri(Session session) throws AcmeException {
        return session.resourceUrlOptional(Resource.RENEWAL_INFO).isPresent();
    }

    private static void validate(
            Authorization authorization,
            String name,
            List<Challenge.Type> types,
            @Nullable String owner,
            Consumer<Challenge> present)
            throws AcmeException {
        Challenge.Type type = types.stream()
                .filter(each -> authorization.findChallenge(each.word()).isPresent())
                .findFirst()
                .orElseThrow(() -> new AcmeException("the CA offers none of "
                        + types.stream().map(Challenge.Type::word).toList()));
        TokenChallenge offered =
                authorization.<TokenChallenge>findChallenge(type.word()).orElseThrow();
        String token = offered.getJSON().get("token").asString();
        String digest = AcmeUtils.base64UrlEncode(AcmeUtils.sha256hash(offered.getAuthorization()));
        present.accept(
                switch (type) {
                    case HTTP_01 -> new Challenge(type, name, token, offered.getAuthorization());
                    case TLS_ALPN_01 -> new Challenge(type, name, token, digest);
                    case DNS_01 -> new Challenge(type, Objects.requireNonNull(owner), token, digest);
                });
        if (offered.getStatus() == Status.PENDING) {
            offered.trigger();
        }
        if (await(authorization, Status.PENDING, type.word()) != Status.VALID) {
            offered.fetch();
            throw new AcmeException(type.word() + " failed: "
                    + offered.getError()
                            .map(Problem::toString)
                            .orElse("the authorization is " + authorization.getStatus()));
        }
        LOG.info("acme: {} validated by {}", name, type.word());
    }

    private static KeyedChain finish(Order order, String name) throws AcmeException {
        KeyPair key = AcmeKeys.generate();
        if (await(order, Status.PENDING, "the order") == Status.READY) {
            order.execute(key);
        }
        if (await(order, Status.PROCESSING, "the order") != Status.VALID) {
            throw new AcmeException("the order failed: "
                    + order.getError().map(Problem::toString).orElse("it is " + order.getStatus()));
        }
        KeyedChain issued = new KeyedChain(order.getCertificate().getCertificateChain(), key.getPrivate());
        if (issued.chain().isEmpty() || !issued.isFor(name)) {
            throw new AcmeException("the CA has sent a certificate for another name or key");
        }
        Instant expires = issued.leaf().getNotAfter().toInstant();
        if (!expires.isAfter(WallClock.source().instant())) {
            throw new AcmeException(
                    "the CA has sent a certificate that expired on " + expires + "; check this machine's clock");
        }
        return issued;
    }

    /** Polls while a resource has a status, no faster than its {@code Retry-After}, and returns the next status. */
    private static Status await(PollableResource resource, Status passing, String what) throws AcmeException {
        long leftMillis = MAX_WAIT.toMillis();
        for (long pauseMillis = FIRST_POLL_MILLIS; ; pauseMillis = Math.min(2 * pauseMillis, MAX_POLL_MILLIS)) {
            long askedMillis = resource.fetch()
                    .map(at -> at.toEpochMilli() - WallClock.source().millis())
                    .orElse(0L);
            if (resource.getStatus() != passing) {
                return resource.getStatus();
            }
            if (leftMillis <= 0) {
                throw new AcmeException(
                        what + " is still " + Words.word(passing) + " after " + MAX_WAIT.toMinutes() + " minutes");
            }
            long waitMillis = Math.min(Math.max(pauseMillis, askedMillis), leftMillis);
            leftMillis -= waitMillis;
            try {
                Handover.pause(Duration.ofMillis(waitMillis));
            } catch (InterruptedException cancelled) {
                Thread.currentThread().interrupt();
                throw new AcmeException("interrupted");
            }
        }
    }

    @Override
    public @Nullable Window renewalWindow(AccountKey account, X509Certificate certificate) throws OrderException {
        Session session = new BoundedProvider(http, config.trusted()).newSession(config.directory());
        try {
            if (!hasAri(session)) {
                return null;
            }
            // The request is not signed, so any URL stands in for the account's.
            RenewalInfo info =
                    session.login(config.directory().toURL(), account.parse()).bindRenewalInfo(certificate);
            long retryAfterMillis = info.fetch().map(Instant::toEpochMilli).orElse(0L);
            return new Window(
                    info.getSuggestedWindowStart().toEpochMilli(),
                    info.getSuggestedWindowEnd().toEpochMilli(),
                    retryAfterMillis);
        } catch (AcmeException | GeneralSecurityException | IOException | RuntimeException e) {
            throw new OrderException(describe(e), false, 0);
        }
    }

    private static String describe(Throwable failure) {
        if (failure instanceof AcmeLazyLoadingException && failure.getCause() != null) {
            return describe(failure.getCause());
        }
        if (failure instanceof AcmeServerException refusal) {
            return "the CA refuses: " + refusal.getMessage() + " ("
                    + refusal.getType().toString().replace(ERROR_PREFIX, "") + ")";
        }
        if (!(failure instanceof AcmeNetworkException) || failure.getCause() == null) {
            return Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        }
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return "cannot reach the CA: " + failure.getCause().getMessage()
                + (root instanceof CertPathBuilderException
                        ? "; its certificate is not trusted (expected: its CA in acme.ca-file)"
                        : "");
    }
}
