package io.millrace.proxy.control.decision;

import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Passes on overrides, holds and drill leases, and then the state directory. */
@NullMarked
public final class DecisionUpgrade implements UpgradePart {

    private static final TransferMessage.Kind DECISIONS = new TransferMessage.Kind("decisions");

    private final Decisions decisions;

    public DecisionUpgrade(Decisions decisions) {
        this.decisions = decisions;
    }

    /** The state directory that the predecessor holds; null for none. Call it before {@link #open}. */
    public static @Nullable Path inheritedDirectory(Inheritance inheritance) throws IOException {
        List<TransferMessage> offered = inheritance.peek(DECISIONS);
        if (offered.isEmpty()) {
            return null;
        }
        DataInputStream in = offered.get(0).body();
        TransferMessage.readBytes(in);
        String path = in.readUTF();
        return path.isEmpty() ? null : Path.of(path);
    }

    /** Opens the state directory, runs {@code openFeatures}, and applies the inherited or the stored decisions. */
    public void open(Inheritance inheritance, Runnable openFeatures) throws IOException {
        Path held = inheritedDirectory(inheritance);
        List<TransferMessage> offered = inheritance.take(DECISIONS);
        DataInputStream in = offered.isEmpty() ? null : offered.get(0).body();
        StoredState inherited = in == null ? null : StateFile.decode(TransferMessage.readBytes(in));
        StateDirectory directory = decisions.directory();
        if (directory != null) {
            if (!directory.path().equals(held)) {
                directory.claim();
            }
            inheritance.onceReleased(directory::takeOver);
        }
        openFeatures.run();
        if (inherited == null) {
            decisions.open();
        } else {
            // Read only so that a file that cannot be used is not overwritten.
            decisions.load();
            decisions.open(inherited);
        }
    }

    @Override
    public void offer(TransferSink successor) throws IOException {
        StateDirectory directory = decisions.directory();
        ByteBuffer state = ByteBuffer.wrap(StateFile.encode(decisions.state()));
        successor.send(TransferMessage.of(DECISIONS, out -> {
            TransferMessage.writeBytes(out, state);
            out.writeUTF(directory == null ? "" : directory.path().toString());
        }));
    }

    @Override
    public void pause(TransferSink successor) throws IOException {
        offer(successor);
    }

    @Override
    public void release(TransferSink successor) throws IOException {
        decisions.close();
        offer(successor);
    }

    @Override
    public boolean receive(TransferMessage message) throws IOException {
        if (!message.kind().equals(DECISIONS)) {
            return false;
        }
        decisions.merge(StateFile.decode(TransferMessage.readBytes(message.body())));
        return true;
    }
}
