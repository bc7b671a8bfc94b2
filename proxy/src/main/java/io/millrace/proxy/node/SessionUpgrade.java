package io.millrace.proxy.node;

import io.millrace.proxy.backend.session.HashSecret;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.sessionsync.replicate.SessionTransfer;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/** Passes on the session tables, and then the sessions that the draining connections of the old process still make. */
@NullMarked
final class SessionUpgrade implements UpgradePart {

    private static final TransferMessage.Kind SECRET = new TransferMessage.Kind("session secret");
    private static final TransferMessage.Kind SESSIONS = new TransferMessage.Kind("sessions");

    private final NodeSessions sessions;

    SessionUpgrade(NodeSessions sessions) {
        this.sessions = sessions;
    }

    @Override
    public void offer(TransferSink successor) throws IOException {
        HashSecret secret = sessions.secret();
        if (secret != null && !sessions.shared()) {
            successor.send(TransferMessage.of(SECRET, out -> write(secret, out)));
        }
    }

    /** Call it before the node has tables. */
    void inherit(Inheritance inheritance) throws IOException {
        for (TransferMessage message : inheritance.take(SECRET)) {
            sessions.inherit(readSecret(message.body()));
        }
    }

    @Override
    public void copy(TransferSink successor) throws IOException {
        send(successor, false);
    }

    @Override
    public void pause(TransferSink successor) throws IOException {
        send(successor, false);
    }

    @Override
    public void resume() {
        if (sessions.secret() != null) {
            sessions.thread().endTransfer();
        }
    }

    @Override
    public void release(TransferSink successor) throws IOException {
        send(successor, true);
    }

    @Override
    public void whileDraining(TransferSink successor) throws IOException {
        send(successor, true);
    }

    private void send(TransferSink successor, boolean serving) throws IOException {
        HashSecret secret = sessions.secret();
        if (secret == null) {
            return;
        }
        for (boolean more = true; more; ) {
            SessionTransfer.Batch batch = sessions.thread().transfer(SessionTransfer::nextBatch);
            more = batch.more();
            if (batch.bytes().hasRemaining()) {
                successor.send(TransferMessage.of(SESSIONS, out -> {
                    write(secret, out);
                    out.writeBoolean(serving);
                    TransferMessage.writeBytes(out, batch.bytes());
                }));
            }
        }
    }

    @Override
    public boolean receive(TransferMessage message) throws IOException {
        if (!message.kind().equals(SESSIONS)) {
            return false;
        }
        DataInputStream in = message.body();
        // Keys are hashes. They mean nothing to a node that has joined, left or renamed a cluster.
        if (readSecret(in).equals(sessions.secret())) {
            boolean serving = in.readBoolean();
            ByteBuffer batch = ByteBuffer.wrap(TransferMessage.readBytes(in));
            sessions.thread().transfer(transfer -> {
                transfer.merge(batch, serving);
                return true;
            });
        }
        return true;
    }

    private static void write(HashSecret secret, DataOutputStream out) throws IOException {
        out.writeLong(secret.first());
        out.writeLong(secret.second());
    }

    private static HashSecret readSecret(DataInputStream in) throws IOException {
        return new HashSecret(in.readLong(), in.readLong());
    }
}
