package io.millrace.sessionsync.engine;

import io.millrace.sessionsync.cluster.Member;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jgroups.Address;
import org.jgroups.util.ExtendedUUID;

/**
 * Addresses of the cluster library that tell a member's name and incarnation.
 *
 * <p>Why: they are in every message, so nobody has to be asked who he is, and no table of names is kept.
 */
final class MemberAddress {

    private static final byte[] NAME = {'n'};
    private static final byte[] INCARNATION = {'i'};
    private static final byte[] GOSSIP = {'g'};
    private static final int RADIX = 36;

    private MemberAddress() {}

    /**
     * A new address, different from all others, of a member. A node of 0.5.0 links only to addresses with the gossip
     * mark, and forms its view sooner if they sort after its own.
     */
    static Address of(Member member) {
        String incarnation = Long.toUnsignedString(member.incarnation(), RADIX);
        return new ExtendedUUID(Long.MAX_VALUE, UUID.randomUUID().getLeastSignificantBits())
                .put(NAME, nameBytes(member))
                .put(INCARNATION, incarnation.getBytes(StandardCharsets.US_ASCII))
                .put(GOSSIP, new byte[] {'1'});
    }

    /** The member that an address tells, {@code null} when it tells none. */
    static Member memberOrNull(Address address) {
        if (!(address instanceof ExtendedUUID told)) {
            return null;
        }
        byte[] name = told.get(NAME);
        byte[] incarnation = told.get(INCARNATION);
        if (name == null || name.length == 0 || incarnation == null) {
            return null;
        }
        try {
            String digits = new String(incarnation, StandardCharsets.US_ASCII);
            return new Member(new String(name, StandardCharsets.UTF_8), Long.parseUnsignedLong(digits, RADIX));
        } catch (NumberFormatException notOurs) {
            return null;
        }
    }

    static byte[] nameBytes(Member member) {
        return member.name().getBytes(StandardCharsets.UTF_8);
    }
}
