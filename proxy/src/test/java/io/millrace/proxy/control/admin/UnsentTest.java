package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.AdminConfig;
import io.millrace.proxy.control.admin.AdminServer.Crew;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class UnsentTest {

    private static final String SMALL = "/health";
    private static final String LARGE = "/console/plex-400.woff2";

    private final Unsent unsent = new Unsent();
    private final AdminServer server = new AdminServer(
            new Crew(null, null, null, null, null, null, null, null, unsent, null),
            List.of(Route.get(SMALL, "", String.class, call -> Answer.json("up"))
                    .openToAll()),
            new Access(new AdminConfig(new InetSocketAddress("127.0.0.1", 9900), null, null, null), null, null));

    /** A client that takes nothing of its answer, until he is told to. */
    private final class SlowReader extends ChannelOutboundHandlerAdapter {

        private final EmbeddedChannel channel =
                new EmbeddedChannel(this, new AdminConnection(server, new ConnectionLimit(1)));
        private FullHttpResponse answer;
        private ChannelPromise written;

        SlowReader(String path) {
            DefaultFullHttpRequest request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, path);
            request.headers().set(HttpHeaderNames.HOST, "localhost");
            channel.writeInbound(request);
        }

        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            answer = (FullHttpResponse) message;
            written = promise;
        }

        int status() {
            return answer.status().code();
        }
    }

    @Test
    void slowReadersHoldSoMuchAndHealthChecksAreAnsweredStill() {
        SlowReader leaves = new SlowReader(LARGE);
        SlowReader takes = new SlowReader(LARGE);
        int size = takes.answer.content().readableBytes();
        for (int held = 3 * size; held <= Unsent.MOST; held += size) {
            assertThat(new SlowReader(LARGE).status()).isEqualTo(200);
        }
        assertThat(new SlowReader(LARGE).status()).isEqualTo(503);
        assertThat(new SlowReader(SMALL).status()).isEqualTo(200);
        leaves.written.setFailure(new IOException("the client left"));
        takes.written.setSuccess();
        assertThat(new SlowReader(LARGE).status()).isEqualTo(200);
    }

    @Test
    void anAnswerAloneMayBeOfAnySize() {
        assertThat(unsent.hasRoomFor(Unsent.MOST + 1)).isTrue();
        new SlowReader(SMALL);
        assertThat(unsent.hasRoomFor(Unsent.MOST + 1)).isFalse();
    }
}
