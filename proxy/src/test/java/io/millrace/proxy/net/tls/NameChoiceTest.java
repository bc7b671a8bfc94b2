package io.millrace.proxy.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.tls.hello.EcCurve;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which certificate a client gets. */
class NameChoiceTest {

    private record Certificate(String id, EcCurve curve, Set<String> names) {}

    private static Certificate ecdsa(String id, String... names) {
        return new Certificate(id, EcCurve.P256, Set.of(names));
    }

    private static Certificate rsa(String id, String... names) {
        return new Certificate(id, null, Set.of(names));
    }

    private static NameChoice<Certificate> choice(Certificate... certificates) {
        return new NameChoice<>(List.of(certificates), Certificate::names, Certificate::curve);
    }

    private static String named(NameChoice<Certificate> choice, String name, boolean ecdsa) {
        return named(choice, name, ecdsa ? EcCurve.ALL : Set.of());
    }

    private static String named(NameChoice<Certificate> choice, String name, Set<EcCurve> ecdsa) {
        Certificate found = choice.namedOrNull(name, ecdsa);
        return found == null ? null : found.id();
    }

    @Test
    void anExactNameWinsOverAWildcardWhateverComesFirst() {
        NameChoice<Certificate> choice =
                choice(ecdsa("wild", "*.example.com"), ecdsa("exact", "a.example.com"), ecdsa("other", "b.test"));

        assertThat(named(choice, "a.example.com", true)).isEqualTo("exact");
        assertThat(named(choice, "b.example.com", true)).isEqualTo("wild");
        assertThat(named(choice, "b.test", true)).isEqualTo("other");
    }

    @Test
    void aWildcardIsForExactlyOneLabel() {
        NameChoice<Certificate> choice = choice(ecdsa("wild", "*.example.com"));

        assertThat(named(choice, "example.com", true)).isNull();
        assertThat(named(choice, "a.b.example.com", true)).isNull();
        assertThat(named(choice, ".example.com", true)).isNull();
        assertThat(named(choice, "com", true)).isNull();
        assertThat(named(choice, "", true)).isNull();
        assertThat(named(choice, "*.example.com", true)).isEqualTo("wild");
    }

    @Test
    void ofTwoKindsAClientThatTakesEcdsaGetsThat() {
        NameChoice<Certificate> choice = choice(rsa("rsa", "a.test"), ecdsa("ecdsa", "a.test"));

        assertThat(named(choice, "a.test", true)).isEqualTo("ecdsa");
        assertThat(named(choice, "a.test", false)).isEqualTo("rsa");
    }

    @Test
    void aClientGetsTheFirstCurveThatItTakesAndElseRsa() {
        NameChoice<Certificate> choice = choice(
                new Certificate("large", EcCurve.P521, Set.of("a.test")),
                rsa("rsa", "a.test"),
                ecdsa("usual", "a.test"));

        assertThat(named(choice, "a.test", EcCurve.ALL)).isEqualTo("large");
        assertThat(named(choice, "a.test", Set.of(EcCurve.P256, EcCurve.P384))).isEqualTo("usual");
        assertThat(named(choice, "a.test", Set.of(EcCurve.P384))).isEqualTo("rsa");
    }

    /** Programs that know RSA alone would fail otherwise, with a certificate for them on the same listener. */
    @Test
    void whoDoesNotTakeTheExactOneGetsTheWildcardThatItTakes() {
        NameChoice<Certificate> choice = choice(
                ecdsa("exact", "a.example.com"), rsa("wild", "*.example.com"), ecdsa("alone", "a.test", "*.test"));

        assertThat(named(choice, "a.example.com", true)).isEqualTo("exact");
        assertThat(named(choice, "a.example.com", false)).isEqualTo("wild");
        assertThat(named(choice, "a.test", false)).isEqualTo("alone");
    }

    @Test
    void ofOneKindEverybodyGetsThat() {
        assertThat(named(choice(ecdsa("ecdsa", "a.test")), "a.test", false)).isEqualTo("ecdsa");
        assertThat(named(choice(rsa("rsa", "a.test")), "a.test", true)).isEqualTo("rsa");
    }

    @Test
    void ofTheSameKindTheFirstOneListedWins() {
        NameChoice<Certificate> choice = choice(ecdsa("one", "a.test"), ecdsa("two", "a.test", "b.test"));

        assertThat(named(choice, "a.test", true)).isEqualTo("one");
        assertThat(named(choice, "b.test", true)).isEqualTo("two");
    }

    @Test
    void withoutANameTheFirstOneIsChosenOrItsSiblingOfTheOtherKind() {
        NameChoice<Certificate> choice = choice(
                ecdsa("first", "a.test"),
                rsa("unrelated", "b.test"),
                rsa("sibling", "a.test"),
                ecdsa("late", "c.test"));

        assertThat(choice.first(EcCurve.ALL).id()).isEqualTo("first");
        assertThat(choice.first(Set.of()).id()).isEqualTo("sibling");
    }

    @Test
    void aFirstOneWithoutNamesIsStillTheFirst() {
        NameChoice<Certificate> choice = choice(rsa("nameless"), ecdsa("other", "a.test"));

        assertThat(choice.first(EcCurve.ALL).id()).isEqualTo("nameless");
        assertThat(named(choice, "a.test", true)).isEqualTo("other");
    }
}
