package io.millrace.proxy.cli.warmup;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.NullMarked;

/** A sample request. Compiled code is discarded at the first branch that it has never taken, so the samples vary. */
@NullMarked
record Request(String method, String authority, String path, Map<String, String> headers, String body) {

    static final String HOST = "www.sample.invalid";

    private static final String CHARACTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
    private static final List<String> BROWSER = List.of(
            "User-Agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0",
            "Accept-Language: en-US,en;q=0.9",
            "Sec-Ch-Ua: \"Chromium\";v=\"140\", \"Not?A_Brand\";v=\"8\"",
            "Sec-Ch-Ua-Mobile: ?0",
            "Sec-Ch-Ua-Platform: \"Linux\"",
            "Sec-Fetch-Dest: empty",
            "Sec-Fetch-Mode: cors",
            "Sec-Fetch-Site: same-origin");
    private static final List<String> OCCASIONAL = List.of(
            "Origin: https://" + HOST,
            "If-None-Match: \"1\"",
            "If-Modified-Since: Thu, 01 Jan 2026 00:00:00 GMT",
            "Cache-Control: max-age=0",
            "Upgrade-Insecure-Requests: 1",
            "Priority: u=1, i",
            "X-Forwarded-For: 192.0.2.1",
            "X-Request-Id: 0123456789abcdef",
            "Session: 1");

    /** @param authorizations the credentials of each route */
    static List<Request> samples(List<String> authorizations, int count) {
        Random random = new Random(1);
        List<Request> all = new ArrayList<>();
        while (all.size() < count) {
            int route = random.nextInt(authorizations.size());
            List<String> lines = new ArrayList<>(List.of("Accept: */*"));
            if (random.nextInt(8) > 0) {
                lines.addAll(BROWSER);
                lines.add("Accept-Encoding: " + pick(random, "gzip", "gzip, deflate, br", "gzip, deflate, br, zstd"));
                lines.add("Referer: https://" + HOST + "/" + word(random, 40));
                lines.add(
                        "Cookie: session=" + word(random, 64) + "; a=" + word(random, 600) + "; b=" + word(random, 40));
            }
            if (random.nextInt(4) > 0) {
                lines.add("Authorization: " + authorizations.get(route));
            }
            OCCASIONAL.stream().filter(line -> random.nextInt(8) == 0).forEach(lines::add);
            String body = random.nextInt(12) == 0 ? "{\"a\":\"" + word(random, 900) + "\"}" : "";
            if (!body.isEmpty()) {
                lines.addAll(List.of("Content-Type: application/json", "Content-Length: " + body.length()));
            }
            Map<String, String> headers = new LinkedHashMap<>();
            lines.stream().map(line -> line.split(": ", 2)).forEach(pair -> headers.put(pair[0], pair[1]));
            String path = "/"
                    + (random.nextInt(8) == 0
                            ? pick(random, "", "a/" + word(random, 20))
                            : route + "/"
                                    + pick(
                                            random,
                                            "",
                                            "app.js",
                                            "a%20b",
                                            word(random, 30) + "/items?page=2&session=" + word(random, 9)));
            all.add(new Request(
                    body.isEmpty() ? "GET" : "POST", pick(random, HOST, HOST + ":8443"), path, headers, body));
        }
        return all;
    }

    private static String pick(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private static String word(Random random, int maxLength) {
        int start = random.nextInt(CHARACTERS.length());
        return CHARACTERS
                .repeat(2 + maxLength / CHARACTERS.length())
                .substring(start, start + 1 + random.nextInt(maxLength));
    }
}
