package io.millrace.proxy.feature.cache;

import static io.millrace.proxy.feature.cache.CachedSite.FRESH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.RawClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A client that streams a slow download from another client's request, which then ends, stalls or fails. */
@Tag("cache")
final class CacheStreamingIT {

    private static final String BODY = CachedSite.noise(1, 8 << 20);
    private static final String HEADERS = FRESH + "ETag: \"1\"\r\n";

    private CachedSite site;
    private RawClient follower;
    private BackendConnection shared;
    private int sent;

    @BeforeEach
    void beginStreaming() throws Exception {
        site = CachedSite.start("pool: app, cache: on");
        try (RawClient first = site.begin("/")) {
            shared = site.nextHeld().connection();
            follower = site.begin("/");
            shared.send("HTTP/1.1 200 OK\r\n" + HEADERS + "Content-Length: " + BODY.length() + "\r\n\r\n");
            Await.until("the follower's response begins", this::trickle);
            first.reset();
        }
    }

    private boolean trickle() {
        try {
            shared.sendSeen(BODY.substring(sent, sent + 1000));
            sent += 1000;
            return follower.unreadBytes() > 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @AfterEach
    void stop() throws IOException {
        follower.close();
        site.close();
    }

    private void assertWhole(int requests) throws IOException {
        assertThat(follower.response().text().equals(BODY)).isTrue();
        assertThat(site.requests).hasSize(requests);
    }

    @Test
    void oneRequestServesBoth() throws IOException {
        shared.send(BODY.substring(sent));
        assertWhole(1);
    }

    @Test
    void afterAStallItAsksForTheRest() throws IOException {
        site.respond(request -> Answers.ok(
                        BODY.substring(sent),
                        HEADERS + "Content-Range: "
                                + request.fields().one("Range").replace('=', ' ') + "/" + BODY.length() + "\r\n")
                .replace("200 OK", "206 Partial Content"));
        assertWhole(2);
    }

    @Test
    void afterACutItSkipsWhatItHas() throws IOException {
        site.respond(BODY, HEADERS);
        shared.halfClose();
        assertWhole(2);
    }

    @Test
    void theEndOfAPauseCancelsItsOwnRequest() throws Exception {
        BackendConnection own = site.nextHeld().connection();
        shared.send(BODY.substring(sent));
        assertWhole(2);
        Await.until("its own request ends", () -> own.seenEndingOrNull() != null);
    }

    @ParameterizedTest
    @CsvSource({"2, \"1\", public", "1, \"2\", public", "1, \"1\", private"})
    void anotherResponseIsNeverAppended(int bodySeed, String etag, String control) throws IOException {
        site.respond(
                CachedSite.noise(bodySeed, BODY.length()), "ETag: " + etag + "\r\nCache-Control: " + control + "\r\n");
        shared.halfClose();
        assertThatIOException().isThrownBy(follower::response).isNotInstanceOf(SocketTimeoutException.class);
        assertThat(site.requests).hasSize(2);
    }
}
