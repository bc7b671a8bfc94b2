package io.millrace.proxy;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.millrace.plugin.EndpointSource;
import io.millrace.plugin.EndpointSourceFactory;
import io.millrace.plugin.FilterResult;
import io.millrace.plugin.PluginContext;
import java.io.IOException;
import java.net.ProxySelector;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/** The program of {@link EmbeddingHostIT}. It serves until its input ends, and then prints what the nodes left behind. */
final class EmbeddingHost implements EndpointSourceFactory {
    /** What the JDK keeps for the whole process once anybody has used it. */
    private static final String NOT_OURS = "thread (process reaper|ForkJoinPool.commonPool-worker).*"
            + "|file .*(\\.jar|/lib/modules|/dev/u?random)|property user.timezone.*";

    private EmbeddingHost() {}

    @Override
    public String name() {
        return "none";
    }

    @Override
    public EndpointSource create(PluginContext context) {
        return List::of;
    }

    public static void main(String[] args) throws IOException, ClassNotFoundException {
        // The JDK keeps a socket from its first use of one.
        SocketChannel.open().close();
        // This class, which HttpClient uses, leaves three unconnected ones to the garbage collector when it loads.
        Class.forName("jdk.net.Sockets");
        Set<String> before = state();
        MeterRegistry registry = prometheusLike();
        Millrace.Builder builder = Millrace.builder()
                .registry(registry)
                .filter("pass", request -> FilterResult.proceed())
                .source(new EmbeddingHost());
        try {
            builder.file(Path.of("failing.yaml")).start();
        } catch (MillraceException expected) {
            System.out.println("left: " + leftSince(before));
            System.out.println("failed: " + expected.getMessage());
        }
        Millrace other = builder.file(Path.of("other.yaml")).start();
        try (Millrace millrace = builder.file(Path.of("node.yaml")).start()) {
            other.close();
            millrace.reload(Files.readString(Path.of("node.yaml")) + "# changed");
            for (String listener : List.of("web", "secure", "tcp", "udp")) {
                System.out.println(listener + "=" + millrace.address(listener).getPort());
            }
            System.out.println("admin=" + millrace.adminAddress().getPort() + "\nserving");
            System.in.readAllBytes();
        }
        System.out.println("left: " + leftSince(before));
        LoggerFactory.getLogger("host").info("still logging");
        System.out.println("metrics left: " + registry.getMeters().size());
    }

    /** Reports metrics of one name whose types or tag keys differ. */
    private static MeterRegistry prometheusLike() {
        MeterRegistry registry = new SimpleMeterRegistry();
        Map<String, String> shapes = new ConcurrentHashMap<>();
        registry.config().onMeterAdded(meter -> {
            String name = meter.getId().getName();
            String shape = meter.getId().getType() + " "
                    + meter.getId().getTags().stream().map(Tag::getKey).toList();
            if (!shapes.computeIfAbsent(name, first -> shape).equals(shape)) {
                System.out.println("clash: " + name + " " + shape + " " + shapes.get(name));
            }
        });
        return registry;
    }

    private static Set<String> leftSince(Set<String> before) throws IOException {
        Set<String> left = state();
        left.removeIf(each -> before.contains(each) || each.matches(NOT_OURS));
        return left;
    }

    private static Set<String> state() throws IOException {
        Set<String> state = new TreeSet<>();
        Thread.getAllStackTraces().keySet().forEach(thread -> state.add("thread " + thread.getName()));
        System.getProperties().forEach((key, value) -> state.add("property " + key + "=" + value));
        state.add("proxy selector " + ProxySelector.getDefault());
        state.add("exception handler " + Thread.getDefaultUncaughtExceptionHandler());
        state.add("streams " + System.identityHashCode(System.out) + " " + System.identityHashCode(System.err));
        state.add("providers " + Arrays.toString(Security.getProviders()));
        Files.readAllLines(Path.of("/proc/self/status")).stream()
                .filter(line -> line.startsWith("SigCgt"))
                .forEach(state::add);
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            for (Path descriptor : descriptors.toList()) {
                try {
                    state.add("file " + Files.readSymbolicLink(descriptor));
                } catch (IOException closedMeanwhile) {
                    // It is not left, then.
                }
            }
        }
        return state;
    }
}
