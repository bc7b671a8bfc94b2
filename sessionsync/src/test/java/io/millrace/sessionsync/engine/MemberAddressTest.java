package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.cluster.Member;
import org.jgroups.Address;
import org.jgroups.util.ByteArrayDataInputStream;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jgroups.util.ExtendedUUID;
import org.jgroups.util.UUID;
import org.jgroups.util.Util;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemberAddressTest {

    @ParameterizedTest
    @ValueSource(longs = {0, 1, -1, Long.MIN_VALUE, Long.MAX_VALUE})
    void anAddressTellsNameAndIncarnationAfterItWasOnTheWire(long incarnation) throws Exception {
        Member member = new Member("lb-1.zone-ä", incarnation);
        ByteArrayDataOutputStream out = new ByteArrayDataOutputStream(64);
        Util.writeAddress(MemberAddress.of(member), out);
        Address read = Util.readAddress(new ByteArrayDataInputStream(out.buffer(), 0, out.position()));

        assertThat(MemberAddress.memberOrNull(read)).isEqualTo(member);
    }

    @Test
    void twoAddressesOfOneMemberDiffer() {
        Member member = new Member("lb-1", 1);
        assertThat(MemberAddress.of(member)).isNotEqualTo(MemberAddress.of(member));
    }

    @Test
    void anAddressOfAnotherProgramIsNobodys() {
        assertThat(MemberAddress.memberOrNull(null)).isNull();
        assertThat(MemberAddress.memberOrNull(UUID.randomUUID())).isNull();
        assertThat(MemberAddress.memberOrNull(ExtendedUUID.randomUUID())).isNull();
        assertThat(MemberAddress.memberOrNull(
                        ExtendedUUID.randomUUID().put("n", new byte[] {'a'}).put("i", new byte[] {'~'})))
                .isNull();
    }
}
