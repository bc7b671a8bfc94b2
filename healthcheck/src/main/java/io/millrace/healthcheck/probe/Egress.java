package io.millrace.healthcheck.probe;

import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetAddress;
import org.jspecify.annotations.NullMarked;

/** Sends probes over one link of this machine. Implementations are values: equal ones send the same way. */
@NullMarked
public interface Egress {

    /** The name of the link. */
    String link();

    /** Binds a TCP or UDP channel that is about to connect. Throws if the link's address or interface is gone. */
    void bind(Channel channel) throws IOException;

    /** Sends one ICMP echo request and returns whether the reply came in time. Blocks, so it runs on a helper thread. */
    boolean ping(InetAddress destination, int waitMillis) throws IOException;
}
