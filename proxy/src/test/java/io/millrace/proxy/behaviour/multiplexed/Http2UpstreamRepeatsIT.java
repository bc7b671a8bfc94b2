package io.millrace.proxy.behaviour.multiplexed;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Backend.Call;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.netty.handler.codec.http2.Http2Error;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which requests are sent once more when a backend does not answer them: none that it may have acted on, unless that is harmless. */
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_EJECTED", "PANIC_ENTERED"})
class Http2UpstreamRepeatsIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    /** What a backend does in place of an answer. */
    enum End {
        GOAWAY_WITHOUT_IT(call -> call.goAway(call.streamId() - 2, Http2Error.INTERNAL_ERROR)),
        GOAWAY_WITHOUT_IT_AND_CLOSE(call ->
                call.goAway(call.streamId() - 2, Http2Error.PROTOCOL_ERROR).cutConnection()),
        GOAWAY_WITH_IT(
                call -> call.goAway(call.streamId(), Http2Error.INTERNAL_ERROR).cutConnection()),
        GOAWAY_WITH_LATER_ONES(call ->
                call.goAway(Integer.MAX_VALUE, Http2Error.PROTOCOL_ERROR).cutConnection()),
        REFUSED_STREAM(call -> call.reset(Http2Error.REFUSED_STREAM)),
        INTERNAL_ERROR(call -> call.reset(Http2Error.INTERNAL_ERROR)),
        PROTOCOL_ERROR(call -> call.reset(Http2Error.PROTOCOL_ERROR)),
        CLOSE(Call::cutConnection),
        INTERIM_ANSWER_AND_GOAWAY_WITHOUT_IT(
                call -> call.head(false, ":status", "103").goAway(call.streamId() - 2, Http2Error.INTERNAL_ERROR));

        private final Consumer<Call> action;

        End(Consumer<Call> action) {
            this.action = action;
        }
    }

    /** Treats the second request in its way as soon as the client has said what it says at first, and answers all others. */
    private static final class Ending implements Http2Backend.Script {
        private final End end;
        private int begun;

        Ending(End end) {
            this.end = end;
        }

        @Override
        public void onHead(Call call) {
            begun++;
        }

        @Override
        public void onData(Call call, byte[] bytes) {
            onRequest(call);
        }

        @Override
        public void onRequest(Call call) {
            if (begun == 2) {
                end.action.accept(call);
            } else {
                call.ok("sound");
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        // end, statuses of: GET, GET without a budget, POST, PUT whose body has begun
        "GOAWAY_WITHOUT_IT, 200, 200, 200, 200",
        "GOAWAY_WITHOUT_IT_AND_CLOSE, 200, 200, 200, 200",
        "GOAWAY_WITH_IT, 200, 502, 502, 200",
        "GOAWAY_WITH_LATER_ONES, 200, 502, 502, 200",
        "REFUSED_STREAM, 200, 200, 200, 200",
        "INTERNAL_ERROR, 200, 502, 502, 502",
        "PROTOCOL_ERROR, 200, 502, 502, 502",
        "CLOSE, 200, 502, 502, 200",
        "INTERIM_ANSWER_AND_GOAWAY_WITHOUT_IT, 502, 502, 502, 502",
    })
    void aRequestIsSentAgainWhereNothingWasDoneOrNothingIsDoneTwice(
            End end, int get, int getWithoutBudget, int post, int putBegun) throws Exception {
        assertThat(statusAfter(end, GET, "{ min: 1 }")).isEqualTo(get);
        assertThat(statusAfter(end, GET, "{ percent: 0, min: 0 }")).isEqualTo(getWithoutBudget);
        assertThat(statusAfter(end, "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n", "{ min: 1 }"))
                .isEqualTo(post);
        assertThat(statusAfter(end, "PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 6\r\n\r\nabc", "{ min: 1 }"))
                .isEqualTo(putBegun);
    }

    /** What comes of {@code request}, the second one on a connection; the backend has got it twice only if it was answered. */
    private static int statusAfter(End end, String request, String budget) throws Exception {
        List<String> pool = List.of("upstream-protocol: h2", "retry-budget: " + budget);
        try (Http2Backend backend = Http2Backend.start(new Ending(end));
                TestNode node = TestNode.start(1, Setup.http(List.of(), pool, backend.address()))) {
            assertThat(node.exchange(GET).status()).isEqualTo(200);
            try (RawClient client = node.connect().send(request)) {
                int status = client.finalResponse("GET").status();
                assertThat(backend.calls()).hasSize(status == 200 ? 3 : 2);
                return status;
            }
        }
    }
}
