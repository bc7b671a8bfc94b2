package io.millrace.proxy.compat;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** The comparison behind {@link CompatibilityIT} tells compatible changes from incompatible ones. */
class SurfaceTest {

    interface Released {
        void changed(int value);
    }

    interface WithDefaults {
        default void changed(int value) {}

        default void added() {}
    }

    interface WithInheritedAbstractMethod extends Released, Runnable {}

    interface WithOtherParameter {
        default void changed(long value) {}
    }

    @Test
    void additionsAndDroppedRequirementsPass() {
        assertThat(Surface.parse("a\n  x\n  y\nb\n  requires z\n").breaksSince(Surface.parse("a\n  x\n  requires w\n")))
                .isEmpty();
        assertThat(breaks(WithDefaults.class)).isEmpty();
    }

    @Test
    void onlyANewMappingMayRequireAKey() {
        Surface current = Surface.parse("a\n  object\n  requires pool\n  string\n");
        assertThat(current.breaksSince(Surface.parse("a\n  string\n"))).isEmpty();
        assertThat(current.breaksSince(Surface.parse("a\n  object\n  string\n")))
                .containsExactly("a: now requires pool");
    }

    @Test
    void removalsFail() {
        assertThat(Surface.parse("a\n").breaksSince(Surface.parse("a\n  x\nb\n")))
                .containsExactly("a: lost x", "b: removed");
    }

    @Test
    void aNewAbstractMethodFails() {
        assertThat(breaks(WithInheritedAbstractMethod.class)).containsExactly("Api: now requires void run()");
    }

    @Test
    void aChangedSignatureFails() {
        assertThat(breaks(WithOtherParameter.class)).containsExactly("Api: lost void changed(int)");
    }

    private static List<String> breaks(Class<?> successor) {
        return surface(successor)
                .breaksSince(Surface.parse(surface(Released.class).text()));
    }

    private static Surface surface(Class<?> type) {
        Surface surface = new Surface();
        LibrarySurface.describe(type, "Api", surface);
        return surface;
    }
}
