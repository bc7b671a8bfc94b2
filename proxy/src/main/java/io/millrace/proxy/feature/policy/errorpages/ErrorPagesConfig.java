package io.millrace.proxy.feature.policy.errorpages;

import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.value.WholeResponse;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The {@code error-pages} policy, with the content of its files. */
@NullMarked
record ErrorPagesConfig(Map<Integer, Page> byStatus) implements PolicyConfig {

    /**
     * One page.
     *
     * @param source the name of its file, or "text"
     * @param head the status and headers that it is sent with
     * @param backend whether it also replaces a backend's response
     */
    public record Page(String source, WholeResponse head, Content content, boolean backend) {

        byte[] body() {
            byte[] all = content.bytes();
            return head.bodyStart() == 0 ? all : Arrays.copyOfRange(all, head.bodyStart(), all.length);
        }
    }

    /** The bytes of a file, shared by all pages that name it. */
    public static final class Content {

        private final byte[] bytes;

        Content(byte[] bytes) {
            this.bytes = bytes;
        }

        /** The array must not be changed. */
        public byte[] bytes() {
            return bytes;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Content that && Arrays.equals(bytes, that.bytes);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(bytes);
        }
    }

    ErrorPagesConfig {
        byStatus = Map.copyOf(byStatus);
    }

    @Override
    public String sample() {
        return "error-pages: { 404: { text: sample, backend: true } }";
    }

    @Override
    public String describe() {
        return new TreeMap<>(byStatus)
                .entrySet().stream()
                        .map(each -> each.getKey() + " " + each.getValue().source()
                                + (each.getValue().backend() ? " (also for backend responses)" : ""))
                        .collect(Collectors.joining(", ", "error-pages: ", ""));
    }
}
