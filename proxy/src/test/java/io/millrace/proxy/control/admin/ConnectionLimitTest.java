package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConnectionLimitTest {

    private final ConnectionLimit limit = new ConnectionLimit(2);
    private final EmbeddedChannel server = new EmbeddedChannel(limit);

    /** TLS with a client that takes nothing: the close waits for him. */
    private static final class Stalled extends ChannelOutboundHandlerAdapter {
        @Override
        public void close(ChannelHandlerContext context, ChannelPromise promise) {}
    }

    private EmbeddedChannel connect() {
        EmbeddedChannel client = new EmbeddedChannel(new Stalled());
        server.writeInbound(client);
        limit.awaits(client);
        return client;
    }

    @Test
    void clientsThatTakeNothingGiveWayAtOnceAndOneByOne() {
        List<EmbeddedChannel> clients = Stream.generate(this::connect).limit(5).toList();
        assertThat(clients).extracting(EmbeddedChannel::isOpen).containsExactly(false, false, false, true, true);
    }
}
