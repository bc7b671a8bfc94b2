package io.millrace.proxy.stats.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** A scrape of a registry, without the admin API. */
public final class Scrape {
    private Scrape() {}

    public static String text(TableRegistry registry) {
        PrometheusText text = new PrometheusText(registry, () -> {});
        try (InputStream in = text.open()) {
            byte[] bytes = in.readAllBytes();
            assertThat(text.length()).as("the announced length").isEqualTo(bytes.length);
            return new String(bytes, StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
