package io.millrace.proxy.control.decision;

import io.millrace.proxy.control.store.VersionedJson;
import java.io.IOException;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * One kind of query that a node can send to the nodes of its cluster, itself included.
 *
 * <p>Threading: any thread that may wait. A call takes up to 1.5 s if a peer does not reply.
 */
@NullMarked
public final class ClusterCall<Q extends Record, R extends Record> {

    /** Why a node gave no reply. After a timeout or a failure, it may have acted all the same. */
    public enum NoReply {
        UNREACHABLE("it is unreachable"),
        TIMEOUT("it did not reply in time"),
        TOO_OLD("its release is too old for this; upgrade it"),
        FAILED("it failed; see its log");

        private final String text;

        NoReply(String text) {
            this.text = text;
        }

        /** The reason, to follow the node's name and a colon. */
        public String text() {
            return text;
        }
    }

    /** The result of a call. Each node that was asked is in one of the maps, under its name. */
    public record Replies<R>(SortedMap<String, R> byNode, SortedMap<String, NoReply> missing) {}

    private final ClusterCalls calls;
    private final String name;
    private final Class<Q> queryType;
    private final Class<R> replyType;
    private final Function<Q, R> handler;

    ClusterCall(ClusterCalls calls, String name, Class<Q> query, Class<R> reply, Function<Q, R> handler) {
        this.calls = calls;
        this.name = name;
        this.queryType = query;
        this.replyType = reply;
        this.handler = handler;
    }

    /** This node and the peers that it has seen lately. */
    public Set<String> nodes() {
        return calls.nodes();
    }

    /** Asks all {@link #nodes}. */
    public Replies<R> askAll(Q query) {
        return ask(nodes(), query);
    }

    /** Runs the handler at most once on each of these nodes. An interrupt ends the wait, and stays set. */
    public Replies<R> ask(Set<String> nodes, Q query) {
        Replies<R> result = new Replies<>(new TreeMap<>(), new TreeMap<>());
        Replies<byte[]> ofPeers = calls.ask(name, nodes, json(queryType).write(query), () -> {
            result.byNode().put(calls.node(), handler.apply(query));
        });
        result.missing().putAll(ofPeers.missing());
        ofPeers.byNode().forEach((node, reply) -> {
            try {
                result.byNode().put(node, json(replyType).read(reply));
            } catch (IOException damaged) {
                result.missing().put(node, NoReply.FAILED);
            }
        });
        return result;
    }

    byte[] serve(byte[] query) throws IOException {
        return json(replyType).write(handler.apply(json(queryType).read(query)));
    }

    /** Made for each use, so that a node that registers a call does not load the JSON library at its start. */
    private static <T extends Record> VersionedJson<T> json(Class<T> type) {
        return new VersionedJson<>(1, type);
    }
}
