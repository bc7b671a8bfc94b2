package io.millrace.proxy.traffic.policy;

import static java.util.Objects.requireNonNull;

import io.millrace.healthcheck.fastcgi.FastCgiParams;
import io.millrace.proxy.backend.pool.KeyRule;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.policy.Scheme;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.accesslog.AccessRecord;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.Networks;
import io.millrace.proxy.traffic.route.OwnPath;
import io.millrace.proxy.traffic.route.RouteRequest;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A request as policies see it.
 *
 * <p>Threading: the worker of the client's connection. The object is reused, so a policy must not keep it.
 */
@NullMarked
public final class Request {

    /** The exchange that runs the plan. */
    public interface Owner {

        /** A pause has ended with this decision. */
        void onResumed(Decision decision);

        /** A filter has thrown an exception after a pause. */
        void onFault(RuntimeException fault);

        void onPolicy(PolicyCounter counter, @Nullable String reason);

        /** A {@code deny} entry for one client is about to refuse the request. */
        void onBan();

        /** Has the client's connection end after the requests that are under way. */
        void drainConnection();

        Networks trustedProxies();

        boolean hasTrustedProxies();

        /** The request as routes see it. It is valid until the worker routes another one. */
        RouteRequest routeRequest();

        /** Whether the file's path belongs to a route with a check that the request has not passed. */
        boolean isGuarded(OwnPath file);

        /** The same for a script. If it is not guarded, {@code limiting} gets the routes whose limits count for it. */
        boolean isGuarded(OwnPath script, Collection<RoutePlan> limiting);

        /** Whether the headers of a trusted proxy say that the original client used TLS. */
        boolean forwardedSecure();

        /** The scheme that the headers of a trusted proxy report, or else {@code own}. */
        Scheme forwardedScheme(RequestHead received, Scheme own);

        /** Whether the backend gets a header of this name as things stand, also if the proxy generates it. */
        boolean willSend(HeaderName name);

        /** Gives a copy of the head the forwarding headers that a backend would get. */
        void previewForwarding(RequestHead copy);

        /** Whether the client has a sticky session with this pool. */
        boolean hasSession(Pool pool);

        long hashKey(KeyRule rule);

        /** Sends a request without a body and reports its response once. Returns what cancels it. */
        Runnable sendSubrequest(RoutePlan plan, String head, long timeoutNanos, Consumer<SubrequestResponse> listener);
    }

    private static final HeaderName ORIGIN = HeaderName.of("Origin");

    private final Worker worker;
    private final Owner owner;

    private @Nullable RoutePlan plan;
    private @Nullable RequestHead head;
    private @Nullable Client client;
    private @Nullable AccessRecord record;
    private @Nullable Pause pause;
    private boolean trusted;
    private @Nullable Client realClient;
    private @Nullable String user;
    private @Nullable String origin;
    private boolean authenticated;
    private Map<String, String> claims = Map.of();
    private @Nullable List<String> responseCookies;
    private @Nullable EndActions endActions;
    private @Nullable Deque<ResponseReview> reviews;
    private int heldBytes;
    private @Nullable FastCgiParams fastCgiParams;
    private @Nullable RequestHead backendHead;

    /** The value of {@link #nextFilter} when {@link #backendHead} was made. */
    private int backendHeadFilter;

    /** The headers from this index on were added by header edits. */
    private int firstEdit;

    /** The index of the plan's next request filter. */
    int nextFilter;

    /** See {@link #respondAnonymously}. */
    @Nullable
    LocalResponse anonymousResponse;

    public Request(Worker worker, Owner owner) {
        this.worker = worker;
        this.owner = owner;
    }

    /** Starts the next request. {@code head} is null if it could not be parsed, {@code record} if it is not logged. */
    public void begin(
            RoutePlan plan, @Nullable RequestHead head, Client client, boolean trusted, @Nullable AccessRecord record) {
        this.plan = plan;
        this.head = head;
        this.client = client;
        this.trusted = trusted;
        this.record = record;
        nextFilter = 0;
        anonymousResponse = null;
        origin = null;
        backendHead = null;
        firstEdit = Integer.MAX_VALUE;
        realClient = null;
        user = null;
        authenticated = false;
        claims = Map.of();
        responseCookies = null;
        fastCgiParams = null;
        reviews = null;
        if (record != null && record.wantsRealClient()) {
            record.realClient(realClient());
        }
        if (record != null && record.wantsScheme()) {
            record.scheme(scheme());
        }
    }

    /** The head goes back to its pool, so no further request filter runs. Cancels a pause. */
    public void releaseHead() {
        head = null;
        backendHead = null;
        Pause cancelled = pause;
        if (cancelled != null) {
            pause = null;
            cancelled.cancel();
        }
    }

