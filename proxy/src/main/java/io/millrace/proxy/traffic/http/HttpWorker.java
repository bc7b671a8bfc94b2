package io.millrace.proxy.traffic.http;

import io.millrace.proxy.net.loop.Allowance;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.LogBudget;
import io.millrace.proxy.net.loop.MemoryHolder;
import io.millrace.proxy.net.loop.Seeds;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.traffic.accesslog.AccessRecord;
import io.millrace.proxy.traffic.h2.RequestText;
import io.millrace.proxy.traffic.h2.ResponseText;
import io.millrace.proxy.traffic.h2.TrailerText;
import io.millrace.proxy.traffic.policy.Response;
import io.millrace.proxy.traffic.tap.TapPoint;
import io.millrace.proxy.traffic.wire.Head;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.HeadRules.UnderscoreNames;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.millrace.proxy.traffic.wire.TrailerRule;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.SplittableRandom;
import java.util.function.Function;

/**
 * What the HTTP connections of one worker share: heads to read into, room to turn fields of HTTP/2 into text and back, and the log
 * budget for bad messages.
 *
 * <p>Threading: that worker. Limits: at most {@value #SPARE_HEADS} heads of each kind, and as many records, are kept for reuse.
 *
 * <p>Why: a head is needed from its first byte until the exchange can no longer be replayed; a connection at rest has none,
 * so that it stays small.
 */
public final class HttpWorker implements MemoryHolder {

    /**
     * From how much on the rest of a body of known length goes past memory. Two reads of the usual size: for less, the calls of a
     * splice and the read that shows its end cost what the copy does.
     */
    public static final long SPLICED_BYTES = 32 * 1024;

    private static final int SPARE_HEADS = 256;
    private static final int DISCARD_SLOTS = 256;

    /** Bounds for what backends send; not configurable, since backends are the operator's own. */
    private static final HeadRules RESPONSE_RULES = new HeadRules(64 * 1024, 1, 256, UnderscoreNames.ALLOW);

    private final Worker worker;
    private final ClientRouteRequest routeRequest = new ClientRouteRequest();
    private final ArrayDeque<RequestHead> requestHeads = new ArrayDeque<>();
    private final ArrayDeque<ResponseHead> responseHeads = new ArrayDeque<>();
    private final ArrayDeque<AccessRecord> records = new ArrayDeque<>();
    final DroppedHeaders droppedHeaders = new DroppedHeaders();
    private final LogBudget badMessageLog = new LogBudget();
    private final Allowance discardSlots = new Allowance(DISCARD_SLOTS);
    private final Course refused = new Course();
    private final RequestText requestText = new RequestText();
    private final TrailerText requestTrailers = new TrailerText(TrailerRule.OF_REQUEST);
    private final TrailerText answerTrailers = new TrailerText(TrailerRule.OF_ANSWER);
    private final ResponseText responseText = new ResponseText();
    private final Response response = new Response();
    private final RequestSample sample;
    private TapPoint taps;

    /** Shared; filled and read within one call. */
    final byte[] requestIdText = new byte[RequestId.DIGITS];

    /** What each {@link SentBody} of this worker holds, in total. */
    long keptBodyBytes;

    final UpstreamConnection.Factory upstreams;

    public HttpWorker(Worker worker, Function<HttpWorker, UpstreamConnection.Factory> protocols) {
        this.worker = worker;
        this.sample = new RequestSample(new SplittableRandom(Seeds.next()));
        this.upstreams = protocols.apply(this);
        worker.execute(() -> worker.memory().add(this));
    }

    public RequestSample sample() {
        return sample;
    }

    public TapPoint taps() {
        if (taps == null) {
            taps = TapPoint.of(worker);
        }
        return taps;
    }

    public Worker worker() {
        return worker;
    }

    ClientRouteRequest routeRequest() {
        return routeRequest;
    }

    public LogBudget badMessageLog() {
        return badMessageLog;
    }

    /** The closing connections that discard an upload. */
    public Allowance discardSlots() {
        return discardSlots;
    }

    /** The course of a request that comes to nothing. Ownership: shared; begun and reported within one call. */
    public Course refused() {
        return refused;
    }

    /** Where the fields of an HTTP/2 request become text. Ownership: shared; filled and read within one call. */
    public RequestText requestText() {
        return requestText;
    }

    /** Where the trailers of an HTTP/2 request become text. Ownership: as of {@link #requestText}. */
    public TrailerText requestTrailers() {
        return requestTrailers;
    }

    /** Where the fields of an HTTP/2 answer become text. Ownership: as of {@link #requestText}. */
    public ResponseText responseText() {
        return responseText;
    }

    /** Where the trailers of an HTTP/2 answer become text. Ownership: as of {@link #requestText}. */
    public TrailerText answerTrailers() {
        return answerTrailers;
    }

    /** What response filters see. Ownership: as of {@link #requestText}. */
    Response response() {
        return response;
    }

    /** Ownership: the caller's, until {@link #giveBack(RequestHead)}. */
    public RequestHead takeRequestHead(HeadRules rules) {
        RequestHead spare = requestHeads.pollLast();
        if (spare == null) {
            return new RequestHead(rules);
        }
        spare.reset(rules);
        return spare;
    }

    public void giveBack(RequestHead head) {
        if (requestHeads.size() < SPARE_HEADS) {
            head.reset();
            requestHeads.addLast(head);
        }
    }

    /** Ownership: the caller's, until {@link #giveBack(ResponseHead)}. */
    public ResponseHead takeResponseHead() {
        ResponseHead spare = responseHeads.pollLast();
        return spare == null ? new ResponseHead(RESPONSE_RULES) : spare;
    }

    public void giveBack(ResponseHead head) {
        if (responseHeads.size() < SPARE_HEADS) {
            head.reset();
            responseHeads.addLast(head);
        }
    }

    /** Ownership: the caller's, until {@link #giveBack(AccessRecord)}. */
    public AccessRecord takeRecord() {
        AccessRecord spare = records.pollLast();
        return spare == null ? new AccessRecord() : spare;
    }

    public void giveBack(AccessRecord record) {
        if (records.size() < SPARE_HEADS) {
            records.addLast(record);
        }
    }

    /** As {@link HeadFeed#feed}, and reports growth to the memory budget: one more byte can double a head's array. */
    public Progress feed(Head head, ByteBuf in) {
        int heldBefore = head.heldBytes();
        Progress progress = HeadFeed.feed(head, in);
        worker.memory().noteGrowth(head.heldBytes() - heldBefore);
        return progress;
    }

    @Override
    public void measure(Footprint footprint) {
        requestHeads.forEach(head -> footprint.add(head.heldBytes()));
        responseHeads.forEach(head -> footprint.add(head.heldBytes()));
        records.forEach(record -> footprint.add(record.heldBytes()));
        footprint.end(HolderState.CACHED);
    }

    @Override
    public void shed(HolderState state, long bytes) {
        requestHeads.clear();
        responseHeads.clear();
        records.clear();
    }

    public static HeadRules responseRules() {
        return RESPONSE_RULES;
    }
}
