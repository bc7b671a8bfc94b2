package io.millrace.gtm.server;

import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The file descriptors of one bind address, as one process passes them to another.
 *
 * @param udp empty where the server cannot share its UDP sockets
 */
@NullMarked
public record DnsSockets(InetSocketAddress bound, int tcp, List<Integer> udp) {}
