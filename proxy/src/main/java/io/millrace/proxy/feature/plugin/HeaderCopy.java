package io.millrace.proxy.feature.plugin;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.plugin.Headers;
import io.millrace.proxy.config.value.EditableHeaders;
import io.millrace.proxy.traffic.http.ForwardedPolicy;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.Head;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A filter's private copy of a head. It validates edits and records them for the original, which the filter never
 * touches: a call may outlast its request. Threading: any thread, under this object's lock.
 */
@NullMarked
final class HeaderCopy implements Headers {
    private static final int MAX_EDITS = 200;
    private static final int MAX_ADDED_BYTES = 32 * 1024;
    private static final int MAX_CACHED_NAME = 64;

    /** Recent names by their hash. A race only prepares a name twice, because they are immutable. */
    private static final @Nullable HeaderName[] NAMES = new HeaderName[256];

    /** @param value null for a removal */
    private record Edit(
            HeaderName name, boolean removes, @Nullable String value) {
        void applyTo(Head head) {
            if (head instanceof RequestHead request && name.kind() == FieldName.HOST && value != null) {
                request.rewriteHost(value.getBytes(ISO_8859_1), value.length());
                return;
            }
            for (int field = 0; removes && field < head.fieldCount(); field++) {
                if (name.matchesAlias(head, field)) {
                    head.erase(field);
                }
            }
            if (removes && head instanceof RequestHead request) {
                request.suppress(name.kind());
            }
            if (value != null) {
                head.add(name, value);
            }
        }
    }

    private final Head copy;
    private final boolean trusted;
    private final List<Edit> edits = new ArrayList<>(2);
    /** The received headers that could pass for one which the filter has read, but that it was not shown. */
    private @Nullable BitSet unchecked;

    private int addedBytes;
    private boolean frozen;

    /** @param trusted whether the sender's forwarding headers count */
    HeaderCopy(Head copy, boolean trusted) {
        this.copy = copy;
        this.trusted = trusted;
    }

    private static HeaderName prepared(String name) {
        int slot = name.hashCode() & (NAMES.length - 1);
        HeaderName known = NAMES[slot];
        if (known == null || !known.toString().equals(name)) {
            known = HeaderName.of(name);
            if (name.length() <= MAX_CACHED_NAME) {
                NAMES[slot] = known;
            }
        }
        return known;
    }

    /** Checks a header that a filter writes. No message has the value, which may be a secret. */
    static HeaderName validate(String name, String value) {
        HeaderName valid = prepared(name);
        if (valid.kind() != FieldName.OTHER && EditableHeaders.isFixed(name)) {
            throw new IllegalArgumentException("cannot edit " + name + ", because Millrace writes it itself");
        }
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if ((c < ' ' && c != '\t') || c == 0x7f || c > 0xff) {
                throw new IllegalArgumentException(
                        "invalid value of " + name + " (expected: ISO 8859-1 without control characters)");
            }
        }
        return valid;
    }

    static void requireWithinLimits(int edits, long bytes) {
        if (edits > MAX_EDITS || bytes > MAX_ADDED_BYTES) {
            throw new IllegalArgumentException("too many or too large headers (expected: at most " + MAX_EDITS
                    + " edits and " + MAX_ADDED_BYTES + " bytes)");
        }
    }

    private boolean dropped(int field) {
        return copy.dropped(field) && !copy.kind(field).hopByHop();
    }

    private boolean visible(int field) {
        return !dropped(field) && (trusted || !copy.received(field) || !ForwardedPolicy.needsTrust(copy.kind(field)));
    }

    /** Some backends read an alias as the header itself, and variables still read one that Connection names. */
    private void markUnchecked(int field) {
        if (!frozen && copy instanceof RequestHead && copy.received(field)) {
            unchecked = Objects.requireNonNullElseGet(unchecked, BitSet::new);
            unchecked.set(field);
        }
    }

    @Override
    public Optional<String> get(String name) {
        List<String> values = all(name);
        return switch (values.size()) {
            case 0 -> Optional.empty();
            case 1 -> Optional.of(values.get(0));
            default -> Optional.of(String.join(name.equalsIgnoreCase("Cookie") ? "; " : ", ", values));
        };
    }

    @Override
    public synchronized List<String> all(String name) {
        HeaderName wanted = prepared(name);
        if (wanted.kind() == FieldName.HOST && copy instanceof RequestHead request) {
            return List.of(text(request.forwardedAuthorityStart(), request.forwardedAuthorityEnd()));
        }
        List<String> values = new ArrayList<>(1);
        for (int field = 0; field < copy.fieldCount(); field++) {
            if (!wanted.matchesAlias(copy, field)) {
                continue;
            }
            if (!wanted.matches(copy, field) || dropped(field)) {
                markUnchecked(field);
            } else if (visible(field)) {
                values.add(copy.value(field));
            }
        }
        return Collections.unmodifiableList(values);
    }

    @Override
    public synchronized Set<String> names() {
        return IntStream.range(0, copy.fieldCount())
                .filter(this::visible)
                .mapToObj(field ->
                        text(copy.nameStart(field), copy.nameEnd(field)).toLowerCase(Locale.ROOT))
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    synchronized String text(int from, int to) {
        return new String(copy.bytes(), from, to - from, ISO_8859_1);
    }

    @Override
    public void set(String name, String value) {
        edit(new Edit(validate(name, value), true, value));
    }

    @Override
    public void add(String name, String value) {
        edit(new Edit(validate(name, value), false, value));
    }

    @Override
    public void remove(String name) {
        edit(new Edit(validate(name, ""), true, null));
    }

    private synchronized void edit(Edit edit) {
        requireEditable();
        String value = Objects.requireNonNullElse(edit.value(), "");
        int bytes = edit.name().toString().length() + value.length();
        requireWithinLimits(edits.size() + 1, (long) addedBytes + bytes);
        if (edit.name().kind() == FieldName.HOST
                && copy instanceof RequestHead
                && !(edit.removes() && RequestHead.isAuthority(value.getBytes(ISO_8859_1)))) {
            throw new IllegalArgumentException(
                    "invalid edit of Host (expected: set, with a host and an optional port)");
        }
        addedBytes += bytes;
        edit.applyTo(copy);
        edits.add(edit);
    }

    synchronized void requireEditable() {
        if (frozen) {
            throw new IllegalStateException("too late for an edit (expected: before the filter's result)");
        }
    }

    synchronized int heldBytes() {
        return copy.heldBytes() + addedBytes;
    }

    synchronized void freeze() {
        frozen = true;
    }

    /** Call it after {@link #freeze}. */
    void applyTo(Head original) {
        if (unchecked != null) {
            unchecked.stream().forEach(original::erase);
        }
        for (Edit edit : edits) {
            edit.applyTo(original);
        }
    }
}
