package io.millrace.proxy.stats.metrics;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;

/** A scrape of a registry, without the admin API. */
public final class Scrape {
    private Scrape() {}

    public static String text(TableRegistry registry) {
        ByteBuf text = Unpooled.buffer();
        PrometheusText.write(registry, text, () -> {});
        return text.toString(StandardCharsets.UTF_8);
    }
}
