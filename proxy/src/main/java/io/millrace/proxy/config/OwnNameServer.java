package io.millrace.proxy.config;

import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The DNS server of a node. The settings of a feature supply it. */
@NullMarked
public interface OwnNameServer {

    /** Where it listens, on UDP and TCP. */
    List<InetSocketAddress> binds();
}
