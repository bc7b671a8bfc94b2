package io.millrace.healthcheck.probe;

import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** Sends probes over one link of this machine. Implementations are values: equal ones send the same way. */
@NullMarked
public interface Egress {

    /** When a probe repeats an unanswered first packet. For TCP, the kernel does so: RFC 6298, section 2.1. */
    Duration RETRANSMISSION = Duration.ofSeconds(1);

    /** The name of the link. */
    String link();

    /** Binds a TCP or UDP channel that is about to connect. Throws if the link's address or interface is gone. */
    void bind(Channel channel) throws IOException;

    /**
     * Sends an ICMP echo request every {@link #RETRANSMISSION}, and returns whether any is answered while that is
     * {@code wanted}. Blocks, so it runs on a helper thread.
     */
    boolean ping(InetAddress destination, BooleanSupplier wanted) throws IOException;
}
