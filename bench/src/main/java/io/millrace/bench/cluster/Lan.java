package io.millrace.bench.cluster;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Hosts joined by a switch, each a network namespace, of which the machine's own network knows nothing: so their addresses need not
 * be free anywhere.
 *
 * <p>Needs root and the programs {@code ip} and {@code nft}.
 * <br>Ownership: closing ends what runs on the hosts and takes them away. What a killed process left, the next one takes away.
 * <br>Why the switch loses packets: this way works where the kernel has no {@code netem}. No host joins segments to larger packets, so that
 * a lost one is one of 1,500 bytes.
 */
public final class Lan implements AutoCloseable {
    private static final String PREFIX = "millrace-lan-";
    private static final Path NAMESPACES = Path.of("/run/netns");
    private static final String IN_FORCE = "CapEff:";
    /* CAP_NET_ADMIN and CAP_SYS_ADMIN. */
    private static final long NEEDED = 1L << 12 | 1L << 21;
    private static final Map<String, String> PACKAGES = Map.of("ip", "iproute2", "nft", "nftables");

    private final String name = PREFIX + ProcessHandle.current().pid() + "-";
    private final int hosts;

    /** So many hosts, numbered from 1 on. Errors: {@link IllegalStateException} with what a command said. */
    Lan(int hosts) {
        this(hosts, Lan::layCables);
    }

    /** Hosts on macvlan interfaces with segmentation offload, where a hop costs least. No faults can be injected. */
    public static Lan withoutBridge(int hosts) {
        return new Lan(hosts, Lan::addMacvlanHosts);
    }

