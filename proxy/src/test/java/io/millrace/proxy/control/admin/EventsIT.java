package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.CleanState;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Events as they happen, and those that a client has missed. */
@ExtendWith(CleanState.class)
@Tag("lab")
class EventsIT {

    @TempDir
    private Path folder;

    @AutoClose
    private AdminNode node;

    @BeforeEach
    void start() throws Exception {
        node = AdminNode.start(folder, text(1));
    }

    private static String text(int weight) {
        return """
                admin: { bind: 127.0.0.1:0 }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: app } ]
                pools: [ { name: app, zones: [ { name: a, endpoints: [ { address: 127.0.0.1:9, weight: %d } ] } ] } ]
                """.formatted(weight);
    }

    private void reloadWithWeight(int weight) throws Exception {
        node.edit(text(weight));
        assertThat(node.reloads().reload().problems()).isEmpty();
    }

    @Test
    void aClientIsToldWhatHappensAndAfterwardsWhatItMissed() throws Exception {
        String last;
        try (EventReader events = EventReader.open(node, "/events", "")) {
            reloadWithWeight(2);
            JsonNode event = events.await(each -> each.at("/after").asString().equals("READY weight 2"));
            assertThat(event.at("/event").asString()).isEqualTo("ADMIN_CHANGED");
            last = events.id();
        }
        reloadWithWeight(3);
        try (EventReader events = EventReader.open(node, "/events", "Last-Event-ID: " + last + "\r\n")) {
            assertThat(events.await(each -> true).at("/after").asString()).isEqualTo("READY weight 3");
            reloadWithWeight(4);
            assertThat(events.await(each -> true).at("/after").asString()).isEqualTo("READY weight 4");
        }
    }

    @Test
    void anIdOfAnotherProcessMeansThatNothingIsKnown() throws Exception {
        reloadWithWeight(2);
        try (EventReader events = EventReader.open(node, "/events", "Last-Event-ID: another-999\r\n")) {
            assertThat(events.await(each -> true).at("/sequence").asInt()).isOne();
        }
    }

    @Test
    void theRingCanBeReadInParts() throws Exception {
        reloadWithWeight(2);
        reloadWithWeight(3);
        assertThat(node.json("/events").at("/events").size()).isEqualTo(2);
        assertThat(node.json("/events?after=1").at("/events/0/sequence").asInt())
                .isEqualTo(2);
        assertThat(node.json("/events?limit=1").at("/events/0/sequence").asInt())
                .isEqualTo(2);
    }
}
