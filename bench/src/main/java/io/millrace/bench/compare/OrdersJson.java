package io.millrace.bench.compare;

import java.time.Instant;
import java.util.Locale;
import java.util.Random;
import java.util.StringJoiner;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** The body of the compression workloads: a page of orders from an API, with random IDs, times, names and prices. */
@NullMarked
final class OrdersJson {
    private static final int MIN_BYTES = 30_000;

    private final Random random = new Random(1);

    private OrdersJson() {}

    /** The same text every time, just over 30 KB. */
    static String text() {
        OrdersJson source = new OrdersJson();
        StringJoiner orders = new StringJoiner(",", "{\"page\":1,\"orders\":[", "]}");
        while (orders.length() < MIN_BYTES) {
            orders.add(source.order());
        }
        return orders.toString();
    }

    private String order() {
        StringJoiner items = new StringJoiner(",", "[", "]");
        for (int left = random.nextInt(1, 4); left > 0; left--) {
            items.add(item());
        }
        return String.format(
                Locale.ROOT,
                """
                {"id":"%s","createdAt":"%s","status":"%s",\
                "customer":{"id":%d,"name":"%s %s","email":"%5$s.%6$s@example.com"},\
                "shipping":{"street":"%d %s Street","city":"%s","postalCode":"%05d"},"items":%s}""",
                new UUID(random.nextLong(), random.nextLong()),
                Instant.ofEpochSecond(1_750_000_000L + random.nextInt(10_000_000)),
                oneOf("open", "paid", "packed", "shipped", "delivered", "returned"),
                random.nextInt(1_000_000),
                oneOf("Ann", "Bruno", "Chen", "Divya", "Emma", "Farid", "Greta", "Hiro", "Ines", "Jonas"),
                oneOf("Garcia", "Ivanov", "Kim", "Meyer", "Nguyen", "Okafor", "Patel", "Rossi", "Silva", "Wang"),
                random.nextInt(1, 200),
                oneOf("Bridge", "Church", "Garden", "Harbour", "High", "Market", "Mill", "Station"),
                oneOf("Berlin", "Dublin", "Lisbon", "Lyon", "Madrid", "Milan", "Prague", "Vienna"),
                random.nextInt(100_000),
                items);
    }

    private String item() {
        return String.format(
                Locale.ROOT,
                """
                {"sku":"%08X","title":"%s %s","quantity":%d,"price":{"amount":%.2f,"currency":"EUR"}}""",
                random.nextInt(),
                oneOf("Bamboo", "Ceramic", "Compact", "Folding", "Leather", "Steel", "Waterproof", "Wireless"),
                oneOf("backpack", "bottle", "chair", "desk lamp", "headphones", "kettle", "keyboard", "notebook"),
                random.nextInt(1, 5),
                random.nextDouble(2, 300));
    }

    private String oneOf(String... words) {
        return words[random.nextInt(words.length)];
    }
}
