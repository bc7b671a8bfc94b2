package io.millrace.proxy.feature.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.CLibrary;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** A network namespace that belongs to one thread. Sockets, threads and processes that it creates are in it too. */
final class Machine implements AutoCloseable {
    private static final int CLONE_NEWNET = 0x40000000;

    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private final int number;

    /** Joins the bridge {@code lan} as 10.9.0.N and fd00:9::N. */
    Machine(int number) throws Exception {
        this.number = number;
        Path self = call(() -> {
            assertThat(CLibrary.call("unshare", CLONE_NEWNET)).isZero();
            return Files.readSymbolicLink(Path.of("/proc/thread-self"));
        });
        Shell.HOST.run(
                "ip link add port$1 group 9 master lan up type veth peer name eth0 netns $2",
                number,
                self.getFileName());
        run("""
                sysctl -qw net.ipv6.conf.eth0.accept_dad=0
                ip link set lo up; ip link set eth0 up
                ip address add 10.9.0.$1/24 dev eth0; ip address add fd00:9::$1/64 dev eth0
                """, number);
    }

    String address(boolean ipv4) {
        return ipv4 ? "10.9.0." + number : "[fd00:9::" + number + "]";
    }

    <T> T call(Callable<T> task) {
        try {
            return thread.submit(task).get();
        } catch (ExecutionException | InterruptedException e) {
            throw new AssertionError(e.getMessage(), e);
        }
    }

    String run(String script, Object... arguments) {
        return call(() -> Shell.HOST.run(script, arguments));
    }

    /** Plugs or pulls its cable. */
    void link(boolean up) throws Exception {
        Shell.HOST.run("ip link set port$1 $2", number, up ? "master lan" : "nomaster");
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
