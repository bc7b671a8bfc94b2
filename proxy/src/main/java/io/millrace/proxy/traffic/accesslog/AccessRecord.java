package io.millrace.proxy.traffic.accesslog;

import io.millrace.proxy.backend.pool.AffinityOutcome;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.policy.Scheme;
import io.millrace.proxy.config.value.EndpointAddress;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ShortText;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * What is known of one exchange or connection, gathered while it goes on.
 *
 * <p>Threading: one worker. Limits: of each text that the client has sent at most
 * {@value #MAX_TEXT_BYTES} bytes are kept. Ownership: reused by who has it, from {@link #begin} to {@link #begin}.
 */
public final class AccessRecord {

    /** What is spoken with the client. */
    public enum Spoken {
        HTTP_1_0("HTTP/1.0"),
        HTTP_1_1("HTTP/1.1"),
        HTTP_2("HTTP/2.0"),
        HTTP_3("HTTP/3.0"),
        TCP("tcp"),
        UDP("udp");

        private final byte[] word;

        Spoken(String word) {
            this.word = LineFormat.ascii(word);
        }

        byte[] word() {
            return word;
        }

        public String text() {
            return new String(word, StandardCharsets.US_ASCII);
        }

        /** Whether one connection carries several requests at once. */
        public boolean multiplexed() {
            return this == HTTP_2 || this == HTTP_3;
        }

        boolean http() {
            return this != TCP && this != UDP;
        }
    }

    /** As much as nginx and HAProxy allow for a whole request line by default is 8 KB; nobody reads so much of it in a log. */
    public static final int MAX_TEXT_BYTES = 2048;

    static final int METHOD = 0;
    static final int TARGET = 1;
    static final int HOST = 2;
    static final int FIRST_FIELD = 3;

    /*
     * The texts of a request lie one behind the other; `ends` says where each ends. What of the path is before its query ends at
     * `pathEnd`. A text that the request does not have is marked in `missing`.
     */
    private byte[] text = new byte[256];
    private int[] ends = new int[FIRST_FIELD + 4];
    private boolean[] missing = new boolean[FIRST_FIELD + 4];
    private int texts;
    int pathEnd;
    private boolean wantsRealClient;
    private boolean wantsScheme;

    Client client;
    Client realClient;
    Scheme schemeOrNull;
    int listenerPort;
    String userOrNull;
    Map<String, String> claims = Map.of();
    Spoken spoken;
    Course course;
    long datagramsIn;
    long datagramsOut;
    String routeOrNull;
    final List<String> policies = new ArrayList<>(0);
    String poolOrNull;
    Endpoint endpointOrNull;

    /** The address that was connected to; valid with an endpoint. */
    byte[] endpointText;

    int tier;
    AffinityOutcome affinityOrNull;
    String ended;
    String failureOrNull;
    String reasonOrNull;
    String droppedHeadersOrNull;
    boolean ownRequestId;
    boolean theirRequestId;
    long requestIdHigh;
    long requestIdLow;
    byte[] traceparentOrNull;

    /**
     * Begins with nothing known but who it is.
     *
     * @param numbers of it, which are read when the line is written
     */
    public void begin(Client from, Spoken protocol, Course numbers) {
        client = from;
        realClient = from;
        wantsRealClient = false;
        wantsScheme = false;
        schemeOrNull = null;
        listenerPort = 0;
        userOrNull = null;
        claims = Map.of();
        spoken = protocol;
        course = numbers;
        texts = 0;
        pathEnd = 0;
        routeOrNull = null;
        policies.clear();
        poolOrNull = null;
        endpointOrNull = null;
        affinityOrNull = null;
        failureOrNull = null;
        reasonOrNull = null;
        droppedHeadersOrNull = null;
        ownRequestId = false;
        theirRequestId = false;
        traceparentOrNull = null;
    }

    /** Keeps the request: its method, target and host, and the first of each of the named fields that it has. */
    public void request(RequestHead head, LineFormat format) {
        List<byte[]> names = format.fieldNames();
        wantsRealClient = format.showsRealClient();
        wantsScheme = format.showsScheme();
        keepListenerPort(format);
        makeRoom(FIRST_FIELD + names.size());
        texts = 0;
        keep(head.bytes(), head.methodStart(), head.methodEnd());
        int targetAt = METHOD + 1 == texts ? ends[METHOD] : 0;
        keep(head.bytes(), head.targetStart(), head.targetEnd());
        pathEnd = Math.min(targetAt + head.pathEnd() - head.targetStart(), ends[TARGET]);
        keep(head.bytes(), head.hostStart(), head.hostEnd());
        for (int name = 0; name < names.size(); name++) {
            int field = fieldOrNone(head, names.get(name));
            if (field < 0) {
                keepNothing();
            } else {
                keep(head.bytes(), head.valueStart(field), head.valueEnd(field));
            }
        }
    }

    private static int fieldOrNone(RequestHead head, byte[] lowerCase) {
        if (!head.mayHaveNameOfLength(lowerCase.length)) {
            return -1;
        }
        for (int field = 0; field < head.fieldCount(); field++) {
            if (ShortText.equalAnyCase(lowerCase, head.bytes(), head.nameStart(field), head.nameEnd(field))
                    && !head.dropped(field)) {
                return field;
            }
        }
        return -1;
    }

    void makeRoom(int count) {
        if (ends.length < count) {
            ends = Arrays.copyOf(ends, count);
            missing = Arrays.copyOf(missing, count);
        }
    }

    void keep(byte[] bytes, int from, int to) {
        int start = texts == 0 ? 0 : ends[texts - 1];
        int length = Math.min(to - from, MAX_TEXT_BYTES);
        if (start + length > text.length) {
            text = Arrays.copyOf(text, Math.max(2 * text.length, start + length));
        }
        System.arraycopy(bytes, from, text, start, length);
        missing[texts] = length == 0;
        ends[texts++] = start + length;
    }

    private void keepNothing() {
        missing[texts] = true;
        ends[texts] = ends[texts - 1];
        texts++;
    }

    /** The id that the request is sent on with, where it is of this node's making. */
    public void requestId(long high, long low) {
        ownRequestId = true;
        requestIdHigh = high;
        requestIdLow = low;
    }

    /** An estimate of its heap. */
    public int heldBytes() {
        return 256 + text.length;
    }

    /** The request is sent on with the id that it came with. */
    public void theirRequestId() {
        theirRequestId = true;
    }

    /** The traceparent that the request is sent on with, where it is of this node's making. Ownership: not to change before the line is written. */
    public void traceparent(byte[] ascii) {
        traceparentOrNull = ascii;
    }

    /** How many datagrams went each way, where it is a flow of them. */
    public void datagrams(long in, long out) {
        datagramsIn = in;
        datagramsOut = out;
    }

    /** Whether the line shows {@link #realClient}. */
    public boolean wantsRealClient() {
        return wantsRealClient;
    }

    /** The client behind trusted proxies. */
    public void realClient(Client real) {
        realClient = real;
    }

    /** Whether the line shows {@link #scheme}. */
    public boolean wantsScheme() {
        return wantsScheme;
    }

    public void scheme(Scheme scheme) {
        schemeOrNull = scheme;
    }

    /** Keeps the port if the line shows it, since the client's socket may be closed by then. */
    public void keepListenerPort(LineFormat format) {
        listenerPort = format.showsListenerPort() ? client.listenerPort() : 0;
    }

    /** The authenticated user, one character for each byte. */
    public void user(String name) {
        userOrNull = name;
    }

    /** The claims of the verified token, one character for each byte. */
    public void claims(Map<String, String> verified) {
        claims = verified;
    }

    /** The route's name in metrics. */
    public void route(String label) {
        routeOrNull = label;
    }

    /** Adds what a policy did, as {@code policy:outcome}. */
    public void policy(String label) {
        policies.add(label);
    }

    /** A detail of the failure; null for none. */
    public void reason(String word) {
        reasonOrNull = word;
    }

    /** Entries of the form {@code name:reason}. */
    public void droppedHeaders(List<String> entries) {
        droppedHeadersOrNull = entries.isEmpty() ? null : String.join(",", entries);
    }

    public List<String> droppedHeaders() {
        return droppedHeadersOrNull == null ? List.of() : List.of(droppedHeadersOrNull.split(","));
    }

    /** The pool that it goes to. */
    public void pool(String name) {
        poolOrNull = name;
    }

    /** The endpoint that has it now, and its tier in the pool. */
    public void endpoint(Endpoint endpoint, int tierInPool) {
        endpointOrNull = endpoint;
        endpointText = endpoint.lacksPort()
                ? EndpointAddress.text(EndpointAddress.at(endpoint.address(), client.listenerPort()))
                        .getBytes(StandardCharsets.US_ASCII)
                : endpoint.addressText();
        tier = tierInPool;
    }

    /** What has become of the tie between the client and its endpoint; null for nothing. */
    public void affinity(AffinityOutcome outcome) {
        affinityOrNull = outcome;
    }

    /**
     * The end of it.
     *
     * @param who as {@link Ending} has it
     * @param failure in one word; null for none
     */
    public void end(String who, String failure) {
        ended = who;
        failureOrNull = failure;
    }

    // ---- for the line

    boolean has(int slot) {
        return slot < texts && !missing[slot];
    }

    byte[] text() {
        return text;
    }

    int textLength() {
        return start(texts);
    }

    int start(int slot) {
        return slot == 0 ? 0 : ends[slot - 1];
    }

    int end(int slot) {
        return ends[slot];
    }

    int pathEnd() {
        return pathEnd;
    }
}
