package io.millrace.proxy.feature.policy.auth;

import io.millrace.proxy.config.spec.GuardSpecsTest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of {@code auth}. */
final class AuthSpecTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            auth: {}                                               | 26 | one of basic, forward, jwt
            auth: on                                               | 26 | basic, forward
            auth: { basic: { users-file: missing } }               | 49 | no such file
            auth: { forward: { pool: q } }                         | 45 | unknown pool "q"
            auth: { forward: { pool: p, copy-headers: [ Host ] } } | 64 | cannot copy header
            auth: { forward: { pool: p, sign-in: id.test } }       | 57 | a URL such as
            auth: { forward: { pool: p, host: "a:70000" } }        | 54 | a port
            """)
    void reportsAMistakeOnceWithItsPosition(String keys, int column, String message) {
        GuardSpecsTest.assertMistake(keys, column, message);
    }
}