    private Lan(int hosts, Consumer<Lan> wiring) {
        this.hosts = hosts;
        takeAwayLeftovers();
        Runtime.getRuntime().addShutdownHook(new Thread(this::close, "millrace-lan-ending"));
        try {
            wiring.accept(this);
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Why there can be none on this machine, {@code null} when there can. */
    public static String obstacleOrNull() {
        if (!"root".equals(System.getProperty("user.name")) || (capabilities() & NEEDED) != NEEDED) {
            return "network namespaces need root with CAP_SYS_ADMIN and CAP_NET_ADMIN";
        }
        return PACKAGES.keySet().stream()
                .filter(program -> !isOnPath(program))
                .findFirst()
                .map(program -> program + " is missing (apt-get install " + PACKAGES.get(program) + ")")
                .orElse(null);
    }

    /** Those in force, each a bit: root of a container lacks most. */
    private static long capabilities() {
        try (Stream<String> status = Files.lines(Path.of("/proc/self/status"))) {
            return status.filter(line -> line.startsWith(IN_FORCE))
                    .mapToLong(line -> Long.parseUnsignedLong(
                            line.substring(IN_FORCE.length()).trim(), 16))
                    .findFirst()
                    .orElse(0);
        } catch (IOException noLinux) {
            return 0;
        }
    }

    private static boolean isOnPath(String program) {
        return Arrays.stream(System.getenv("PATH").split(File.pathSeparator))
                .anyMatch(folder -> Files.isExecutable(Path.of(folder, program)));
    }

    private void layCables() {
        run("ip", "netns", "add", name + "switch");
        onSwitch("ip", "link", "add", "bridge", "type", "bridge");
        onSwitch("ip", "link", "set", "bridge", "up");
        for (int host = 1; host <= hosts; host++) {
            addHost(host);
        }
        onSwitch("nft", "add table bridge lan");
        onSwitch("nft", "add chain bridge lan pass { type filter hook forward priority 0; }");
    }

    private void addHost(int host) {
        String cable = "host" + host;
        run("ip", "netns", "add", name + host);
        onSwitch("ip", "link", "add", cable, "type", "veth", "peer", "name", "eth0", "netns", name + host);
        onSwitch("ip", "link", "set", cable, "master", "bridge", "up");
        run("ip", "-n", name + host, "link", "set", "eth0", "gso_max_segs", "1", "up");
        run("ip", "-n", name + host, "link", "set", "lo", "up");
        run("ip", "-n", name + host, "address", "add", address(host) + "/24", "dev", "eth0");
    }

    /** Ends a host's processes and drops its kernel state, as a power cut does. It sends no last packet, and stays detached. */
    void powerCycle(int host) {
        String mac = run("ip", "netns", "exec", name + host, "cat", "/sys/class/net/eth0/address")
                .trim();
        // In this order, no process sees its interface disappear.
        detach(host);
        killProcesses(name + host);
        onSwitch("ip", "link", "delete", "host" + host);
        takeAway(name + host);
        addHost(host);
        detach(host);
        run("ip", "-n", name + host, "link", "set", "eth0", "address", mac);
    }

    private void addMacvlanHosts() {
        run("ip", "netns", "add", name + "switch");
        onSwitch("ip", "link", "add", "parent0", "up", "type", "veth", "peer", "name", "parent1");
        onSwitch("ip", "link", "set", "parent1", "up");
        IntStream.rangeClosed(1, hosts).forEach(this::addMacvlanHost);
    }

    private void addMacvlanHost(int host) {
        run("ip", "netns", "add", name + host);
        onSwitch(("ip link add eth0 link parent0 netns " + name + host + " type macvlan mode bridge").split(" "));
        run("ip", "-n", name + host, "link", "set", "eth0", "up");
        run("ip", "-n", name + host, "link", "set", "lo", "up");
        run("ip", "-n", name + host, "address", "add", address(host) + "/24", "dev", "eth0");
    }

    /** The file of a host's namespace, for setns(2). */
    public Path namespace(int host) {
        return NAMESPACES.resolve(name + host);
    }

    public String address(int host) {
        return "10.77.0." + host;
    }

    /** What a command begins with to run on a host. */
    public List<String> on(int host) {
        return List.of("ip", "netns", "exec", name + host);
    }

    /** From now on so many of a hundred packets are lost, by chance. */
    void lose(int percent) {
        mend();
        rule("numgen random mod 100 < " + percent);
    }

    /** From now on a host gets so much at most; packets beyond that are lost. */
    void throttle(int host, int kilobytesPerSecond) {
        mend();
        rule("oifname " + names(IntStream.of(host)) + " limit rate over " + kilobytesPerSecond + " kbytes/second");
    }

    /** From now on no packet passes between these hosts and the others; those of either part reach each other. */
    void part(int... some) {
        mend();
        String these = names(IntStream.of(some));
        String others = names(IntStream.rangeClosed(1, hosts)
                .filter(host -> IntStream.of(some).noneMatch(one -> one == host)));
        rule("iifname " + these + " oifname " + others);
        rule("iifname " + others + " oifname " + these);
    }

    /** From now on the packets from one host to another are lost, in addition to what was lost before. */
    void drop(int from, int to) {
        rule("iifname " + names(IntStream.of(from)) + " oifname " + names(IntStream.of(to)));
    }

    /** Takes a host's port out of the switch. The host's own interface stays up, so it only notices silence. */
    void detach(int host) {
        onSwitch("ip", "link", "set", "host" + host, "nomaster");
    }

    void attach(int host) {
        onSwitch("ip", "link", "set", "host" + host, "master", "bridge");
    }

    /** All packets pass between the attached hosts. */
    void mend() {
        onSwitch("nft", "flush chain bridge lan pass");
    }

    /** The bytes that a host has sent until now, with all headers. */
    long bytesFrom(int host) {
        return statistic(host, "rx_bytes");
    }

    private long statistic(int host, String of) {
        return Long.parseLong(onSwitch("cat", "/sys/class/net/host" + host + "/statistics/" + of)
                .trim());
    }

    private static String names(IntStream some) {
        return some.mapToObj(host -> "\"host" + host + "\"")
                .toList()
                .toString()
                .replace('[', '{')
                .replace(']', '}');
    }

    private void rule(String packets) {
        onSwitch("nft", "add rule bridge lan pass " + packets + " drop");
    }

    private String onSwitch(String... command) {
        return run(Stream.concat(Stream.of("ip", "netns", "exec", name + "switch"), Stream.of(command))
                .toArray(String[]::new));
    }

    /** Once more is no harm. */
    @Override
    public synchronized void close() {
        namespaces(name).forEach(Lan::takeAway);
    }

    private static void takeAwayLeftovers() {
        for (String each : namespaces(PREFIX)) {
            long owner = Long.parseLong(each.substring(PREFIX.length(), each.lastIndexOf('-')));
            if (ProcessHandle.of(owner).isEmpty()) {
                try {
                    takeAway(each);
                } catch (IllegalStateException raced) {
                    // Its owner removed it before exiting, or another process is removing it too.
                }
            }
        }
    }

    private static void takeAway(String namespace) {
        killProcesses(namespace);
        run("ip", "netns", "delete", namespace);
    }

    private static void killProcesses(String namespace) {
        run("ip", "netns", "pids", namespace)
                .lines()
                .map(Long::valueOf)
                .forEach(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
    }

    private static List<String> namespaces(String prefix) {
        List<String> names = new ArrayList<>();
        String[] all = NAMESPACES.toFile().list((folder, each) -> each.startsWith(prefix));
        return all == null ? names : List.of(all);
    }

    private static String run(String... command) {
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            int exit = process.waitFor();
            if (exit != 0) {
                throw new IllegalStateException(String.join(" ", command) + " failed with " + exit + ": " + said);
            }
            return said;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}
