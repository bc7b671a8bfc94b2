package io.millrace.proxy.control.decision;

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

/** Passes on overrides, holds and drill leases, and then the state directory. */
@NullMarked
public final class DecisionUpgrade implements UpgradePart {

    private static final TransferMessage.Kind DECISIONS = new TransferMessage.Kind("decisions");

    private final Decisions decisions;

    public DecisionUpgrade(Decisions decisions) {
        this.decisions = decisions;
    }

    /** Opens the decisions: those of a predecessor if there is one, else the stored ones. */
    public void open(Inheritance inheritance) throws IOException {
        List<TransferMessage> offered = inheritance.take(DECISIONS);
        if (offered.isEmpty()) {
            decisions.open();
            return;
        }
        DataInputStream in = offered.get(0).body();
        StoredState state = StateFile.decode(TransferMessage.readBytes(in));
        StateDirectory directory = decisions.directory();
        if (directory != null) {
            directory.defer(Path.of(in.readUTF()));
            inheritance.onceReleased(directory::takeOver);
        }
        decisions.open(state);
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
