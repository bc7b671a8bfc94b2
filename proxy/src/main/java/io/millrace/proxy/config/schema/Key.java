package io.millrace.proxy.config.schema;

/**
 * One key of a section: its name, its type, whether it may be left out and what holds then.
 *
 * @param defaultValue what holds when the key is left out; null for none
 * @param defaultText the default as a user would write or read it; null for none
 * @param doc one line for the reference and for editors
 */
public record Key<T>(String name, ValueType<T> type, boolean required, T defaultValue, String defaultText, String doc) {

    public static <T> Key<T> required(String name, ValueType<T> type, String doc) {
        return new Key<>(name, type, true, null, null, doc);
    }

    /** A key that means nothing when it is left out, or something found out at run time. */
    public static <T> Key<T> optional(String name, ValueType<T> type, String defaultText, String doc) {
        return new Key<>(name, type, false, null, defaultText, doc);
    }

    public static <T> Key<T> withDefault(String name, ScalarType<T> type, String defaultText, String doc) {
        return new Key<>(name, type, false, type.ofText(defaultText), defaultText, doc);
    }

    public static Key<Values> section(String name, Section type, String doc) {
        return new Key<>(name, type, false, Values.NONE, null, doc);
    }

    /** Whether this is a section whose default is none, which a file may also write as {@code off} or {@code none}. */
    boolean mayBeOff() {
        if (type instanceof ShortForm || (type instanceof ListType<?> list && list.item() instanceof ShortForm)) {
            // Its short form is a name, which may be "off" unless the default says otherwise.
            return "off".equals(defaultText);
        }
        return (type.isSection() || type instanceof SectionOrList) && "none".equals(defaultText);
    }

    /** Whether this is a section that means the same when it is empty and when it is left out. */
    boolean mayBeEmpty() {
        return defaultValue == Values.NONE;
    }
}
