package io.millrace.proxy.net.quic;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetAddress;
import java.security.SecureRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RetryTokensTest {
    private static final InetAddress CLIENT = InetAddress.getLoopbackAddress();
    private static final long NOW = 1234;

    private final RetryTokens tokens = new RetryTokens(new SecureRandom());
    private final ByteBuf token = Unpooled.buffer();

    @BeforeEach
    void write() {
        tokens.write(token, Unpooled.copyLong(42), CLIENT, NOW);
    }

    @Test
    void carriesTheOriginalIdUntilItExpires() {
        assertThat(token.getLong(RetryTokens.ID_OFFSET)).isEqualTo(42);
        assertThat(tokens.isValid(token, CLIENT, NOW + RetryTokens.LIFETIME_NANOS))
                .isTrue();
        assertThat(tokens.isValid(token, CLIENT, NOW + RetryTokens.LIFETIME_NANOS + 1))
                .isFalse();
    }

    @Test
    void isOnlyForItsAddressAndItsMaker() throws IOException {
        assertThat(tokens.isValid(token, InetAddress.getByName("127.0.0.2"), NOW))
                .isFalse();
        assertThat(new RetryTokens(new SecureRandom()).isValid(token, CLIENT, NOW))
                .isFalse();
    }

    @Test
    void anyChangeMakesItInvalid() {
        for (int at = 0; at < token.readableBytes(); at++) {
            assertThat(tokens.isValid(token.copy().setByte(at, token.getByte(at) ^ 1), CLIENT, NOW))
                    .isFalse();
            assertThat(tokens.isValid(token.slice(0, at), CLIENT, NOW)).isFalse();
        }
    }
}
