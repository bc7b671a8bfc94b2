package io.millrace.proxy.node;

import io.millrace.proxy.backend.session.Secrets;
import io.millrace.proxy.net.tls.ServerTls;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Passes on the generated secrets: the TLS ticket keys, and the secret of affinity cookies without a file. */
@NullMarked
final class SecretsUpgrade implements UpgradePart {

    private static final TransferMessage.Kind COOKIE_SECRET = new TransferMessage.Kind("cookie secret");
    private static final TransferMessage.Kind TICKET_KEYS = new TransferMessage.Kind("ticket keys");

    private final Supplier<Snapshot> snapshot;

    SecretsUpgrade(Supplier<Snapshot> snapshot) {
        this.snapshot = snapshot;
    }

    /** The predecessor's cookie secret; null without a predecessor. */
    static @Nullable Secrets cookieSecret(Inheritance inheritance) throws IOException {
        List<TransferMessage> offered = inheritance.take(COOKIE_SECRET);
        return offered.isEmpty()
                ? null
                : Secrets.of(TransferMessage.readBytes(offered.get(0).body()));
    }

    @Override
    public void offer(TransferSink successor) throws IOException {
        ByteBuffer secret = ByteBuffer.wrap(snapshot.get().pools().ownSecrets().first());
        successor.send(TransferMessage.of(COOKIE_SECRET, out -> TransferMessage.writeBytes(out, secret)));
    }

    @Override
    public void copy(TransferSink successor) throws IOException {
        for (Map.Entry<String, ServerTls> listener :
                snapshot.get().tls().listeners().entrySet()) {
            successor.send(TransferMessage.of(TICKET_KEYS, out -> {
                out.writeUTF(listener.getKey());
                listener.getValue().writeTicketKeys(out);
            }));
        }
    }

    @Override
    public boolean receive(TransferMessage message) throws IOException {
        if (!message.kind().equals(TICKET_KEYS)) {
            return false;
        }
        DataInputStream in = message.body();
        ServerTls tls = snapshot.get().tls().listeners().get(in.readUTF());
        if (tls != null) {
            tls.inheritTicketKeys(in);
        }
        return true;
    }
}
