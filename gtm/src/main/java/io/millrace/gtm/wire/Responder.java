package io.millrace.gtm.wire;

import io.millrace.gtm.zone.ServiceAnswer;
import io.millrace.gtm.zone.ZoneNode;
import io.millrace.gtm.zone.Zones;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Opcode;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Type;

/**
 * Answers one query at a time. Common queries take a path that does not allocate; dnsjava parses and builds the rest.
 * One thread owns an instance, whose accessors describe the last response.
 */
@NullMarked
public final class Responder {

    /** The largest response to a UDP query. */
    public static final int MAX_UDP_RESPONSE = Query.MAX_UDP_PAYLOAD;

    private final Query query = new Query();
    private final FastWriter writer = new FastWriter(query);
    private final Requester requester;
    private final ServiceLookup lookup;
    private final boolean fastPath;
    private int length;
    private int rcode;
    private long identity;

    /** The caller sets {@code requester} before each query. */
    public Responder(Requester requester, SplittableRandom random) {
        this(requester, random, true);
    }

    Responder(Requester requester, SplittableRandom random, boolean fastPath) {
        this.requester = requester;
        this.lookup = new ServiceLookup(query.subnet, requester, random);
        this.fastPath = fastPath;
    }

    /** Returns false if the message gets no response, because it is one itself or has no header. */
    public boolean respond(byte[] message, int messageLength, Zones zones) {
        query.reset(message);
        if (messageLength < Query.HEADER_LENGTH || (query.flags() & FastWriter.QR) != 0) {
            return false;
        }
        if (!fastPath || !FastParser.parse(query, messageLength)) {
            query.reset(message);
            GeneralParser.parse(query, messageLength);
        }
        int error = errorOf(query);
        ZoneNode node = error == Rcode.NOERROR ? zones.find(query.name, query.nameLength) : null;
        if (node == null) {
            fail(error == Rcode.NOERROR ? Rcode.REFUSED : error);
        } else {
            answer(node, zones);
        }
        return true;
    }

    private static int errorOf(Query query) {
        if (query.opcode() != Opcode.QUERY) {
            return Rcode.NOTIMP;
        }
        if (query.ednsVersion > 0 && !query.malformed) {
            return Rcode.BADVERS;
        }
        if (query.malformed || query.nameLength == 0) {
            return Rcode.FORMERR;
        }
        return switch (query.type) {
            case Type.OPT, Type.TSIG -> Rcode.FORMERR;
            case Type.TKEY, Type.MAILA, Type.MAILB -> Rcode.NOTIMP;
            case Type.AXFR, Type.IXFR -> Rcode.REFUSED;
            default -> query.dnsClass == DClass.IN ? Rcode.NOERROR : Rcode.REFUSED;
        };
    }

    private void answer(ZoneNode node, Zones zones) {
        int maxLength = query.maxResponseLength(requester);
        boolean common = fastPath && node.cnameTarget() == null && query.type != Type.ANY && !node.has(query.type);
        if (common) {
            length = writeCommon(node);
        }
        if (!common || length > maxLength) {
            byte[] response = new GeneralResponse(query, zones, lookup).build(node, maxLength);
            length = response.length;
            System.arraycopy(response, 0, writer.buffer, 0, length);
        }
        if (lookup.takeFailure()) {
            fail(Rcode.SERVFAIL);
            return;
        }
        rcode = writer.buffer[3] & 0xf;
        boolean hasAnswers = Query.unsignedShort(writer.buffer, 6) > 0;
        boolean address = query.type == Type.A || query.type == Type.AAAA;
        int kind = hasAnswers && (address || node.has(query.type)) ? query.type : 0;
        identity = (long) node.hash() << 32 | (long) kind << 16;
    }

    private int writeCommon(ZoneNode node) {
        ServiceAnswer answer = lookup.resolve(node, query.type);
        byte[] cname = answer.cname();
        if (cname != null) {
            return writer.cname(cname, answer.ttlSeconds());
        }
        if (answer.addressCount() > 0) {
            return writer.addresses(answer);
        }
        return writer.negative(
                node.exists() ? Rcode.NOERROR : Rcode.NXDOMAIN, node.soa(), lookup.negativeTtlSeconds(node));
    }

    /** Replaces the response with an error that has no records. */
    public void fail(int error) {
        rcode = error;
        identity = error;
        length = writer.empty(0, error);
    }

    /** Replaces the response with a truncated one, which asks the client to retry over TCP. */
    public void truncate() {
        length = writer.empty((Query.unsignedShort(writer.buffer, 2) & FastWriter.AA) | FastWriter.TC, rcode);
    }

    /** Holds the response in its first {@link #length} bytes. */
    public byte[] response() {
        return writer.buffer;
    }

    public int length() {
        return length;
    }

    public int rcode() {
        return rcode;
    }

    public boolean truncated() {
        return (Query.unsignedShort(writer.buffer, 2) & FastWriter.TC) != 0;
    }

    /**
     * Equal for responses that rate limiting counts together. An attacker cannot vary it by letter case, by names under
     * a wildcard, by names that do not exist, or by types that have no data.
     */
    public long identity() {
        return identity;
    }

    /** The client subnet as {@code address/source/scope}, or null. */
    public @Nullable String subnet() {
        return query.subnet.present() ? query.subnet.toString() : null;
    }
}
