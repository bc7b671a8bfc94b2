package io.millrace.bench.compare;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import org.jspecify.annotations.NullMarked;

/** The request of the production workload: a GET with 13 browser headers of about 1.6 KB, among them 8 cookies and a 600-character token. */
@NullMarked
record BrowserRequest(String path, List<String> headers) {
    private static final String ALPHANUMERIC = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

    /** The same bytes every time. */
    static BrowserRequest repeated() {
        Random random = new Random(1);
        return withIds(length -> random.ints(length, 0, ALPHANUMERIC.length())
                .mapToObj(ALPHANUMERIC::charAt)
                .collect(StringBuilder::new, StringBuilder::append, StringBuilder::append)
                .toString());
    }

    /** With placeholders that {@code bench/load} fills anew for each request. */
    static BrowserRequest varied() {
        return withIds(length -> "{random:" + length + "}");
    }

    private static BrowserRequest withIds(IntFunction<String> id) {
        return new BrowserRequest(
                "/api/v2/orders/" + id.apply(12) + "/items?page=2&sort=price",
                List.of(
                        "User-Agent: Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko)"
                                + " Chrome/141.0.0.0 Safari/537.36",
                        "Accept: application/json, text/plain, */*",
                        "Accept-Encoding: gzip, deflate, br, zstd",
                        "Accept-Language: en-US,en;q=0.9,de;q=0.8",
                        "Referer: https://shop.example.com/account/orders/" + id.apply(12),
                        "Sec-Ch-Ua: \"Google Chrome\";v=\"141\", \"Not?A_Brand\";v=\"8\", \"Chromium\";v=\"141\"",
                        "Sec-Ch-Ua-Mobile: ?0",
                        "Sec-Ch-Ua-Platform: \"Windows\"",
                        "Sec-Fetch-Dest: empty",
                        "Sec-Fetch-Mode: cors",
                        "Sec-Fetch-Site: same-origin",
                        "Authorization: Bearer " + id.apply(600),
                        "Cookie: session=" + id.apply(64) + "; csrf=" + id.apply(43) + "; cart=" + id.apply(36)
                                + "; visitor=" + id.apply(32) + "; analytics=" + id.apply(80) + "; consent="
                                + id.apply(96) + "; experiments=" + id.apply(40) + "; locale=en-US"));
    }

    /** The headers as options of {@code h2load} or {@code bench/load}. */
    List<String> headerOptions() {
        List<String> options = new ArrayList<>();
        headers.forEach(header -> options.addAll(List.of("-H", header)));
        return options;
    }

    /** The whole request as options of {@code bench/load}. */
    List<String> generatorOptions() {
        List<String> options = headerOptions();
        options.addAll(List.of("--path", path));
        return options;
    }
}
