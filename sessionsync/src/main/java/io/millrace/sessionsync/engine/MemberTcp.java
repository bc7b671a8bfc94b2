package io.millrace.sessionsync.engine;

import java.io.DataInput;
import java.util.concurrent.atomic.LongAdder;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.TCP;
import org.jgroups.util.MessageBatch;
import org.jgroups.util.Util;

/**
 * The library's transport over TCP, for which a message that cannot be read is one message less.
 *
 * <p>Threading: that of the library, which reads each connection by a thread of its own.
 * <br>Errors: what {@link KnownTypes} does not allow, and garbage, is dropped and counted.
 * <br>Why: the library reads from the connection as it goes, so that it loses its place with the first such message and with it the
 * connection, and logs a stack for each.
 */
final class MemberTcp extends TCP {

    private final ThreadLocal<MessageReader> readers =
            ThreadLocal.withInitial(() -> new MessageReader(new YieldingPace()));
    private final LongAdder refused;

    MemberTcp(LongAdder refused) {
        this.refused = refused;
        // A virtual thread that gives way leaves its carrier on the core.
        useVirtualThreads(false);
        setId(ClassConfigurator.getProtocolId(TCP.class));
    }

    @Override
    public void receive(Address sender, DataInput in, int length) throws Exception {
        readers.get().read(in, length, message -> super.receive(sender, message, length));
    }

    @Override
    protected void handleMessageBatch(DataInput in, boolean multicast) {
        try {
            MessageBatch[] regularAndUrgent = Util.readMessageBatch(in, multicast);
            processBatch(regularAndUrgent[1], true);
            processBatch(regularAndUrgent[0], false);
        } catch (Exception e) {
            refused.increment();
        }
    }

    @Override
    protected void handleSingleMessage(DataInput in, boolean multicast) {
        try {
            Message message = Util.readMessage(in);
            if (multicast || !unicastDestMismatch(message.getDest())) {
                msg_processing_policy.process(message, message.isFlagSet(Message.Flag.OOB));
            }
        } catch (Exception e) {
            refused.increment();
        }
    }
}
