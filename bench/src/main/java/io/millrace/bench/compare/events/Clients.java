package io.millrace.bench.compare.events;

import io.millrace.bench.compare.fixture.BrowserRequest;
import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.load.HttpsClients;
import io.millrace.bench.load.NewClients;
import io.millrace.bench.load.SteadyLoad;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;

/** The load generator. New clients have a thread of lower priority, so their handshakes do not delay connected ones. */
@NullMarked
final class Clients implements AutoCloseable {
    private static final int CONNECTIONS = 128;
    private static final int CLOSED_LOOP = 32;
    private static final int BURST = 600;
    private static final int FLOOD_SECONDS = 5;
    private static final int MAX_OPEN = 8000;
    private static final List<String> BUSY_SITE = List.of(Rig.HOST);

    private final HttpsClients connected;
    private final HttpsClients arriving;

    Clients() throws SSLException {
        BrowserRequest request = BrowserRequest.repeated();
        connected = new HttpsClients(request.path(), request.headers());
        arriving = new HttpsClients(request.path(), request.headers());
        Path thread = arriving.loop()
                .submit(() -> Files.readSymbolicLink(Path.of("/proc/thread-self")))
                .syncUninterruptibly()
                .getNow();
        Commands.output(10, List.of("renice", "-n", "10", "-p", String.valueOf(thread.getFileName())));
    }

    /** Runs the generator's own code against a backend until it is compiled. */
    @SuppressWarnings("try") // The load only has to run.
    void warmUp(int port) {
        NewClients.run(arriving, port, atOnce(BUSY_SITE, 300, CLOSED_LOOP));
        try (SteadyLoad load = new SteadyLoad(connected, port, Rig.HOST, CONNECTIONS, 2000)) {
            NewClients.run(arriving, port, atOnce(BUSY_SITE, 200, CLOSED_LOOP));
        }
    }

    SteadyLoad connect(int perSecond) {
        // Otherwise the first collection under load would copy all that the set-up has left.
        System.gc();
        return new SteadyLoad(connected, Rig.PORT, Rig.HOST, CONNECTIONS, perSecond);
    }

    /** Sends one request to each host, and requires a response from all. */
    void visit(List<String> hosts) {
        int served = run(atOnce(hosts, hosts.size(), CLOSED_LOOP)).served().size();
        if (served < hosts.size()) {
            throw new CannotCompare("only " + served + " of " + hosts.size() + " sites responded");
        }
    }

    /** The few new clients of an ordinary day. */
    void trickle(int seconds) {
        run(new NewClients.Plan(BUSY_SITE, 20 * seconds, 20, MAX_OPEN, HttpsClients.TIMEOUT));
    }

    String burst() {
        NewClients.Outcome burst = run(atOnce(BUSY_SITE, BURST, BURST));
        return String.format(
                Locale.ROOT,
                "%d served in %.2f s; sent in %.2f s",
                burst.served().size(),
                burst.seconds(),
                burst.lastArrival());
    }

    /** The new clients a second that the proxy serves when none gives up. The first third warms it up. */
    double handshakePeak() {
        NewClients.Outcome peak = run(atOnce(BUSY_SITE, 3000, CLOSED_LOOP));
        return peak.servedPerSecond(peak.seconds() / 3, peak.seconds());
    }

    /** Twice the peak, of clients that wait for 1 s. Counting starts after 2 s, when a plain queue is 1 s long. */
    String flood(double peak) {
        int perSecond = Math.max(1, (int) (2 * peak));
        int clients = perSecond * FLOOD_SECONDS;
        NewClients.Outcome flood =
                run(new NewClients.Plan(BUSY_SITE, clients, perSecond, MAX_OPEN, Duration.ofSeconds(1)));
        double served = flood.servedPerSecond(2, FLOOD_SECONDS);
        // The first measurement shares its core with the JIT compiler, so it can be too low.
        double best = Math.max(peak, handshakePeak());
        return String.format(
                Locale.ROOT,
                "%,.0f/s served of %,.0f/s: %.0f %% of the peak, %,.0f/s",
                served,
                clients / flood.lastArrival(),
                100 * served / best,
                best);
    }

    private static NewClients.Plan atOnce(List<String> hosts, int clients, int concurrent) {
        return new NewClients.Plan(hosts, clients, NewClients.AT_ONCE, concurrent, HttpsClients.TIMEOUT);
    }

    private NewClients.Outcome run(NewClients.Plan plan) {
        return NewClients.run(arriving, Rig.PORT, plan);
    }

    @Override
    public void close() {
        connected.close();
        arriving.close();
    }
}
