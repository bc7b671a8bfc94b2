package io.millrace.bench.load;

import java.util.List;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The HTTP requests of a run, in which each {@code {random:N}} of the path and headers is replaced by N random characters.
 *
 * <p>The requests are built in advance and sent in turn, so varying them costs the generator nothing. There are far more of them
 * than an HPACK table holds.
 */
@NullMarked
public final class RequestVariants<T> implements Supplier<T> {
    /** A prime, so that a connection sees all variants whatever the number of connections. */
    private static final int VARIANTS = 2003;

    private static final Pattern PLACEHOLDER = Pattern.compile("\\{random:(\\d{1,4})}");
    private static final String BASE64URL = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

    private final List<T> requests;
    private int next;

    /** @param encoder builds a request from a path and headers */
    RequestVariants(String path, List<String> headers, BiFunction<String, List<String>, T> encoder) {
        boolean varies = Stream.concat(Stream.of(path), headers.stream()).anyMatch(PLACEHOLDER.asPredicate());
        Random random = new Random(1);
        requests = Stream.generate(() -> encoder.apply(
                        filled(path, random),
                        headers.stream().map(header -> filled(header, random)).toList()))
                .limit(varies ? VARIANTS : 1)
                .toList();
    }

    /** Replaces each placeholder in {@code text}. */
    public static String filled(String text, Random random) {
        return PLACEHOLDER.matcher(text).replaceAll(placeholder -> {
            char[] characters = new char[Integer.parseInt(placeholder.group(1))];
            for (int i = 0; i < characters.length; i++) {
                characters[i] = BASE64URL.charAt(random.nextInt(BASE64URL.length()));
            }
            return new String(characters);
        });
    }

    @Override
    public T get() {
        T request = requests.get(next);
        next = (next + 1) % requests.size();
        return request;
    }
}
