package io.millrace.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.millrace.proxy.traffic.http.BondBenchmark;
import io.millrace.proxy.traffic.wire.ChunkReader;
import io.millrace.proxy.traffic.wire.TrailerRule;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What runs for every request or tick and must leave nothing to the collector, by the JVM's own count of what a thread allocates. */
@ExtendWith(WithoutLeakDetection.class)
@Tag("lab")
class NoAllocationTest {

    private static final int OPERATIONS = 2_000;
    private static final int MOST_ROUNDS = 20;

    private static final PickBenchmark PICK = new PickBenchmark();
    private static final BondBenchmark BOND = new BondBenchmark();
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    @BeforeAll
    static void open() {
        PICK.open();
        BOND.open();
    }

    @AfterAll
    static void close() {
        PICK.close();
        BOND.close();
    }

    static Stream<Named<Runnable>> operations() {
        HeadReaderBenchmark read = new HeadReaderBenchmark();
        RouteTableBenchmark routes = new RouteTableBenchmark();
        routes.build();
        SessionSyncBenchmark sessions = new SessionSyncBenchmark();
        sessions.size = 1 << 10;
        sessions.fill();
        return Stream.of(
                Named.of("a bare request is read", read::bareRequest),
                Named.of("a browser's request is read", read::browserRequest),
                Named.of("a browser's request is read in pieces", read::browserRequestInPieces),
                Named.of("an upload's head is read", read::uploadRequest),
                Named.of("an answer is read", read::fileResponse),
                Named.of("a chunked body is read", chunkedBody("")),
                Named.of("a chunked body with trailers is read", chunkedBody("X-Rows: 8\r\n")),
                Named.of("a host is routed", routes::exactHost),
                Named.of("a wildcard host is routed", routes::wildcardHost),
                Named.of("the rest is routed", routes::otherHost),
                Named.of("an endpoint is picked", PICK::twoHundredDifferentWeights),
                Named.of("an endpoint of two tiers is picked", PICK::twoTiersSharing70To30),
                Named.of("another endpoint is picked", PICK::oneTried),
                Named.of("the better of two is picked", PICK::leastRequest),
                Named.of("the quicker of two is picked", PICK::peakEwma),
                Named.of("the least busy one is picked", PICK::leastConnections),
                Named.of("a table is asked", PICK::maglev),
                Named.of("lots are cast", PICK::rendezvous),
                Named.of("the first one is picked", PICK::firstAvailable),
                Named.of("a client goes where it is bound", BOND::bound),
                Named.of("a forged cookie is ignored", BOND::forged),
                Named.of("a session is looked up", sessions::lookUp),
                Named.of("a session is published", sessions::publish),
                Named.of("a session is assigned", sessions::assign),
                Named.of("a cookie is hashed", sessions::hashOfACookie),
                Named.of("sessions are read", sessions::decode));
    }

    private static Runnable chunkedBody(String trailers) {
        byte[] body = ("2\r\nok\r\n".repeat(8) + "0\r\n" + trailers + "\r\n").getBytes(StandardCharsets.US_ASCII);
        ChunkReader reader = new ChunkReader(TrailerRule.OF_REQUEST);
        return () -> {
            reader.reset(4096, 100);
            for (int at = 0; !reader.complete(); at++) {
                if (reader.inData()) {
                    reader.dataConsumed(1);
                } else {
                    reader.step(body[at]);
                }
            }
        };
    }

    @ParameterizedTest
    @MethodSource("operations")
    void leavesNothingBehindWhen(Runnable operation) {
        long fewest = Long.MAX_VALUE;
        // The first rounds load classes and may grow what is kept.
        for (int round = 0; round < MOST_ROUNDS && fewest >= OPERATIONS; round++) {
            fewest = Math.min(fewest, allocatedBytes(operation));
        }
        assertThat(fewest)
                .as("bytes allocated by %d operations (expected: less than one each)", OPERATIONS)
                .isLessThan(OPERATIONS);
    }

    private static long allocatedBytes(Runnable operation) {
        long thread = Thread.currentThread().threadId();
        long before = THREADS.getThreadAllocatedBytes(thread);
        for (int i = 0; i < OPERATIONS; i++) {
            operation.run();
        }
        return THREADS.getThreadAllocatedBytes(thread) - before;
    }
}
