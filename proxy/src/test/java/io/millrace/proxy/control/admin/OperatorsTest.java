package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.socket.TrustedUsers;
import java.util.OptionalLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OperatorsTest {

    @ParameterizedTest
    @CsvSource(textBlock = """
            998,   -1,    0,     allowed
            998,   -1,    998,   allowed
            998,   -1,    1000,  permission denied for uid 1000
            998,   -1,    ,      permission denied for an unknown user
            65534, -1,    65534, allowed
            65534, 65534, 65534, permission denied for an unknown user
            65534, 65534, 0,     allowed
            """)
    void onlyRootAndTheNodesUserAreAllowed(long node, long ambiguous, Long client, String expected) {
        String verdict = "allowed";
        try {
            Operators.require(
                    new TrustedUsers(node, ambiguous), client == null ? OptionalLong.empty() : OptionalLong.of(client));
        } catch (Problem refused) {
            verdict = refused.getMessage();
        }
        assertThat(verdict).startsWith(expected);
    }
}
