package io.millrace.proxy.backend.overload;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class RequestKindsTest {

    private static long kind(String route, String path) {
        return RequestKinds.of(route, path.getBytes(StandardCharsets.US_ASCII), 0, path.length());
    }

    @Test
    void idsDoNotMakeAnotherKind() {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 100; i++) {
            String path = "/users/u" + random.nextInt() + "x/report";
            assertThat(kind("api", path)).as(path).isEqualTo(kind("api", "/users/1/report"));
        }
    }

    @Test
    void routesAndPathsDo() {
        assertThat(List.of(kind("api", "/v1/report"), kind("api", "/v1/cart"), kind("web", "/v1/cart")))
                .doesNotHaveDuplicates();
    }
}
