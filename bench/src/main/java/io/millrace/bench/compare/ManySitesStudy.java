package io.millrace.bench.compare;

import io.millrace.bench.compare.fixture.ServerCertificate;
import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.compare.host.PauseLog;
import io.millrace.bench.compare.host.Proc;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.NullMarked;

/**
 * The time from the start to the first response, and the resident memory after every site has answered one request. Each
 * site has a certificate, five routes and a pool. A response counts if it has the site's certificate and endpoint.
 *
 * <p>Millrace then reloads a changed file several times, serves every site again, is scraped and is left idle.
 */
@NullMarked
record ManySitesStudy(String name, String title, Fleet fleet) implements Study.OnFresh {
    /** One for each route in the templates. */
    private static final List<String> PATHS = List.of("/", "/api/a", "/admin/a", "/images/a", "/static/a");

    /** Long, because a proxy that listens before it is ready pays for each attempt with a handshake. */
    private static final Duration RETRY = Duration.ofMillis(20);

    private static final int TIMEOUT_MILLIS = 30_000;
    private static final int RELOADS = 5;
    private static final Duration IDLE = Duration.ofSeconds(7);

    @Override
    public Door door() {
        return Door.SITES;
    }

    @Override
    public List<Figure> figures() {
        return List.of(
                Figure.FIRST_BYTE_MILLIS,
                Figure.RESIDENT_MIB,
                Figure.RELOADED_MIB,
                Figure.IDLE_MIB,
                Figure.LONGEST_PAUSE_MILLIS,
                Figure.ERRORS);
    }

    @Override
    public List<Figure> compared() {
        return figures().subList(0, 2);
    }

    /** Beyond 1,000 sites, the only peers are HAProxy and nginx. */
    @Override
    public boolean suits(Contender contender) {
        return contender.has(door())
                && (fleet.size() <= Fleet.SITES.size() || contender instanceof Millrace || contender instanceof Peer);
    }

    /** The proxy also gets the load's core, which is idle during a start. */
    @Override
    public Measured measure(Lab lab, Contender contender) {
        Cores usual = lab.cores();
        List<Integer> both =
                Stream.concat(usual.proxy().stream(), usual.load().stream()).toList();
        lab.use(new Cores(both, usual.load()));
        try {
            return startAndServe(lab, contender);
        } finally {
            lab.use(usual);
        }
    }

    private Measured startAndServe(Lab lab, Contender contender) {
        int sites = fleet.size();
        Path certificates = lab.file("sites-" + sites);
        if (!Files.exists(certificates)) {
            ServerCertificate.writeEach(certificates, fleet.hosts());
        }
        SSLContext tls = newClient();
        Path pauses = lab.file(contender.name() + "-safepoints.log");
        String logPauses = "-Xlog:safepoint:file=" + pauses + ":uptime";
        try (Server backend = lab.startFleet(fleet);
                Server server = contender.start(lab, Door.Group.SITES, backend.port(Door.HTTP), logPauses)) {
            int port = server.port(Door.SITES);
            double millis = server.millisUntil(() -> isServed(tls, port, sites - 1), RETRY);
            lab.noteReady(contender, server);
            long failed = countUnserved(tls, port);
            Map<Figure, Double> figures = new EnumMap<>(Figure.class);
            figures.put(Figure.FIRST_BYTE_MILLIS, millis);
            figures.put(Figure.RESIDENT_MIB, Proc.largestResidentBytes(server.pid()) / 1048576.0);
            if (contender instanceof Millrace) {
                String admin = "127.0.0.1:"
                        + lab.ports(contender.name(), Set.of(Door.SCRAPE)).get(Door.SCRAPE);
                reload(lab, server, admin);
                failed += countUnserved(tls, port);
                Commands.output(30, List.of("curl", "-qfsS", "--noproxy", "*", "-o", "/dev/null", admin + "/metrics"));
                figures.put(Figure.RELOADED_MIB, Proc.residentBytes(server.pid()) / 1048576.0);
                figures.put(
                        Figure.LONGEST_PAUSE_MILLIS,
                        PauseLog.parse(Proc.read(pauses.toString()), millis / 1000)
                                        .longestNanos()
                                / 1e6);
                LockSupport.parkNanos(IDLE.toNanos());
                figures.put(Figure.IDLE_MIB, Proc.residentBytes(server.pid()) / 1048576.0);
            }
            figures.put(Figure.ERRORS, (double) failed);
            return new Measured(figures, failed == 0 ? Map.of() : Map.of("site not served", failed));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Each reload changes one route. The first also adds the admin API, which the peers' start lacks too. */
    private static void reload(Lab lab, Server server, String admin) throws IOException {
        Path file = lab.file(server.name() + "-" + Door.Group.SITES.template("millrace.yaml"));
        String log = lab.file(server.name() + ".log").toString();
        String text = Files.readString(file) + "\nadmin: { bind: '" + admin + "' }\n";
        for (int reload = 0; reload < RELOADS; reload++) {
            int logged = Proc.read(log).length();
            Files.writeString(file, text.replaceFirst("/images/", "/images" + reload + "/"));
            Commands.output(10, List.of("sh", "-c", "kill -HUP " + server.pid()));
            server.millisUntil(() -> Proc.read(log).indexOf("configuration reloaded", logged) >= 0, RETRY);
        }
    }

    private long countUnserved(SSLContext tls, int port) {
        return IntStream.range(0, fleet.size())
                .filter(site -> !isServed(tls, port, site))
                .count();
    }

    private static SSLContext newClient() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot create a TLS client", e);
        }
    }

    private static boolean isServed(SSLContext tls, int port, int site) {
        String host = Fleet.host(site);
        try (Socket plain = new Socket()) {
            plain.connect(Server.address(port), TIMEOUT_MILLIS);
            plain.setSoTimeout(TIMEOUT_MILLIS);
            plain.setTcpNoDelay(true);
            try (SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket(plain, host, port, true)) {
                SSLParameters parameters = socket.getSSLParameters();
                parameters.setServerNames(List.of(new SNIHostName(host)));
                socket.setSSLParameters(parameters);
                String request = "GET " + PATHS.get(site % PATHS.size()) + " HTTP/1.1\r\nHost: " + host
                        + "\r\nConnection: close\r\n\r\n";
                socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
                String subject = socket.getSession().getPeerPrincipal().getName();
                String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
                return subject.equals("CN=" + host)
                        && response.startsWith("HTTP/1.1 200")
                        && response.endsWith("\r\n\r\n" + Fleet.address(site));
            }
        } catch (IOException notServed) {
            return false;
        }
    }
}
