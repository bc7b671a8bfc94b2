package io.millrace.proxy.control.admin;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Sends a {@link Feed} to its client. At most one batch waits for a slow reader. Threading: the loop. */
@NullMarked
@SuppressWarnings("FutureReturnValueIgnored") // A failed write closes the channel.
final class FeedWriter {

    private static final long POLL_MILLIS = 100;
    private static final int POLLS_PER_HEARTBEAT = 50;
    private static final long LAST_WRITE_SECONDS = 5;

    private final Channel client;
    private final Feed feed;
    private final Unsent unsent;
    private ChannelFuture written;
    private int polls;
    private boolean ended;

    FeedWriter(Channel client, Feed feed, Unsent unsent) {
        this.client = client;
        this.feed = feed;
        this.unsent = unsent;
        this.written = client.newSucceededFuture();
    }

    void start() {
        var polling = client.eventLoop().scheduleWithFixedDelay(this::poll, 0, POLL_MILLIS, TimeUnit.MILLISECONDS);
        client.closeFuture().addListener(closed -> {
            polling.cancel(false);
            feed.end("disconnect");
        });
    }

    private void poll() {
        if (feed.ended()) {
            end("done");
        } else if (written.isDone()) {
            List<?> events = feed.take();
            if (!events.isEmpty() || ++polls % POLLS_PER_HEARTBEAT == 0) {
                write(new DefaultHttpContent(text(events)));
            }
        }
    }

    /** Sends what is left, and closes the connection. */
    void end(String reason) {
        if (!ended) {
            ended = true;
            Object last = feed.end(reason);
            List<Object> events = new ArrayList<>(feed.take());
            events.add(last);
            write(new DefaultLastHttpContent(text(events)));
            written.addListener(done -> client.close());
            client.eventLoop().schedule(() -> client.close(), LAST_WRITE_SECONDS, TimeUnit.SECONDS);
        }
    }

    private void write(DefaultHttpContent content) {
        int bytes = content.content().readableBytes();
        written = client.writeAndFlush(content);
        unsent.add(bytes, written);
    }

    private static ByteBuf text(List<?> events) {
        StringBuilder text = new StringBuilder(events.isEmpty() ? ":\n\n" : "");
        for (Object event : events) {
            text.append("data: ")
                    .append(new String(Json.bytes(event), StandardCharsets.UTF_8))
                    .append("\n\n");
        }
        return Unpooled.wrappedBuffer(text.toString().getBytes(StandardCharsets.UTF_8));
    }
}
