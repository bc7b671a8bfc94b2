package io.millrace.proxy.feature.plugin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.plugin.FilterRequest;
import io.millrace.plugin.FilterResult;
import io.millrace.proxy.testing.RawClient;
import java.io.IOException;
import java.net.URLEncoder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Seeded properties of the request that a filter gets. */
final class RequestCopyIT extends PluginFixture {
    private final Random random = new Random(7);

    private String any(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private String word() {
        return any("", ".", "..", "a", "ä", "上", "+", " ", "%", "%2e", "%25", "&", "=", "?") + any("", "", "b", "25");
    }

    private String encode(String text, String mayStay) {
        StringBuilder out = new StringBuilder();
        for (byte octet : text.getBytes(UTF_8)) {
            boolean stays = mayStay.indexOf(octet) >= 0 && random.nextBoolean();
            out.append(stays ? Character.toString(octet) : String.format(any("%%%02x", "%%%02X"), octet));
        }
        return out.toString();
    }

    @Test
    void pathAndQueryAreDecodedExactlyOnce() throws IOException {
        AtomicReference<FilterRequest> seen = new AtomicReference<>();
        start(request -> {
            seen.set(request);
            return FilterResult.respond(200);
        });
        try (RawClient client = connect()) {
            for (int round = 0; round < 150; round++) {
                StringBuilder target = new StringBuilder("/r/r/r");
                Deque<String> segments = new ArrayDeque<>(List.of("", "r", "r", "r"));
                for (int left = 2; left >= 0; left--) {
                    String segment = word();
                    target.append('/').append(encode(segment, "ab25e.+&="));
                    if (segment.equals("..")) {
                        segments.removeLast();
                    }
                    if (!segment.matches("\\.{0,2}")) {
                        segments.add(segment);
                    } else if (left == 0) {
                        segments.add("");
                    }
                }
                String name = word();
                List<String> values = List.of(word(), word());
                target.append("?%s=%s&&other=%%&%s=%s"
                        .formatted(
                                encode(name, "ab25e.?"),
                                encode(values.get(0), "ab25e.?="),
                                URLEncoder.encode(name, UTF_8),
                                URLEncoder.encode(values.get(1), UTF_8)));

                assertThat(client.exchange(request(target.toString())).status())
                        .as("%s", target)
                        .isEqualTo(200);
                assertThat(seen.get().path()).as("%s", target).isEqualTo(String.join("/", segments));
                assertThat(seen.get().query(name)).as("%s", target).isEqualTo(values);
            }
        }
    }

    @Test
    void theFilterAndTheBackendSeeTheSameEditedHeaders() throws IOException {
        String[] names = {"X-A", "x-a", "X-Ab", "Accept", "AUTHORIZATION"};
        List<Consumer<FilterRequest>> edits = new CopyOnWriteArrayList<>();
        AtomicReference<FilterRequest> seen = new AtomicReference<>();
        start(request -> {
            seen.set(request);
            edits.forEach(edit -> edit.accept(request));
            return FilterResult.proceed();
        });
        try (RawClient client = connect()) {
            for (int round = 0; round < 100; round++) {
                List<Map.Entry<String, String>> model =
                        new ArrayList<>(List.of(Map.entry(any(names), "1"), Map.entry("X-a", "2")));
                String sent = request("/", model.get(0).getKey() + ": 1", "X-a: 2");
                edits.clear();
                for (int left = random.nextInt(40); left > 0; left--) {
                    String name = any(names);
                    String value = any("", " ", "v".repeat(300)) + any("", "ä", "a\tb ");
                    String kind = any("add", "set", "remove");
                    model.removeIf(
                            header -> !kind.equals("add") && header.getKey().equalsIgnoreCase(name));
                    if (!kind.equals("remove")) {
                        model.add(Map.entry(name, value.strip()));
                    }
                    edits.add(
                            switch (kind) {
                                case "add" -> request -> request.headers().add(name, value);
                                case "set" -> request -> request.headers().set(name, value);
                                default -> request -> request.headers().remove(name);
                            });
                }
                client.exchange(sent);

                for (String name : names) {
                    assertThat(forwarded.get(round).fields().all(name))
                            .as("%s in round %d", name, round)
                            .isEqualTo(seen.get().headers().all(name))
                            .isEqualTo(model.stream()
                                    .filter(header -> header.getKey().equalsIgnoreCase(name))
                                    .map(Map.Entry::getValue)
                                    .toList());
                }
            }
        }
    }
}
