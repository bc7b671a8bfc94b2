package io.millrace.bench.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RequestVariantsTest {
    private static List<String> thousandOf(String path, String header) {
        return Stream.generate(new RequestVariants<>(
                        path, List.of(header), (filled, headers) -> filled + " " + headers.get(0)))
                .limit(1000)
                .toList();
    }

    @Test
    void placeholdersDifferBetweenRequestsAndKeepTheirLength() {
        assertThat(thousandOf("/orders/{random:12}", "Cookie: a={random:40}; b=1"))
                .doesNotHaveDuplicates()
                .allMatch(request -> request.matches("/orders/[\\w-]{12} Cookie: a=[\\w-]{40}; b=1"));
    }

    @Test
    void otherBracesAreSentAsTyped() {
        assertThat(thousandOf("/{id}", "X-Note: {random}")).containsOnly("/{id} X-Note: {random}");
    }
}
