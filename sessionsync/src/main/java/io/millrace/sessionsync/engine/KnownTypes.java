package io.millrace.sessionsync.engine;

import java.io.DataInput;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Field;
import java.util.Set;
import java.util.function.Supplier;
import org.jgroups.BytesMessage;
import org.jgroups.EmptyMessage;
import org.jgroups.LongMessage;
import org.jgroups.Message;
import org.jgroups.MessageFactory;
import org.jgroups.ObjectMessage;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.FailureDetection;
import org.jgroups.protocols.FcHeader;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.PingData;
import org.jgroups.protocols.PingHeader;
import org.jgroups.protocols.TpHeader;
import org.jgroups.protocols.UnicastHeader3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.JoinRsp;
import org.jgroups.protocols.pbcast.NakAckHeader2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.util.Digest;
import org.jgroups.util.ObjectInputStreamWithClassloader;
import org.jgroups.util.SeqnoList;
import org.jgroups.util.SizeStreamable;

/**
 * What the cluster library may make of the bytes that a member sends: the messages and classes of discovery, and those that a node of 0.5.0 sends about its view.
 *
 * <p>Why: it knows many more, reads objects by Java serialisation, and makes instances of classes that a message names. So a member that
 * was taken over could run code in the others. What is not known here is refused before any of it is read.
 *
 * <p>Threading: {@link #allowNoOthers} any, before the first channel. Limits: the library has one table of types for the whole process.
 */
final class KnownTypes extends MessageFactory {

    private static final Set<Class<?>> CLASSES = Set.of(
            org.jgroups.stack.IpAddress.class,
            org.jgroups.util.UUID.class,
            org.jgroups.util.ExtendedUUID.class,
            org.jgroups.View.class,
            org.jgroups.ViewId.class,
            org.jgroups.MergeView.class,
            PingData.class,
            JoinRsp.class,
            Digest.class,
            org.jgroups.util.MutableDigest.class,
            SeqnoList.class,
            TpHeader.class,
            PingHeader.class,
            MERGE3.MergeHeader.class,
            FailureDetection.HeartbeatHeader.class,
            VERIFY_SUSPECT2.VerifyHeader.class,
            NakAckHeader2.class,
            UnicastHeader3.class,
            STABLE.StableHeader.class,
            GMS.GmsHeader.class,
            FcHeader.class);

    private KnownTypes() {}

    /** Has the library refuse all types but those that are needed, from now on. */
    static synchronized void allowNoOthers() {
        for (short type = 0; type < creators.length; type++) {
            creators[type] = creatorOrNull(type);
        }
        try {
            refuseSerializedObjects();
            Field byNumber = ClassConfigurator.class.getDeclaredField("magicMap");
            byNumber.setAccessible(true);
            Supplier<?>[] known = (Supplier<?>[]) byNumber.get(null);
            for (int number = 0; number < known.length; number++) {
                if (known[number] != null
                        && !CLASSES.contains(known[number].get().getClass())) {
                    known[number] = null;
                }
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "another version of the cluster library, whose types cannot be told apart", e);
        }
    }

    /** The library reads the property once. If it stayed set, it would also bind a copy in another class loader. */
    private static void refuseSerializedObjects() throws IllegalAccessException {
        String key = "jgroups.deserialization.filter";
        String before = System.setProperty(key, "!*");
        try {
            MethodHandles.lookup().ensureInitialized(ObjectInputStreamWithClassloader.class);
        } finally {
            System.getProperties().compute(key, (same, ours) -> before);
        }
    }

    private static Supplier<? extends Message> creatorOrNull(short type) {
        return switch (type) {
            case Message.BYTES_MSG -> BytesMessage::new;
            case Message.EMPTY_MSG -> EmptyMessage::new;
            case Message.LONG_MSG -> LongMessage::new;
            case Message.OBJ_MSG -> KnownObject::new;
            default -> null;
        };
    }

    /** A message with an object, as some protocols send them to each other: told by its number, never by the name of a class. */
    static final class KnownObject extends ObjectMessage {

        @Override
        public void readPayload(DataInput in) throws IOException, ClassNotFoundException {
            if (in.readByte() == 0) {
                return;
            }
            SizeStreamable read = ClassConfigurator.create(in.readShort());
            read.readFrom(in);
            setObject(read);
        }
    }
}
