package io.millrace.proxy.node;

import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.net.tls.ServerTls;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Passes on the generated secrets: the TLS ticket keys, and the secrets of sticky cookies without a file. */
@NullMarked
final class SecretsUpgrade implements UpgradePart {

    private static final StateMessage<SecretRing> COOKIE_SECRETS =
            new StateMessage<>("cookie-secrets/1", SecretRing.class);

    /** Only the secret that signs. Releases up to 0.5.0 send and read nothing else. */
    private static final TransferMessage.Kind COOKIE_SECRET = new TransferMessage.Kind("cookie secret");

    private static final TransferMessage.Kind TICKET_KEYS = new TransferMessage.Kind("ticket keys");

    private final Supplier<Snapshot> snapshot;
    private final GeneratedSecrets cookieSecrets;

    SecretsUpgrade(Supplier<Snapshot> snapshot, GeneratedSecrets cookieSecrets) {
        this.snapshot = snapshot;
        this.cookieSecrets = cookieSecrets;
    }

    /** The predecessor's cookie secrets; empty without a predecessor. */
    static SecretRing cookieSecrets(Inheritance inheritance) throws IOException {
        List<SecretRing> rings = new ArrayList<>();
        COOKIE_SECRETS.take(inheritance, rings::add);
        for (TransferMessage signing : inheritance.take(COOKIE_SECRET)) {
            rings.add(SecretRing.of(0, TransferMessage.readBytes(signing.body())));
        }
        return rings.isEmpty() ? SecretRing.EMPTY : rings.get(0);
    }

    @Override
    public void offer(TransferSink successor) throws IOException {
        successor.send(COOKIE_SECRETS.of(cookieSecrets.ring()));
        ByteBuffer secret = ByteBuffer.wrap(cookieSecrets.keys().first());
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
