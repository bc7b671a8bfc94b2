package io.millrace.proxy.net.loop;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The priority of threads that leave their core to a worker as soon as it has something to do, and get a tenth of one that is never idle.
 *
 * <p>Threading: no event loop. Limits: there is no way back without privileges, and a thread passes its priority on to those that it starts.
 * <br>Spec: sched_setattr(2). Why: docs/internals/decisions/0027-traffic-comes-first.md
 */
public final class LowPriority {

    private static final int SCHED_OTHER = 0;

    /** A thread of this policy that wakes up takes the core from nobody. */
    private static final int SCHED_BATCH = 3;

    /** Each step is a weight 1.25 times lower, so ten are a ninth. The kernel stops at 19. */
    private static final int NICE_STEPS = 10;

    /** Above the 3 ms that others have at most: from Linux 6.12 on, who wakes up with a shorter slice does not wait for the end of this one. */
    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

    /* The size of struct sched_attr, and where its fields are. */
    private static final int ATTRIBUTES_BYTES = 48;
    private static final int POLICY_AT = 4;
    private static final int NICE_AT = 16;
    private static final int SLICE_AT = 24;

    private LowPriority() {}

    /**
     * Gives it to threads of this process, but for those that have it already or to which the operator has given another policy.
     *
     * @param namePrefixes what their names begin with, of which the kernel knows 15 characters
     * @return how many have got it; 0 where the system does not offer or allow it
     */
    public static int giveTo(List<String> namePrefixes) {
        if (!SystemCall.awaitReady()) {
            return 0;
        }
        int lowered = 0;
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
            for (Path thread : threads) {
                if (namePrefixes.stream().anyMatch(name(thread)::startsWith)
                        && tryLower(Long.parseLong(thread.getFileName().toString()))) {
                    lowered++;
                }
            }
        } catch (IOException ignored) {
            // Without /proc no thread can be found, as the result says.
        }
        return lowered;
    }

    private static String name(Path thread) {
        try {
            return Files.readString(thread.resolve("comm"), StandardCharsets.ISO_8859_1);
        } catch (IOException ended) {
            return "";
        }
    }

    private static boolean tryLower(long thread) {
        ByteBuf attributes = Unpooled.directBuffer(ATTRIBUTES_BYTES);
        try {
            if (!tryRead(ProcessHandle.current().pid(), attributes)) {
                return false;
            }
            // Not from the thread's own value, which an upgrade may have lowered already.
            int nice = attributes.getIntLE(NICE_AT) + NICE_STEPS;
            if (!tryRead(thread, attributes) || attributes.getIntLE(POLICY_AT) != SCHED_OTHER) {
                return false;
            }
            attributes.setIntLE(POLICY_AT, SCHED_BATCH);
            attributes.setIntLE(NICE_AT, Math.max(nice, attributes.getIntLE(NICE_AT)));
            attributes.setLongLE(SLICE_AT, SLICE_NANOS);
            return SystemCall.SCHED_SETATTR.make(thread, attributes.memoryAddress(), 0, 0) == 0;
        } finally {
            attributes.release();
        }
    }

    private static boolean tryRead(long thread, ByteBuf attributes) {
        return attributes.hasMemoryAddress()
                && SystemCall.SCHED_GETATTR.make(thread, attributes.memoryAddress(), ATTRIBUTES_BYTES, 0) == 0;
    }
}
