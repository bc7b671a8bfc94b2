package io.millrace.proxy.control.decision;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.control.decision.ClusterCall.NoReply;
import io.millrace.proxy.control.decision.ClusterCall.Replies;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Seeds;
import io.millrace.sessionsync.shared.NodeMessages;
import io.millrace.sessionsync.shared.SharedState;
import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries every {@link ClusterCall} between the nodes. A query is sent until its reply arrives, and a node that gets
 * it again only repeats the reply. Each node reports the names of its calls, which identifies an older release.
 *
 * <p>A message is the version 1, its kind and the ID of its query, then for a query the call's name and a line feed,
 * then JSON. Threading: any thread. Limits: {@value #MAX_QUERIES} queries wait for their handler, and as many replies
 * are kept.
 */
@NullMarked
public final class ClusterCalls {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterCalls.class);

    private static final ReportTopic TOPIC = new ReportTopic(15);
    private static final byte VERSION = 1;
    private static final byte QUERY = 0;
    private static final byte REPLY = 1;
    private static final byte FAILURE = 2;
    private static final int HEADER_BYTES = 2 + Long.BYTES;

    private static final int MAX_QUERIES = 256;
    private static final Executor HANDLERS = OnDemandThread.sharedPool("millrace-cluster-call", 4, MAX_QUERIES);
    private static final long RESEND_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long REPLY_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    private record QueryId(String peer, long id) {}

    /** The content is null if the peer's handler failed. */
    private static final class Reply {
        final String peer;
        final byte @Nullable [] content;

        Reply(String peer, byte @Nullable [] content) {
            this.peer = peer;
            this.content = content;
        }
    }

    private final String node;
    private final SharedState shared;
    private final Map<String, ClusterCall<?, ?>> calls = new ConcurrentSkipListMap<>();
    private final Map<Long, BlockingQueue<Reply>> inboxes = new ConcurrentHashMap<>();
    private final SequencedMap<QueryId, CompletableFuture<byte[]>> served = new LinkedHashMap<>();

    /** Starts at random, so that no query has the ID of one of an earlier process. */
    private final AtomicLong ids = new AtomicLong(Seeds.next());

    ClusterCalls(String node, SharedState shared) {
        this.node = node;
        this.shared = shared;
        shared.messages().listen(TOPIC.number(), this::onMessage);
    }

    /**
     * Adds a call. Its query and its reply may each take about 64 KiB as JSON.
     *
     * @param name ends with the version of the records, as in {@code disconnect/1}
     * @param handler runs on a thread that may wait briefly
     */
    public synchronized <Q extends Record, R extends Record> ClusterCall<Q, R> register(
            String name, Class<Q> query, Class<R> reply, Function<Q, R> handler) {
        ClusterCall<Q, R> call = new ClusterCall<>(this, name, query, reply, handler);
        calls.put(name, call);
        TOPIC.publish(shared.reports(), String.join("\n", calls.keySet()).getBytes(UTF_8));
        return call;
    }

    String node() {
        return node;
    }

    Set<String> nodes() {
        Set<String> nodes = new HashSet<>(shared.confirmations(List.of()).keySet());
        nodes.add(node);
        return nodes;
    }

    /** Asks the peers among {@code nodes}. If this node is among them too, {@code local} runs while they work. */
    Replies<byte[]> ask(String name, Set<String> nodes, byte[] query, Runnable local) {
        Replies<byte[]> result = new Replies<>(new TreeMap<>(), new TreeMap<>());
        Set<String> awaited = new HashSet<>(nodes);
        boolean includesThisNode = awaited.remove(node);
        long id = ids.incrementAndGet();
        byte[] message = message(QUERY, id, (name + "\n").getBytes(UTF_8), query);
        BlockingQueue<Reply> inbox = new LinkedBlockingQueue<>(MAX_QUERIES);
        inboxes.put(id, inbox);
        try {
            sendToReachable(awaited, message, result);
            if (includesThisNode) {
                local.run();
            }
            long deadlineNanos = NanoClock.now() + REPLY_NANOS;
            while (!awaited.isEmpty() && NanoClock.now() - deadlineNanos < 0) {
                Reply reply = inbox.poll(Math.min(RESEND_NANOS, deadlineNanos - NanoClock.now()), TimeUnit.NANOSECONDS);
                if (reply == null) {
                    sendToReachable(awaited, message, result);
                } else if (awaited.remove(reply.peer)) {
                    if (reply.content == null) {
                        result.missing().put(reply.peer, NoReply.FAILED);
                    } else {
                        result.byNode().put(reply.peer, reply.content);
                    }
                }
            }
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        } finally {
            inboxes.remove(id);
        }
        awaited.forEach(peer -> result.missing().put(peer, lacks(peer, name) ? NoReply.TOO_OLD : NoReply.TIMEOUT));
        return result;
    }

    private void sendToReachable(Set<String> awaited, byte[] message, Replies<byte[]> result) {
        Map<String, Confirmation> peers = shared.confirmations(List.of());
        for (String peer : List.copyOf(awaited)) {
            if (peers.getOrDefault(peer, Confirmation.UNREACHABLE) == Confirmation.UNREACHABLE) {
                awaited.remove(peer);
                result.missing().put(peer, NoReply.UNREACHABLE);
            } else {
                shared.messages().send(peer, TOPIC.number(), message);
            }
        }
    }

    /** Whether a peer sends its reports, and has not named this call in them. */
    private boolean lacks(String peer, String name) {
        ByteBuffer names = TOPIC.current(shared.reports()).get(peer);
        return names == null
                ? shared.confirmations(List.of()).get(peer) == Confirmation.CONFIRMED
                : UTF_8.decode(names).toString().lines().noneMatch(name::equals);
    }

    private static byte[] message(byte kind, long id, byte[]... parts) {
        ByteBuffer message = ByteBuffer.allocate(HEADER_BYTES
                + Arrays.stream(parts).mapToInt(part -> part.length).sum());
        message.put(VERSION).put(kind).putLong(id);
        for (byte[] part : parts) {
            message.put(part);
        }
        return message.array();
    }

    /** Called by the replication thread, which must not wait. */
    private void onMessage(String peer, byte[] message) {
        if (message.length < HEADER_BYTES || message[0] != VERSION) {
            return;
        }
        long id = ByteBuffer.wrap(message).getLong(2);
        byte[] content = Arrays.copyOfRange(message, HEADER_BYTES, message.length);
        BlockingQueue<Reply> inbox = inboxes.get(id);
        if (message[1] == QUERY) {
            onQuery(new QueryId(peer, id), new String(content, UTF_8));
        } else if (inbox != null) {
            inbox.offer(new Reply(peer, message[1] == REPLY ? content : null));
        }
    }

    private synchronized void onQuery(QueryId query, String content) {
        int nameEnd = content.indexOf('\n');
        ClusterCall<?, ?> call = nameEnd < 0 ? null : calls.get(content.substring(0, nameEnd));
        CompletableFuture<byte[]> earlier = served.get(query);
        if (earlier != null && earlier.isDone()) {
            shared.messages().send(query.peer(), TOPIC.number(), earlier.join());
        }
        if (earlier != null || call == null) {
            return;
        }
        CompletableFuture<byte[]> reply = new CompletableFuture<>();
        try {
            HANDLERS.execute(() -> {
                reply.complete(serve(query, call, content.substring(nameEnd + 1)));
                shared.messages().send(query.peer(), TOPIC.number(), reply.join());
            });
        } catch (RejectedExecutionException busy) {
            // The peer sends the query again.
            return;
        }
        served.put(query, reply);
        if (served.size() > MAX_QUERIES) {
            served.pollFirstEntry();
        }
    }

    private static byte[] serve(QueryId query, ClusterCall<?, ?> call, String json) {
        try {
            byte[] reply = message(REPLY, query.id(), call.serve(json.getBytes(UTF_8)));
            if (reply.length > NodeMessages.MAX_BYTES) {
                throw new IOException(
                        "a reply of " + reply.length + " bytes (expected: at most " + NodeMessages.MAX_BYTES + ")");
            }
            return reply;
        } catch (IOException | RuntimeException failure) {
            LOG.warn("cluster: cannot serve a query of node {}: {}", query.peer(), failure.toString());
            return message(FAILURE, query.id());
        }
    }
}
