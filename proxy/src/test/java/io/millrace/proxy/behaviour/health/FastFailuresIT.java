package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One endpoint fails at once and the other one keeps what it gets, so that by load alone the first would get everything. */
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_EJECTED", "answer not passed on"})
class FastFailuresIT {
    private static final int REQUESTS = 30;
    private static final String POST = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n";
    private static final String LEAST_CONNECTIONS = "balance: least-connections";
    private static final String NO_EJECTION = "ejection: off";

    @ParameterizedTest
    @ValueSource(strings = {"500", "503", "404", "429", "reset", "malformed"})
    void overHttp1(String failure) throws Exception {
        BackendScript script = switch (failure) {
            case "reset" ->
                connection -> {
                    connection.requestOrNull();
                    connection.reset();
                };
            case "malformed" -> BackendScript.once("HTTP/1.1 200 OK\r\nno colon\r\n\r\n");
            default -> BackendScript.http(request -> "HTTP/1.1 " + failure + " No\r\nContent-Length: 0\r\n\r\n");
        };
        try (RecordingBackend failing = RecordingBackend.start(script);
                RecordingBackend busy = RecordingBackend.start(BackendScript.silent());
                Watched watched = Watched.startAlone(Setup.http(
                        List.of(), List.of(LEAST_CONNECTIONS, NO_EJECTION), failing.address(), busy.address()))) {
            assertFairShare(
                    watched,
                    watched.node().web(),
                    POST,
                    () -> busy.connections().size());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"headers", "trailers"})
    void withAGrpcStatusIn(String part) throws Exception {
        Http2Backend.Script script = call -> {
            if (part.equals("headers")) {
                call.head(true, ":status", "200", "content-type", "application/grpc", "grpc-status", "14");
            } else {
                call.head(false, ":status", "200", "content-type", "application/grpc")
                        .head(true, "grpc-message", "broken", "grpc-status", "13");
            }
        };
        List<String> lines = List.of(LEAST_CONNECTIONS, NO_EJECTION, "upstream-protocol: h2");
        try (Http2Backend failing = Http2Backend.start(script);
                Http2Backend busy = Http2Backend.start(call -> {});
                Watched watched = Watched.startAlone(Setup.http(List.of(), lines, failing.address(), busy.address()))) {
            assertFairShare(
                    watched, watched.node().web(), POST, () -> busy.calls().size());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "421 too many connections\r\n"})
    void overTcpAfterTheGreeting(String greeting) throws Exception {
        try (RecordingBackend failing = RecordingBackend.start(connection -> connection.send(greeting));
                RecordingBackend busy = RecordingBackend.start(BackendScript.silent());
                Watched watched = Watched.startAlone(Setup.tcp(failing.address(), busy.address()))) {
            assertFairShare(
                    watched,
                    watched.node().address("db"),
                    "",
                    () -> busy.connections().size());
        }
    }

    /** Sends each request once the one before has failed or has reached the busy endpoint. */
    private static void assertFairShare(Watched watched, InetSocketAddress listener, String request, IntSupplier held)
            throws IOException {
        List<RawClient> waiting = new ArrayList<>();
        try {
            for (int i = 0; i < REQUESTS; i++) {
                RawClient client = RawClient.connect(listener).send(request);
                waiting.add(client);
                while (held.getAsInt() < waiting.size()) {
                    if (!client.silentFor(2)) {
                        waiting.remove(client);
                        closeAfterFailure(watched, client, !request.isEmpty());
                    }
                }
            }
            assertThat(waiting).hasSizeGreaterThanOrEqualTo(REQUESTS / 2);
        } finally {
            for (RawClient client : waiting) {
                client.reset();
            }
        }
    }

    /** The client waits for the trailers or the backend's close: what the client ends first is no error of the endpoint. */
    private static void closeAfterFailure(Watched watched, RawClient client, boolean http) throws IOException {
        if (http) {
            awaitIdle(watched);
            client.halfClose();
        }
        client.drainTo(OutputStream.nullOutputStream());
        client.close();
        awaitIdle(watched);
    }

    private static void awaitIdle(Watched watched) {
        Await.until(
                "nothing in flight at the failing endpoint",
                () -> watched.member(0).plan().traffic().inFlight() == 0);
    }
}
