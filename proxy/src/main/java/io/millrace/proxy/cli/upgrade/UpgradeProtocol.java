package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.net.transfer.TransferMessage;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The messages that steer an upgrade; docs/internals/ARCHITECTURE.md shows their order. The node states the highest version that it
 * speaks, and the other side names the one to use. Every later release must speak version 1.
 */
@NullMarked
final class UpgradeProtocol {

    static final int VERSION = 1;

    /** Has the path of the predecessor's socket in the environment of a successor. */
    static final String PREDECESSOR_VARIABLE = "MILLRACE_PREDECESSOR";

    /** Has the command's {@code --timeout} in milliseconds. Every release passes the command's variables on. */
    static final String TIMEOUT_VARIABLE = "MILLRACE_UPGRADE_TIMEOUT";

    // From the node to whoever connects, and between the command and the node.
    static final TransferMessage.Kind GREETING = new TransferMessage.Kind("node");
    static final TransferMessage.Kind REQUEST = new TransferMessage.Kind("upgrade");
    static final TransferMessage.Kind PROGRESS = new TransferMessage.Kind("progress");
    static final TransferMessage.Kind RESULT = new TransferMessage.Kind("result");

    // From the successor. It may send a result in place of any of them.
    static final TransferMessage.Kind SUCCESSOR = new TransferMessage.Kind("successor");
    static final TransferMessage.Kind WARM = new TransferMessage.Kind("warm");
    static final TransferMessage.Kind STARTED = new TransferMessage.Kind("started");
    static final TransferMessage.Kind SERVING = new TransferMessage.Kind("serving");
    static final TransferMessage.Kind DONE = new TransferMessage.Kind("done");

    // To the successor, each after the messages of one step. It returns COPIED.
    static final TransferMessage.Kind OFFERED = new TransferMessage.Kind("offered");
    static final TransferMessage.Kind COPIED = new TransferMessage.Kind("copied");
    static final TransferMessage.Kind PAUSED = new TransferMessage.Kind("paused");
    static final TransferMessage.Kind RELEASED = new TransferMessage.Kind("released");

    /** To the successor, for each of its requests during the drain. */
    static final StateMessage<Ended> ENDED = new StateMessage<>("connections-ended/1", Ended.class);

    /** To the successor: the grace period of the drain is over, so the next upgrade may end the sender. */
    static final StateMessage<Overtime> OVERTIME = new StateMessage<>("drain-overtime/1", Overtime.class);

    /** The exit code when no running node can hand over, so that a restart is the alternative. */
    static final int CANNOT_HAND_OVER = 3;

    /** A string of the protocol has at most 65,535 bytes. */
    private static final int MAX_TEXT_CHARS = 20_000;

    private UpgradeProtocol() {}

    record Overtime() {}

    /** The {@code count} is -1 if the request has failed. */
    record Ended(int count) {}

    /** @param busy whether an upgrade of the node is running */
    record Greeting(int version, String release, Path file, boolean busy) {

        /** Whether this build lacks the code to read that release's state. A live upgrade skips no release. */
        boolean isTooOld() {
            return release.matches("0\\.[0-4]\\..*");
        }

        TransferMessage message() {
            return TransferMessage.of(GREETING, out -> {
                out.writeInt(version);
                out.writeUTF(release);
                out.writeUTF(file.toString());
                out.writeBoolean(busy);
            });
        }

        static Greeting of(TransferMessage message) throws IOException {
            DataInputStream in = expect(GREETING, message).body();
            return new Greeting(in.readInt(), in.readUTF(), Path.of(in.readUTF()), in.readBoolean());
        }
    }

    /**
     * @param command starts Millrace; the node adds its own arguments
     * @param environment the variables to add to those of the node
     * @param drain null for the default {@link DrainLimits}
     */
    record Request(
            List<String> command,
            Map<String, String> environment,
            Duration timeout,
            @Nullable Duration drain) {

        TransferMessage message() {
            return TransferMessage.of(REQUEST, out -> {
                out.writeInt(VERSION);
                writeAll(command, out);
                writeAll(environment.keySet(), out);
                writeAll(environment.values(), out);
                out.writeLong(timeout.toMillis());
                out.writeLong(drain == null ? -1 : drain.toMillis());
            });
        }

        static Request of(TransferMessage message) throws IOException {
            DataInputStream in = versioned(expect(REQUEST, message));
            List<String> command = readAll(in);
            List<String> names = readAll(in);
            List<String> values = readAll(in);
            long timeoutMillis = in.readLong();
            long drainMillis = in.readLong();
            if (command.isEmpty() || names.size() != values.size() || timeoutMillis <= 0) {
                throw new IOException("the request is malformed");
            }
            Map<String, String> environment = new HashMap<>();
            IntStream.range(0, names.size()).forEach(i -> environment.put(names.get(i), values.get(i)));
            return new Request(
                    command,
                    environment,
                    Duration.ofMillis(timeoutMillis),
                    drainMillis < 0 ? null : Duration.ofMillis(drainMillis));
        }
    }

    /** The exit code of the command, and its last lines. */
    record Result(int exitCode, String text) {

        TransferMessage message() {
            return TransferMessage.of(RESULT, out -> {
                out.writeInt(exitCode);
                out.writeUTF(text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS)));
            });
        }

        static Result of(TransferMessage message) throws IOException {
            DataInputStream in = expect(RESULT, message).body();
            return new Result(in.readInt(), in.readUTF());
        }
    }

    static TransferMessage expect(TransferMessage.Kind kind, TransferMessage message) throws IOException {
        if (!message.kind().equals(kind)) {
            message.discard();
            throw new IOException("got the message \"" + message.kind() + "\" (expected: " + kind + ")");
        }
        return message;
    }

    /** The rest of a body that begins with the version of the protocol. */
    static DataInputStream versioned(TransferMessage message) throws IOException {
        DataInputStream in = message.body();
        int version = in.readInt();
        if (version != VERSION) {
            throw new IOException("version " + version + " of the upgrade protocol (expected: " + VERSION + ")");
        }
        return in;
    }

    private static void writeAll(Collection<String> texts, DataOutputStream out) throws IOException {
        out.writeInt(texts.size());
        for (String text : texts) {
            out.writeUTF(text);
        }
    }

    private static List<String> readAll(DataInputStream in) throws IOException {
        List<String> texts = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            texts.add(in.readUTF());
        }
        return texts;
    }
}
