package io.millrace.gtm.zone;

import java.net.InetAddress;
import org.jspecify.annotations.NullMarked;

/** A record whose data depends neither on health nor on the source of the query. */
@NullMarked
public sealed interface StaticRecord {

    /** The root name, as the target of an MX or SRV record. */
    String NO_TARGET = ".";

    /** The absolute owner name. A first label of {@code *} makes it a wildcard. */
    String name();

    int ttlSeconds();

    /** An A or AAAA record, by the family of the address. */
    record Address(String name, int ttlSeconds, InetAddress address) implements StaticRecord {}

    record Cname(String name, int ttlSeconds, String target) implements StaticRecord {}

    /** The text is sent as UTF-8, split into strings of 255 bytes. */
    record Txt(String name, int ttlSeconds, String text) implements StaticRecord {}

    record Caa(String name, int ttlSeconds, int flags, String tag, String value) implements StaticRecord {}

    /** A mail exchanger. The target {@link #NO_TARGET} means that the name accepts no mail (RFC 7505). */
    record Mx(String name, int ttlSeconds, int preference, String target) implements StaticRecord {}

    /** The location of a service. The target {@link #NO_TARGET} means that it is not offered (RFC 2782). */
    record Srv(String name, int ttlSeconds, int priority, int weight, int port, String target)
            implements StaticRecord {}
}
