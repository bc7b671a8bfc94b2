package io.millrace.sessionsync.engine;

import static java.util.Objects.requireNonNull;

import io.millrace.sessionsync.cluster.Member;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;

/**
 * What a node is told about its engine.
 *
 * @param cluster the name that all nodes of a cluster share; others are not joined
 * @param self this node, with an incarnation of its own for each start
 * @param bind where the other nodes reach this one: the address of one machine and a port
 * @param detection how soon members are missed
 * @param tlsOrNull whose certificates are shown and believed, for both ends of a connection; null for none, on loopback only
 * @param tuning sets options that the JDK has no names for on each socket that will carry TLS, before any other thread has it
 * @param plainPeers who may be a member if there is no TLS
 */
public record EngineSettings(
        String cluster,
        Member self,
        InetSocketAddress bind,
        Detection detection,
        SSLContext tlsOrNull,
        Consumer<Socket> tuning,
        PlainPeers plainPeers) {

    /** A name is sent with each message. */
    public static final int MAXIMUM_NAME_BYTES = 128;

    /** Without TLS, any local process may be a member. */
    public EngineSettings(
            String cluster,
            Member self,
            InetSocketAddress bind,
            Detection detection,
            SSLContext tlsOrNull,
            Consumer<Socket> tuning) {
        this(cluster, self, bind, detection, tlsOrNull, tuning, PlainPeers.ANY);
    }

    public EngineSettings {
        requireNonNull(cluster, "cluster");
        requireNonNull(self, "self");
        requireNonNull(detection, "detection");
        requireNonNull(tuning, "tuning");
        requireNonNull(plainPeers, "plainPeers");
        if (bind.isUnresolved() || bind.getAddress().isAnyLocalAddress() || bind.getPort() == 0) {
            throw new IllegalArgumentException(
                    "bind: " + bind + " (expected: the address of one machine, with a port)");
        }
        if (tlsOrNull == null && !bind.getAddress().isLoopbackAddress()) {
            throw new IllegalArgumentException(
                    "bind: " + bind + " without TLS (expected: TLS, or a loopback address such as 127.0.0.1)");
        }
        if (MemberAddress.nameBytes(self).length > MAXIMUM_NAME_BYTES) {
            throw new IllegalArgumentException(
                    "name: " + self.name() + " (expected: at most " + MAXIMUM_NAME_BYTES + " bytes)");
        }
    }
}
