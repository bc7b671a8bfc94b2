package io.millrace.healthcheck.name;

import static io.millrace.healthcheck.name.NamePolicy.Families.BOTH;
import static io.millrace.healthcheck.name.NamePolicy.Families.IPV4_FIRST;
import static io.millrace.healthcheck.name.NamePolicy.Families.IPV6_FIRST;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
final class FamilyChoiceTest {
    private static final InetAddress A = InetAddress.ofLiteral("192.0.2.1");
    private static final InetAddress B = InetAddress.ofLiteral("192.0.2.2");
    private static final InetAddress X = InetAddress.ofLiteral("2001:db8::1");
    private static final List<InetAddress> ALL = List.of(A, B, X);

    private final Set<InetAddress> routed = new HashSet<>();
    private final FamilyChoice choice = new FamilyChoice(routed::contains);

    @Test
    void takesTheOtherFamilyUntilThePreferredOneHasARoute() {
        assertThat(choice.choose(IPV4_FIRST, ALL)).as("no route at all").isEqualTo(IPV4_FIRST);
        routed.add(X);
        assertThat(choice.choose(IPV4_FIRST, ALL)).isEqualTo(IPV6_FIRST);
        assertThat(choice.choose(IPV4_FIRST, List.of(X))).isEqualTo(IPV6_FIRST);
        routed.add(B);
        assertThat(choice.choose(IPV4_FIRST, ALL)).isEqualTo(IPV4_FIRST);
        routed.remove(B);
        assertThat(choice.choose(IPV4_FIRST, ALL)).as("a lost route").isEqualTo(IPV4_FIRST);
    }

    @Test
    void leavesANameWithOneAddressOfEachFamilyToItsFallback() {
        routed.add(X);
        assertThat(choice.choose(IPV4_FIRST, List.of(A, X))).isEqualTo(IPV4_FIRST);
    }

    @Test
    void startsAgainWithAnotherPolicy() {
        routed.add(A);
        assertThat(choice.choose(IPV4_FIRST, ALL)).isEqualTo(IPV4_FIRST);
        assertThat(choice.choose(IPV6_FIRST, ALL)).isEqualTo(IPV4_FIRST);
        assertThat(choice.choose(BOTH, ALL)).isEqualTo(BOTH);
    }
}
