package io.millrace.proxy.config;

import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.Rate;
import java.util.List;
import java.util.StringJoiner;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A listener's limits on the connections of one client.
 *
 * @param max open connections; null for any number
 * @param rate of new connections; null for any rate
 * @param group the same for all listeners that count together
 */
@NullMarked
public record ConnectionLimitConfig(
        @Nullable Integer max, @Nullable Rate rate, String group, List<Cidr> except) {

    public String describe() {
        StringJoiner text = new StringJoiner(", ", "connection-limit: ", "");
        if (max != null) {
            text.add(max + " open");
        }
        if (rate != null) {
            long millis = rate.period().toMillis();
            text.add(rate.count() + " new in " + (millis % 1000 == 0 ? millis / 1000 + "s" : millis + "ms"));
        }
        return text.add("for each client of " + group).toString();
    }
}