    /** Has {@code action} called once with {@code argument}, however the request ends. A tunnel is part of it. */
    public void onEnd(LongConsumer action, long argument) {
        if (endActions == null) {
            endActions = new EndActions();
        }
        endActions.add(action, argument);
    }

    /** Counts memory that a policy keeps for this request, until it ends. A negative number releases some earlier. */
    public void hold(int bytes) {
        heldBytes += bytes;
        worker.memory().noteGrowth(Math.max(0, bytes));
    }

    public int heldBytes() {
        return heldBytes + (backendHead == null ? 0 : backendHead.heldBytes());
    }

    /** The request is over. A second call does nothing. */
    public void end() {
        heldBytes = 0;
        backendHead = null;
        fastCgiParams = null;
        reviews = null;
        if (endActions != null) {
            endActions.run();
        }
    }

    public RoutePlan plan() {
        return requireNonNull(plan);
    }

    /** False only in a response filter: for a request that could not be parsed, or an error after the response began. */
    public boolean hasHead() {
        return head != null;
    }

    public RequestHead head() {
        return requireNonNull(head);
    }

    public Client client() {
        return requireNonNull(client);
    }

    /** Whether the client is a trusted proxy. */
    public boolean trusted() {
        return trusted;
    }

    /** Whether the listener has trusted proxies, and the client is none of them. */
    boolean bypassesProxies() {
        return !trusted && owner.hasTrustedProxies();
    }

    /** The client behind trusted proxies, or else {@link #client}. Use only its address. */
    public Client realClient() {
        if (!trusted) {
            return client();
        }
        if (realClient == null) {
            realClient = head == null ? client() : RealClient.behind(client(), head, owner.trustedProxies());
        }
        return realClient;
    }

    /** Whether the original client used TLS, here or at a trusted proxy. */
    public boolean secure() {
        return client().secure() || (trusted && head != null && owner.forwardedSecure());
    }

    /** The scheme that a trusted proxy reports, or else that of the connection. Header edits do not change it. */
    public Scheme scheme() {
        Scheme own = Scheme.of(client().secure());
        return trusted && head != null ? owner.forwardedScheme(head, own) : own;
    }

    /** The Origin header as it was at the first call, so that later edits do not change it. Empty for none. */
    public String origin() {
        if (origin == null) {
            origin = head == null ? "" : head.list(ORIGIN);
        }
        return origin;
    }

    /** Has {@code response} sent in place of the action. Only filters that {@link RequestFilter#guardsAnonymous} still run. */
    public void respondAnonymously(LocalResponse response) {
        anonymousResponse = response;
    }

    /** The authenticated user, one character for each byte. */
    public @Nullable String user() {
        return user;
    }

    /** Whether a policy has verified who sent the request, even if it did not learn a name. */
    public boolean authenticated() {
        return authenticated;
    }

    public void markAuthenticated() {
        authenticated = true;
    }

    public void setUser(String name) {
        authenticated = true;
        user = name;
        if (record != null) {
            record.user(name);
        }
    }

    /** A claim of the verified token as text, one character for each byte. Null if there is no such claim or token. */
    public @Nullable String claim(String name) {
        return claims.get(name);
    }

    /** All claims of the verified token. The map does not change. */
    public Map<String, String> claims() {
        return claims;
    }

    /** Sets the claims of a verified token. The map must not change, and its values must be valid in a header. */
    public void setClaims(Map<String, String> verified) {
        authenticated = true;
        claims = verified;
        if (record != null) {
            record.claims(verified);
        }
    }

    /** The parameters of the script that its action has chosen; null for none. */
    public @Nullable FastCgiParams fastCgiParams() {
        return fastCgiParams;
    }

    public void setFastCgiParams(@Nullable FastCgiParams params) {
        fastCgiParams = params;
    }

    /** For an action that continues: applies the rate and concurrency limits of other routes first. */
    public Decision continueWithLimitsOf(Collection<RoutePlan> others) {
        plan = plan().withFinalLimits(others);
        return plan.filter(this);
    }

    /** Adds a Set-Cookie header to whatever response the request gets. */
    public void addResponseCookie(String value) {
        if (responseCookies == null) {
            responseCookies = new ArrayList<>();
        }
        responseCookies.add(value);
    }

    /** Null if there are none. */
    public @Nullable List<String> responseCookies() {
        return responseCookies;
    }

    /** Has the response reviewed after all response filters, and before the reviews that were added earlier. */
    public void reviewResponse(ResponseReview review) {
        if (reviews == null) {
            reviews = new ArrayDeque<>(2);
        }
        reviews.addFirst(review);
    }

