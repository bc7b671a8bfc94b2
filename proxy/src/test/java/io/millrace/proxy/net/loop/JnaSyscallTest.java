package io.millrace.proxy.net.loop;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.slf4j.LoggerFactory;

@Timeout(60)
@EnabledOnOs(OS.LINUX)
final class JnaSyscallTest {

    private static final long F_GETFD = 1;

    @Test
    void asksTheKernel() throws Throwable {
        MethodHandle syscall = JnaSyscall.findOrNull();
        long noSuchDescriptor = (long) syscall.invokeExact(SystemCall.FCNTL.number(), -1L, F_GETFD, 0L, 0L);
        long standardInput = (long) syscall.invokeExact(SystemCall.FCNTL.number(), 0L, F_GETFD, 0L, 0L);
        assertThat(noSuchDescriptor).isEqualTo(-1);
        assertThat(standardInput).isNotNegative();
    }

    /** In a process of its own, since JNA tries to load its native part once. */
    @Test
    void isNotThereWhereJnaMayUnpackNothing() throws IOException, InterruptedException {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Djna.tmpdir=/proc/no-such-folder",
                        "-cp",
                        System.getProperty("java.class.path"),
                        JnaSyscallTest.class.getName())
                .redirectErrorStream(true)
                .start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(said).isZero();
        assertThat(said.lines()).hasSize(1).first().asString().contains("INFO", "pipes keep their size");
    }

    /** Ends the log before the process, since a thread of its own writes it. */
    public static void main(String[] ignored) {
        boolean found = JnaSyscall.findOrNull() != null;
        ((LoggerContext) LoggerFactory.getILoggerFactory()).stop();
        System.exit(found ? 1 : 0);
    }
}
