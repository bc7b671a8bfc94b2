package io.millrace.proxy.feature.acme;

import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.proxy.control.Handover;
import io.millrace.proxy.control.client.Harmless;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.tls.KeyedChain;
import java.io.IOException;
import java.net.URI;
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
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.shredzone.acme4j.AccountBuilder;
import org.shredzone.acme4j.AcmeJsonResource;
import org.shredzone.acme4j.Authorization;
import org.shredzone.acme4j.Certificate;
import org.shredzone.acme4j.Login;
import org.shredzone.acme4j.Order;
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
 * The CA of an {@code acme} section, through acme4j. Threading: any. Limits: {@link #MAX_WAIT} for a validation.
 */
@NullMarked
final class AcmeClient implements AcmeCa {
    private static final Logger LOG = LoggerFactory.getLogger(AcmeClient.class);
    private static final Duration MAX_WAIT = Duration.ofMinutes(3);
    private static final long FIRST_POLL_MILLIS = 250;
    private static final long MAX_POLL_MILLIS = 4_000;
    private static final int MAX_FAILED_POLLS = 3;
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
    public String order(OrderRequest request, Consumer<AccountKey> registered, Consumer<Challenge> present)
            throws OrderException {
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
            Order order = create(provider.newSession(config.directory()), request, registered);
            ordered = true;
            for (Authorization authorization : order.getAuthorizations()) {
                if (authorization.getStatus() != Status.VALID) {
                    validate(provider, authorization, name, types, owner, present);
                }
            }
            return order.getLocation().toString();
        } catch (AcmeException | GeneralSecurityException | IOException | RuntimeException e) {
            throw new OrderException(
                    describe(e), ordered || e instanceof AcmeServerException, provider.retryAfterMillis());
        }
    }

    /** Asks for the account's URL only if none is stored, or the CA does not accept the stored one. */
    private Order create(Session session, OrderRequest request, Consumer<AccountKey> registered)
            throws AcmeException, GeneralSecurityException, IOException {
        AccountKey account = request.account();
        if (account.url() != null) {
            try {
                return newOrder(login(session, account), request);
            } catch (AcmeServerException e) {
                if (!isOfType(e, "accountDoesNotExist", "unauthorized", "malformed")) {
                    throw e;
                }
            }
        }
        Login login = register(session, account.parse());
        registered.accept(account.withUrl(login.getAccount().getLocation().toString()));
        return newOrder(login, request);
    }

    private Login login(Session session, AccountKey account)
            throws AcmeException, GeneralSecurityException, IOException {
        return account.url() == null
                ? register(session, account.parse())
                : session.login(URI.create(account.url()).toURL(), account.parse());
    }

    /** Some CAs require the contact even in a look-up, and step-ca refuses it there. */
    private Login lookUp(Session session, KeyPair key) throws AcmeException {
        try {
            return accountRequest(key).onlyExisting().createLogin(session);
        } catch (AcmeServerException e) {
            if (config.email() == null || !isOfType(e, "malformed", "invalidContact")) {
                throw e;
            }
            return new AccountBuilder().useKeyPair(key).onlyExisting().createLogin(session);
        }
    }

    private AccountBuilder accountRequest(KeyPair key) {
        AccountBuilder account = new AccountBuilder().useKeyPair(key);
        return config.email() == null ? account : account.addEmail(config.email());
    }

    /** Looks for the account first, because a CA may accept an external account binding only once. */
    private Login register(Session session, KeyPair key) throws AcmeException {
        try {
            return lookUp(session, key);
        } catch (AcmeServerException e) {
            if (!isOfType(e, "accountDoesNotExist", "externalAccountRequired")) {
                throw e;
            }
        }
        AccountBuilder account = accountRequest(key).agreeToTermsOfService();
        AcmeConfig.ExternalAccount external = config.externalAccount();
        if (external != null) {
            account.withKeyIdentifier(external.keyId(), external.hmacKey()).withMacAlgorithm("HS256");
        }
        Login login = account.createLogin(session);
        LOG.info("acme: registered the account {}", login.getAccount().getLocation());
        return login;
    }

    private static boolean isOfType(AcmeServerException e, String... types) {
        return Stream.of(types).anyMatch(type -> e.getType().toString().equals(ERROR_PREFIX + type));
    }

    /** Whether the request that has just failed may succeed within {@code millis}. */
    private static boolean isTemporary(Exception e, BoundedProvider provider, long millis) {
        int status = provider.status();
        boolean temporary = status >= 500
                || status == 429
                || (e instanceof AcmeNetworkException && status != 404)
                || (e instanceof AcmeServerException refusal && isOfType(refusal, "badNonce"));
        return temporary && provider.retryAfterMillis() - WallClock.source().millis() <= millis;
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
            BoundedProvider provider,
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
        awaitValidation(provider, authorization, offered, name);
        LOG.info("acme: {} validated by {}", name, type.word());
    }

    /** Triggers the challenge, and polls no faster than {@code Retry-After}. */
    private static void awaitValidation(
            BoundedProvider provider, Authorization authorization, TokenChallenge offered, String name)
            throws AcmeException {
        long deadlineNanos = NanoClock.now() + MAX_WAIT.toNanos();
        TokenChallenge challenge = offered;
        boolean triggered = false;
        boolean reported = false;
        boolean current = true;
        int failures = 0;
        for (long pauseMillis = FIRST_POLL_MILLIS; ; pauseMillis = Math.min(2 * pauseMillis, MAX_POLL_MILLIS)) {
            long retryAfterMillis;
            try {
                // A trigger that has timed out may have arrived, so a poll comes before the next one.
                if (!triggered && current && challenge.getStatus() == Status.PENDING) {
                    challenge.trigger();
                    triggered = true;
                }
                retryAfterMillis = fetch(authorization);
                current = true;
                if (authorization.getStatus() == Status.VALID) {
                    return;
                }
                challenge = authorization
                        .<TokenChallenge>findChallenge(offered.getType())
                        .orElse(challenge);
                requireUndecided(authorization, challenge);
                if (!reported && challenge.getError().isPresent()) {
                    reported = true;
                    LOG.warn(
                            "acme: the CA is retrying the validation of {}: {}",
                            name,
                            Harmless.line(challenge.getError().orElseThrow().toString()));
                }
            } catch (AcmeException e) {
                if (++failures == MAX_FAILED_POLLS || !isTemporary(e, provider, millisUntil(deadlineNanos))) {
                    throw e;
                }
                current = false;
                retryAfterMillis = provider.retryAfterMillis();
            }
            long leftMillis = millisUntil(deadlineNanos);
            if (leftMillis <= 0) {
                throw new AcmeException(offered.getType() + " is still pending after " + MAX_WAIT.toMinutes()
                        + " minutes"
                        + challenge.getError().map(error -> ": " + error).orElse(""));
            }
            pause(Math.min(
                    Math.max(pauseMillis, retryAfterMillis - WallClock.source().millis()), leftMillis));
        }
    }

    /**
     * Some CAs leave the authorization pending after a failure. A challenge with an error can still succeed only while
     * it is processing (RFC 8555, section 8.2).
     */
    private static void requireUndecided(Authorization authorization, TokenChallenge challenge) throws AcmeException {
        if (authorization.getStatus() != Status.PENDING
                || challenge.getStatus() == Status.INVALID
                || (challenge.getStatus() == Status.PENDING
                        && challenge.getError().isPresent())) {
            if (challenge.getError().isEmpty()) {
                challenge.fetch();
            }
            throw new AcmeException(challenge.getType() + " failed: "
                    + challenge
                            .getError()
                            .map(Problem::toString)
                            .orElse("the authorization is " + authorization.getStatus()));
        }
    }

    private static long millisUntil(long deadlineNanos) {
        return TimeUnit.NANOSECONDS.toMillis(deadlineNanos - NanoClock.now());
    }

    private static void pause(long millis) throws AcmeException {
        try {
            Handover.pause(Duration.ofMillis(millis));
        } catch (InterruptedException cancelled) {
            Thread.currentThread().interrupt();
            throw new AcmeException("interrupted");
        }
    }

    @Override
    public Progress poll(String name, AccountKey account, PendingOrder pending) throws OrderException {
        BoundedProvider provider = new BoundedProvider(http, config.trusted());
        try {
            Login login = login(provider.newSession(config.directory()), account);
            return advance(login.bindOrder(URI.create(pending.url()).toURL()), name, pending.key());
        } catch (AcmeException | GeneralSecurityException | IOException | RuntimeException e) {
            if (isTemporary(e, provider, PendingOrder.MAX_PAUSE_MILLIS)) {
                return new Waiting(describe(e), provider.retryAfterMillis());
            }
            throw new OrderException(describe(e), true, provider.retryAfterMillis());
        }
    }

    private static Progress advance(Order order, String name, KeyPair key) throws AcmeException {
        long retryAfterMillis = fetch(order);
        if (order.getStatus() == Status.READY) {
            order.execute(key);
            retryAfterMillis = fetch(order);
        }
        if (order.getStatus() == Status.VALID) {
            return new Done(download(order.getCertificate(), name, key));
        }
        String status = Words.word(order.getStatus());
        if (!Set.of(Status.PENDING, Status.READY, Status.PROCESSING).contains(order.getStatus())) {
            throw new AcmeException("the order failed: "
                    + order.getError().map(Problem::toString).orElse("it is " + status));
        }
        if (order.getExpires().filter(WallClock.source().instant()::isAfter).isPresent()) {
            throw new AcmeException("the order has expired while it was " + status);
        }
        return new Waiting("the order is still " + status, retryAfterMillis);
    }

    /** Returns the wall time of the response's {@code Retry-After}; 0 for none. */
    private static long fetch(AcmeJsonResource resource) throws AcmeException {
        return resource.fetch().map(Instant::toEpochMilli).orElse(0L);
    }

    private static KeyedChain download(Certificate certificate, String name, KeyPair key) throws AcmeException {
        certificate.download();
        KeyedChain issued = new KeyedChain(certificate.getCertificateChain(), key.getPrivate());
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
            long retryAfterMillis = fetch(info);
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
