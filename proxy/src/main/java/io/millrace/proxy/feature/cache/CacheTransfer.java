package io.millrace.proxy.feature.cache;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.traffic.wire.HeaderName;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The messages in which an upgrade carries the cache. Later releases must read them, or use new kinds. */
@NullMarked
final class CacheTransfer {

    /** Items, each a type byte and a block of bytes. A response is a {@link #HEAD}, any {@link #DATA} and an {@link #END}. */
    static final TransferMessage.Kind ENTRIES = new TransferMessage.Kind("cache-entries/1");

    /** URLs whose responses must go. */
    static final TransferMessage.Kind REMOVALS = new TransferMessage.Kind("cache-removals/1");

    static final byte HEAD = 'H';
    static final byte DATA = 'D';

    /** It comes early if the time is over. */
    static final byte END = 'E';

    /**
     * It also names the rules by which the response was stored.
     * Versions 2 and 3, from 0.4.0 and 0.5.0, have the layout of 4, and those releases read a higher version as their own.
     */
    private static final byte HEAD_VERSION = 4;

    /** A response without its body. Its block may gain fields at the end. */
    record EntryHead(
            String url,
            int status,
            HeaderLines headers,
            Freshness freshness,
            Variant variant,
            Timing timing,
            long bodyBytes) {

        StoredResponse with(StoredBody body, long shiftNanos) {
            Timing shifted =
                    new Timing(timing.receivedNanos() + shiftNanos, timing.latencyNanos(), timing.fullLatencyNanos());
            return new StoredResponse(status, headers, freshness, variant, body, shifted);
        }
    }

    private CacheTransfer() {}

    static ByteBuffer writeHead(String url, StoredResponse response) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        writeText(out, url);
        out.writeInt(response.status);
        TransferMessage.writeBytes(out, ByteBuffer.wrap(response.headers));
        writeFreshness(out, response.freshness);
        writeVariant(out, response.variant);
        out.writeLong(response.timing.receivedNanos());
        out.writeLong(response.body.length());
        out.writeByte(HEAD_VERSION);
        out.writeLong(response.timing.latencyNanos());
        out.writeLong(response.timing.fullLatencyNanos());
        return ByteBuffer.wrap(bytes.toByteArray());
    }

    /** Returns null for a response that must not be taken over. */
    static @Nullable EntryHead readHead(DataInputStream in) throws IOException {
        String url = readText(in);
        int status = in.readInt();
        HeaderLines headers = HeaderLines.parse(TransferMessage.readBytes(in));
        Freshness freshness = readFreshness(in, headers);
        Variant variant = readVariant(in);
        long receivedNanos = in.readLong();
        long bodyBytes = in.readLong();
        int version = in.readUnsignedByte();
        Timing timing = new Timing(receivedNanos, in.readLong(), in.readLong());
        return version >= HEAD_VERSION || isSafeFromOlderVersion(version, headers, freshness)
                ? new EntryHead(url, status, headers, freshness, variant, timing, bodyBytes)
                : null;
    }

    /**
     * Older versions stored any user's response that had a lifetime, and its Vary need not name that user's credential.
     * Without a lifetime, only version 3 is known to have stored for anonymous requests alone.
     */
    private static boolean isSafeFromOlderVersion(int version, HeaderLines headers, Freshness sent) {
        if (sent.lifetime() <= 0) {
            return version == 3;
        }
        return Freshness.addressesSharedCaches(headers);
    }

    private static void writeFreshness(DataOutputStream out, Freshness freshness) throws IOException {
        out.writeBoolean(freshness.isPublic());
        out.writeLong(freshness.lifetime());
        out.writeLong(freshness.age());
        out.writeLong(freshness.whileRevalidate());
        out.writeLong(freshness.ifError());
    }

    private static Freshness readFreshness(DataInputStream in, HeaderLines headers) throws IOException {
        return new Freshness(
                true,
                in.readBoolean(),
                in.readLong(),
                in.readLong(),
                in.readLong(),
                in.readLong(),
                Freshness.limit(headers, WallClock.source().instant()));
    }

    private static void writeVariant(DataOutputStream out, Variant variant) throws IOException {
        writeText(out, variant.scope().route());
        writeText(out, variant.scope().pool());
        out.writeBoolean(variant.scope().secure());
        writeText(out, variant.scope().forwarding());
        out.writeInt(variant.names().size());
        for (int i = 0; i < variant.names().size(); i++) {
            writeText(out, variant.names().get(i).toString());
            writeText(out, variant.values().get(i));
        }
    }

    private static Variant readVariant(DataInputStream in) throws IOException {
        Variant.Scope scope = new Variant.Scope(readText(in), readText(in), in.readBoolean(), readText(in));
        List<HeaderName> names = new ArrayList<>();
        List<String> values = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            names.add(HeaderName.of(readText(in)));
            values.add(readText(in));
        }
        return new Variant(scope, List.copyOf(names), List.copyOf(values));
    }

    static void writeText(DataOutputStream out, String text) throws IOException {
        TransferMessage.writeBytes(out, ByteBuffer.wrap(text.getBytes(UTF_8)));
    }

    static String readText(DataInputStream in) throws IOException {
        return new String(TransferMessage.readBytes(in), UTF_8);
    }
}
