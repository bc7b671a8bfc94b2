package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpContent;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;

class ScrapesTest {
    private int count;
    private final Scrapes scrapes = new Scrapes((out, afterLine) -> ByteBufUtil.writeAscii(out, "scrape " + ++count));

    private ByteBuf send() {
        return ((Answer.Buffered) scrapes.next()).body().retainedDuplicate();
    }

    @Test
    void theBufferStaysSmallAfterALargeScrapeUntilScrapesShrink() {
        List<Integer> buffered = new ArrayList<>();
        Scrapes changing = new Scrapes((out, afterLine) -> {
            for (int line = 0; line < count; line++) {
                out.writeZero(1 << 16);
                afterLine.run();
                buffered.add(out.capacity());
            }
        });
        count = 70;
        changing.next();
        buffered.clear();
        count = 20;
        assertThat(((Answer.Large) changing.next()).body().length()).isEqualTo(20 << 16);
        assertThat(buffered).allMatch(bytes -> bytes <= CompressedBody.BLOCK_BYTES);
        assertThat(changing.next()).isInstanceOf(Answer.Buffered.class);
    }

    @Test
    void reusesTheBufferOnceItHasBeenSent() {
        ByteBuf first = send();
        byte[] array = first.array();
        first.release();

        ByteBuf second = send();

        assertThat(second.array()).isSameAs(array);
        assertThat(second.toString(StandardCharsets.US_ASCII)).isEqualTo("scrape 2");
    }

    @Test
    void aSlowClientKeepsItsScrape() {
        ByteBuf unsent = send();

        send();

        assertThat(unsent.toString(StandardCharsets.US_ASCII)).isEqualTo("scrape 1");
    }

    @Test
    void aLargeScrapeIsHeldCompressedAndSentUnchanged() {
        CRC32 written = new CRC32();
        Scrapes large = new Scrapes((out, afterLine) -> {
            for (int i = 100; i < 300; i++) {
                byte[] lines = (i + "\n").repeat(25_000).getBytes(StandardCharsets.US_ASCII);
                written.update(lines);
                out.writeBytes(lines);
                afterLine.run();
                assertThat(out.readableBytes()).isLessThanOrEqualTo(Scrapes.MAX_PLAIN_BYTES);
            }
        });
        CompressedBody body = ((Answer.Large) large.next()).body();
        assertThat(body.length()).isEqualTo(20_000_000);
        assertThat(body.heldBytes()).isLessThan(1_000_000);

        EmbeddedChannel channel = new EmbeddedChannel();
        ChannelPromise sent = channel.newPromise();
        body.send(sent);
        channel.runPendingTasks();
        CRC32 read = new CRC32();
        channel.outboundMessages()
                .forEach(each -> read.update(((HttpContent) each).content().nioBuffer()));
        channel.finishAndReleaseAll();
        assertThat(sent.isSuccess()).isTrue();
        assertThat(read.getValue()).isEqualTo(written.getValue());
    }
}
