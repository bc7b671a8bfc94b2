package io.millrace.proxy.backend.health;

import io.millrace.healthcheck.probe.Egress;
import io.millrace.proxy.net.egress.Link;
import io.millrace.proxy.net.socket.IcmpEcho;
import io.millrace.proxy.net.socket.SocketBinding;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetAddress;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** Sends probes over a link, from its first source address of the target's family. */
@NullMarked
record LinkEgress(String link, SocketBinding binding) implements Egress {

    @Override
    public void bind(Channel channel) throws IOException {
        binding.apply(channel);
    }

    @Override
    public boolean ping(InetAddress destination, BooleanSupplier wanted) throws IOException {
        return IcmpEcho.answers(binding, destination, RETRANSMISSION, wanted);
    }

    /** The link must be able to reach {@code destination}. */
    static Egress of(Link link, InetAddress destination) {
        return new LinkEgress(link.name(), link.bindings(destination).get(0));
    }
}
