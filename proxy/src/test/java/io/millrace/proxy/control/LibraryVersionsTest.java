package io.millrace.proxy.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.control.LibraryVersions.Family;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LibraryVersionsTest {
    private static LibraryVersions with(String jars) {
        return new LibraryVersions(
                List.of(
                        "lib/netty-common-4.2.22.Final.jar",
                        "lib/netty-transport-native-io_uring-4.2.22.Final-linux-x86_64.jar",
                        "lib/netty-tcnative-classes-2.0.86.Final.jar",
                        "lib/opentelemetry-api-1.66.0.jar",
                        "lib/jackson-core-2.23.1.jar",
                        "./zstd-jni-1.6.0-1.jar"),
                Stream.of(jars.split(" "))
                        .map("jar:file:/app-1.0.jar!/BOOT-INF/lib/%s.jar!/META-INF/MANIFEST.MF"::formatted)
                        .toList());
    }

    @ParameterizedTest
    @CsvSource({
        "NETTY, netty-common-4.1.128.Final, Netty 4.1.128.Final (expected: 4.2.22.Final",
        "NETTY, netty-common-4.2.7.Final, netty.version to 4.2.22.Final",
        "NETTY, netty-common-4.2.22.Final netty-transport-native-io_uring-4.2.23.Final-linux-x86_64, 22.Final and 4.2.23",
        "NETTY, netty-common-4.2.100.Final, Netty 4.2.100.Final (expected: 4.2.22.Final",
        "TCNATIVE, netty-tcnative-classes-2.0.74.Final, netty-tcnative 2.0.74.Final (expected: 2.0.86.Final",
        "OPENTELEMETRY, opentelemetry-api-1.49.0, opentelemetry.version to 1.66.0"
    })
    void otherVersionsGetTheRemedyAndAreRefusedOnlyForAMissingClass(Family library, String jars, String message)
            throws ConfigChangeException {
        with(jars).require(library, "java.lang.String");
        assertThat(with(jars).differences()).contains(message, "in your build");
        assertThatThrownBy(() -> with(jars).require(library, "Missing")).hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource({
        "jackson-core-2.19.2, jackson-core 2.19.2 (expected: 2.23.1)",
        "zstd-jni-1.6.0-3, zstd-jni 1.6.0-3 (expected: 1.6.0-1)",
        "jackson-core-3.0.2 jackson-core-2.23.1 netty-common netty-reactive-streams-2.0.4, ''"
    })
    void otherDifferencesAreOnlyListed(String jars, String differences) {
        assertThat(with(jars).differences()).isEqualTo(differences);
        assertThat(with(jars).explain(new NoSuchMethodError("parse"))).contains("parse", differences);
    }
}
