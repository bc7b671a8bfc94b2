package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class ScrapesTest {
    private int count;
    private final Scrapes scrapes = new Scrapes(out -> ByteBufUtil.writeAscii(out, "scrape " + ++count));

    private ByteBuf send() {
        return ((Answer.Buffered) scrapes.next()).body().retainedDuplicate();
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
}
