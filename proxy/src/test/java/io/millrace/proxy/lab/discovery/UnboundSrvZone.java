package io.millrace.proxy.lab.discovery;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/** Unbound on port 5300, with an SRV record {@code shop.test} for each ready instance. The zone gives its priority. */
final class UnboundSrvZone implements ServiceRegistry, AutoCloseable {
    private static final String STARTED = "start of service";
    private static final String SERVER = """
            server:
              interface: 127.0.0.1@5300
              username: ""
              chroot: ""
              pidfile: ""
              use-syslog: no
              do-ip6: no
              module-config: iterator
              local-zone: test. static
            """;
    private static final String RECORDS = """
              local-data: "shop.test. 1 SRV %d 1 %d %s.shop.test."
              local-data: "%3$s.shop.test. 1 A %s"
            """;

    private final Set<ServiceInstance> ready = new LinkedHashSet<>();
    private final Path file;
    private ChildProcess process;

    UnboundSrvZone(Path directory) throws IOException {
        file = Files.writeString(directory.resolve("unbound.conf"), SERVER);
        start();
    }

    @Override
    public void start() throws IOException {
        process = new ChildProcess(Map.of(), Programs.unbound(), "-d", "-c", file.toString());
        process.awaitCount(STARTED, 1);
    }

    @Override
    public void announce(ServiceInstance instance, State state) throws IOException, InterruptedException {
        if (state == State.READY) {
            ready.add(instance);
        } else {
            ready.remove(instance);
        }
        StringBuilder text = new StringBuilder(SERVER);
        for (ServiceInstance each : ready) {
            int priority = each.zone().equals(DiscoveryScenario.PRIMARY) ? 10 : 20;
            text.append(RECORDS.formatted(
                    priority, ServiceInstance.PORT, "ip-" + each.host().replace('.', '-'), each.host()));
        }
        Files.writeString(file, text);
        long starts = process.count(STARTED);
        process.signal("HUP");
        process.awaitCount(STARTED, starts + 1);
    }

    @Override
    public ChildProcess process() {
        return process;
    }

    @Override
    public void close() {
        process.close();
    }
}
