package io.millrace.gtm.server;

import static io.millrace.gtm.zone.SampleZones.ip;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.gtm.wire.Queries;
import io.millrace.gtm.zone.Domain;
import io.millrace.gtm.zone.NameServer;
import io.millrace.gtm.zone.Soa;
import io.millrace.gtm.zone.StaticRecord;
import io.millrace.gtm.zone.Zones;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.Message;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** Gives NSD and our server the same seeded random zone, and compares their answers to random queries. */
@Timeout(120)
@Tag("conformance")
class AgainstNsdIT {

    private static final Path NSD = Path.of("/usr/sbin/nsd");
    private static final List<String> LABELS = List.of("a", "b", "c", "d", "e");
    private static final int[] TYPES = {
        Type.A, Type.AAAA, Type.CNAME, Type.TXT, Type.CAA, Type.SOA, Type.NS, Type.MX, Type.HTTPS, 1000
    };

    private final List<StaticRecord> records = new ArrayList<>();
    private final StringBuilder zoneFile = new StringBuilder("""
            gtm.test. 3600 SOA ns1.gtm.test. hostmaster.gtm.test. 1 7200 1800 1209600 30
            gtm.test. 3600 NS ns1.gtm.test.
            ns1.gtm.test. 3600 A 127.0.0.1
            """);

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void staticAnswersAgree(long seed) throws Exception {
        assumeTrue(Files.isExecutable(NSD), "nsd is not installed");
        SplittableRandom random = new SplittableRandom(seed);
        InetSocketAddress anyPort = new InetSocketAddress(ip("127.0.0.1"), 0);
        Set<String> outcomes = new HashSet<>();
        try (DnsServer server = new DnsServer(1, true)) {
            server.prepare(DnsSettings.of(anyPort), Zones.of(List.of(randomDomain(random)), Map.of()))
                    .commit();
            InetSocketAddress theirs = BindProbe.requireFree(anyPort);
            Process nsd = startNsd(theirs.getPort());
            try {
                for (int i = 0; i < 2000; i++) {
                    Message query = randomQuery(random);
                    Message expected = ask(theirs, query);

                    assertThat(summary(ask(server.addresses().get(0), query)))
                            .as("%s", query.getQuestion())
                            .isEqualTo(summary(expected));
                    outcomes.add(Rcode.string(expected.getRcode()) + " "
                            + Math.min(2, expected.getSection(Section.ANSWER).size()));
                }
            } finally {
                nsd.destroy();
                nsd.waitFor();
            }
        }
        assertThat(outcomes).contains("NOERROR 0", "NOERROR 1", "NOERROR 2", "NXDOMAIN 0", "REFUSED 0");
    }

    private Domain randomDomain(SplittableRandom random) {
        Set<String> owners = new HashSet<>();
        while (owners.size() < 40) {
            String owner = (random.nextInt(5) == 0 ? "*." : label(random)) + name(random, 2);
            if (owners.add(owner)) {
                addRecords(owner, random);
            }
        }
        NameServer ns1 = new NameServer("ns1.gtm.test", List.of(ip("127.0.0.1")));
        return new Domain("gtm.test", List.of(ns1), 3600, Soa.defaults("gtm.test"), records);
    }

    private void addRecords(String owner, SplittableRandom random) {
        int ttl = 1 + random.nextInt(1000);
        if (random.nextInt(4) == 0) {
            // NSD repeats the records of a CNAME loop, so a target sorts before its owner and no wildcard leads back.
            String target = name(random, 3);
            target = !owner.startsWith("*") && target.compareTo(owner) < 0 ? target : "example.org";
            add(new StaticRecord.Cname(owner, ttl, target), "CNAME " + target + ".");
            return;
        }
        for (int i = random.nextInt(4); i >= 0; i--) {
            switch (random.nextInt(4)) {
                case 0 -> add(new StaticRecord.Address(owner, ttl, ip("192.0.2." + i)), "A 192.0.2." + i);
                case 1 -> add(new StaticRecord.Address(owner, ttl, ip("2001:db8::" + i)), "AAAA 2001:db8::" + i);
                case 2 -> add(new StaticRecord.Txt(owner, ttl, "text " + i), "TXT \"text " + i + "\"");
                default -> add(new StaticRecord.Caa(owner, ttl, 0, "issue", "ca" + i), "CAA 0 issue \"ca" + i + "\"");
            }
        }
    }

    private void add(StaticRecord record, String typeAndData) {
        records.add(record);
        zoneFile.append("%s. %d %s\n".formatted(record.name(), record.ttlSeconds(), typeAndData));
    }

    private static String label(SplittableRandom random) {
        return LABELS.get(random.nextInt(LABELS.size())) + ".";
    }

    private static String name(SplittableRandom random, int maxLabels) {
        StringBuilder name = new StringBuilder();
        for (int i = random.nextInt(maxLabels + 1); i > 0; i--) {
            name.append(label(random));
        }
        return name + "gtm.test";
    }

    private static Message randomQuery(SplittableRandom random) {
        String name = switch (random.nextInt(10)) {
            case 0 -> name(random, 3).replace("gtm.", "other.");
            case 1 -> "*." + name(random, 2);
            case 2 -> name(random, 4).toUpperCase(Locale.ROOT);
            default -> name(random, 4);
        };
        Message query = Queries.query(name, TYPES[random.nextInt(TYPES.length)]);
        return random.nextBoolean() ? Queries.withEdns(query) : query;
    }

    private Process startNsd(int port) throws IOException {
        Files.writeString(directory.resolve("zone"), zoneFile);
        Path config = Files.writeString(
                directory.resolve("nsd.conf"), """
                server:
                  ip-address: 127.0.0.1@%d
                  username: ""
                  database: ""
                  zonesdir: "DIR"
                  xfrdir: "DIR"
                  pidfile: "DIR/pid"
                  xfrdfile: "DIR/xfrd"
                  zonelistfile: "DIR/list"
                  minimal-responses: yes
                  rrl-ratelimit: 0
                remote-control:
                  control-enable: no
                zone:
                  name: gtm.test
                  zonefile: zone
                """.formatted(port).replace("DIR", directory.toString()));
        Path log = directory.resolve("log");
        Process nsd = new ProcessBuilder(NSD.toString(), "-d", "-c", config.toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        while (!Files.readString(log).contains("nsd started")) {
            assertThat(nsd.isAlive()).as(Files.readString(log)).isTrue();
            LockSupport.parkNanos(10_000_000);
        }
        return nsd;
    }

    private static Message ask(InetSocketAddress server, Message query) throws IOException {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.setSoTimeout(20_000);
            socket.connect(server);
            byte[] bytes = query.toWire();
            socket.send(new DatagramPacket(bytes, bytes.length));
            DatagramPacket response = new DatagramPacket(new byte[2000], 2000);
            socket.receive(response);
            return new Message(Arrays.copyOf(response.getData(), response.getLength()));
        }
    }

    private static List<String> summary(Message response) {
        List<String> lines = new ArrayList<>();
        lines.add(Rcode.string(response.getRcode()) + " " + response.getHeader().printFlags() + response.getQuestion()
                + (response.getOPT() == null ? "" : " with OPT"));
        for (int section = Section.ANSWER; section <= Section.ADDITIONAL; section++) {
            String title = Section.string(section) + ": ";
            Queries.lines(response, section).stream()
                    .map(line -> title + line.toLowerCase(Locale.ROOT))
                    .sorted()
                    .forEach(lines::add);
        }
        return lines;
    }
}
