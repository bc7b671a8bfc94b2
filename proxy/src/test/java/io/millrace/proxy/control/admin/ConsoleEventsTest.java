package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.event.Transition.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import org.junit.jupiter.api.Test;

class ConsoleEventsTest {
    @Test
    void everyKindOfEventHasItsSentence() throws IOException {
        try (InputStream file = Console.class.getResourceAsStream("console/events.js")) {
            String script = new String(file.readAllBytes(), StandardCharsets.UTF_8);
            assertThat(EnumSet.allOf(Kind.class))
                    .filteredOn(kind -> !script.contains("\n  " + kind.name() + ": "))
                    .as("kinds that events.js lacks")
                    .isEmpty();
        }
    }
}