    /** Removes the reviews and returns them in the order in which they run; null if there are none. */
    public @Nullable Deque<ResponseReview> takeReviews() {
        Deque<ResponseReview> taken = reviews;
        reviews = null;
        return taken;
    }

    public Worker worker() {
        return worker;
    }

    /** The index in {@link #head} of the first header with this name, or -1. */
    public int find(HeaderName name) {
        return head == null ? -1 : head.find(name);
    }

    /** The value of the first header with this name, one character for each byte. */
    public @Nullable String header(HeaderName name) {
        int field = find(name);
        return field < 0 ? null : head().value(field);
    }

    public void addHeader(HeaderName name, String value) {
        backendHead = null;
        head().add(name, value);
    }

    /** Removes all headers with this name or an alias of it, also from the view of later filters and variables. */
    public void removeHeader(HeaderName name) {
        backendHead = null;
        RequestHead edited = head();
        for (int field = 0; field < edited.fieldCount(); field++) {
            if (name.matchesAlias(edited, field)) {
                edited.erase(field);
            }
        }
        edited.suppress(name.kind());
    }

    /** Applies the route's header edits to a copy of the head, and leaves the head itself as it is. */
    public void editCopy(RequestHead copy) {
        RequestHead original = head;
        head = copy;
        try {
            plan().forwarding().edit(this);
        } finally {
            head = original;
            firstEdit = Integer.MAX_VALUE;
        }
    }

    /** A copy of the head with the headers that a backend would get if the route had no edits of its own. */
    public RequestHead backendHead() {
        if (backendHead != null && backendHeadFilter == nextFilter) {
            return backendHead;
        }
        RequestHead original = head();
        int originalFirstEdit = firstEdit;
        RequestHead copy = original.copy();
        backendHead = copy;
        backendHeadFilter = nextFilter;
        head = copy;
        firstEdit = Math.min(firstEdit, copy.fieldCount());
        try {
            plan().forwarding().edits().forEach(edit -> edit.preview(this));
            owner.previewForwarding(copy);
        } finally {
            head = original;
            firstEdit = originalFirstEdit;
        }
        return copy;
    }

    /** Header edits follow, which variables do not see. */
    void beginEdits() {
        firstEdit = head().fieldCount();
    }

    /** Like {@link #find}, but as it was before header edits, and also for headers that are not forwarded. */
    public int findUnedited(HeaderName name) {
        for (int field = 0; head != null && field < Math.min(firstEdit, head.fieldCount()); field++) {
            if (name.matches(head, field)) {
                return field;
            }
        }
        return -1;
    }

    public Owner owner() {
        return owner;
    }

    @Nullable
    AccessRecord logRecord() {
        return record;
    }

    /** Counts what a policy did, and adds it to the request's line in the access log. */
    public void record(PolicyCounter counter) {
        record(counter, null);
    }

    /** The reason is one fixed word, never a client's text. If the policy refuses the request, it is also logged. */
    public void record(PolicyCounter counter, @Nullable String reason) {
        owner.onPolicy(counter, reason);
        counter.increment();
        if (record != null) {
            record.policy(counter.label());
        }
    }

    void countBan() {
        owner.onBan();
    }

    /** Makes the pause that the calling filter returns. The client gets 504 if it lasts longer than the timeout. */
    public Pause pause(long timeoutNanos) {
        Pause started = new Pause(this, timeoutNanos);
        pause = started;
        return started;
    }

    /**
     * Makes a pause that sends a request to the pool of {@code plan}, and ends with the decision of {@code next}.
     *
     * @param head a complete HTTP/1.1 request head without a body, one character for each byte
     */
    public Pause subrequest(
            RoutePlan plan, String head, long timeoutNanos, BiFunction<Request, SubrequestResponse, Decision> next) {
        // The subrequest's own timeout comes first, so that the policy sees it.
        Pause started = pause(2 * timeoutNanos + TimeUnit.SECONDS.toNanos(1));
        started.onCancel(owner.sendSubrequest(
                plan, head, timeoutNanos, response -> started.resume(request -> next.apply(request, response))));
        return started;
    }

    /** Ends a pause by running {@code next}. Returns false if the request no longer waits for it. */
    boolean resume(Pause ended, RequestFilter next) {
        if (!ended.equals(pause)) {
            return false;
        }
        pause = null;
        Decision decision;
        try {
            decision = next.apply(this);
            if (decision == Decision.CONTINUE) {
                decision = plan().filter(this);
            }
        } catch (RuntimeException fault) {
            owner.onFault(fault);
            return true;
        }
        owner.onResumed(decision);
        return true;
    }
}
