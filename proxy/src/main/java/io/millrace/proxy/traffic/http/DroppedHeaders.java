package io.millrace.proxy.traffic.http;

import io.millrace.proxy.traffic.wire.DropReason;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the request headers that a listener drops, by name only. It reads a head that no policy has edited yet.
 *
 * <p>Threading: one worker.
 */
@NullMarked
final class DroppedHeaders {

    private static final Logger LOG = LoggerFactory.getLogger(DroppedHeaders.class);
    private static final int MAX_NAMES = 16;
    private static final int MAX_NAME_BYTES = 64;
    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private boolean logged;
    private long loggedNanos;

    /** Entries of the form {@code name:reason}. */
    static List<String> of(RequestHead head, boolean trusted) {
        List<String> entries = new ArrayList<>();
        for (int field = 0; field < head.fieldCount() && entries.size() < MAX_NAMES; field++) {
            DropReason reason = reason(head, field, trusted);
            if (reason != null) {
                entries.add(name(head, field) + ":" + reason.word());
            }
        }
        return entries;
    }

    /** The entries of {@link #of}, and the metadata that an HTTP/1.1 backend is about to miss. */
    static List<String> withGrpcMetadata(List<String> earlier, RequestHead head) {
        List<String> entries = new ArrayList<>(earlier);
        for (int field = 0; field < head.fieldCount() && entries.size() < MAX_NAMES; field++) {
            if (head.isGrpcOnly(field)) {
                entries.add(name(head, field) + ":" + DropReason.UNDERSCORE_NAMES.word());
            }
        }
        return entries;
    }

    private static @Nullable DropReason reason(RequestHead head, int field, boolean trusted) {
        FieldName kind = head.kind(field);
        if (head.erased(field)) {
            return DropReason.LOGIN;
        }
        if (head.dropped(field)) {
            DropReason ofName = head.nameFaultOrNull(field);
            return ofName == null && kind.isFromClient() && kind != FieldName.HOST ? DropReason.CONNECTION : ofName;
        }
        if (ForwardedPolicy.PROXY.matches(head, field)) {
            return DropReason.HTTPOXY;
        }
        return !trusted && ForwardedPolicy.needsTrust(head, field) ? DropReason.TRUSTED_PROXIES : null;
    }

    private static String name(RequestHead head, int field) {
        int length = Math.min(head.receivedNameEnd(field) - head.nameStart(field), MAX_NAME_BYTES);
        return new String(head.bytes(), head.nameStart(field), length, StandardCharsets.US_ASCII)
                .toLowerCase(Locale.ROOT);
    }

    /** An underscore is the one cause that surprises operators, so the node's log names it too. */
    void logUnderscore(RequestHead head, @Nullable String listener, long nowNanos) {
        if (listener == null || (logged && nowNanos - loggedNanos < LOG_INTERVAL_NANOS)) {
            return;
        }
        for (int field = 0; field < head.fieldCount(); field++) {
            if (head.received(field) && head.nameFaultOrNull(field) == DropReason.UNDERSCORE_NAMES) {
                logged = true;
                loggedNanos = nowNanos;
                LOG.info(
                        "listener {}: dropped the request header {}; to forward it, set underscore-names: allow",
                        listener,
                        name(head, field));
                return;
            }
        }
    }
}
