package io.millrace.proxy.feature.policy.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClaimMismatchTest {
    private long nowNanos;
    private final ClaimMismatch mismatch =
            new ClaimMismatch(new TokenRules(List.of("me"), List.of("shpo"), List.of(), List.of(), 0), () -> nowNanos);

    private void refuse(int count, TokenRefusal refusal) {
        IntStream.range(0, count).forEach(i -> mismatch.onRefused(refusal));
    }

    @Test
    void namesTheSettingWhileTokensKeepFailingOnIt() {
        refuse(100, TokenRefusal.MISSING);
        refuse(9, TokenRefusal.AUDIENCE);
        assertThat(mismatch.unmatched()).isNull();
        refuse(1, TokenRefusal.AUDIENCE);
        assertThat(mismatch.unmatched()).isEqualTo("audience shpo");
        refuse(1, TokenRefusal.ISSUER);
        assertThat(mismatch.unmatched()).isEqualTo("issuer me");
        nowNanos += TimeUnit.SECONDS.toNanos(11);
        assertThat(mismatch.unmatched()).isNull();
    }

    @Test
    void oneAdmittedTokenProvesTheSetting() {
        refuse(100, TokenRefusal.AUDIENCE);
        mismatch.onAdmitted();
        refuse(100, TokenRefusal.AUDIENCE);
        assertThat(mismatch.unmatched()).isNull();
    }
}
