package io.millrace.proxy.config.value;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An amount of traffic: a capacity, a demand or a predicted load. A null measure is not declared or not known. */
@NullMarked
public record Workload(
        @JsonPropertyDescription("Requests per second; new connections or flows for layer 4") @Nullable
        Double requests,

        @JsonPropertyDescription("Concurrent connections and requests") @Nullable
        Double connections,

        @JsonPropertyDescription("Bits per second in the busier direction") @Nullable
        Double bandwidth) {
    public static final Workload UNKNOWN = new Workload(null, null, null);
    public static final Workload ZERO = new Workload(0.0, 0.0, 0.0);

    /** The three ways to measure traffic. */
    public enum Measure {
        REQUESTS,
        CONNECTIONS,
        BANDWIDTH;

        /** For example "1200 requests/s", "35 connections" or "1.5Gbit". */
        public String format(double amount) {
            return switch (this) {
                case REQUESTS -> number(amount) + " requests/s";
                case CONNECTIONS -> number(amount) + (number(amount).equals("1") ? " connection" : " connections");
                case BANDWIDTH -> BitRate.format(Math.round(amount));
            };
        }

        private static String number(double amount) {
            BigDecimal exact = BigDecimal.valueOf(amount);
            BigDecimal rounded = amount < 10
                    ? exact.setScale(2, RoundingMode.HALF_UP).round(new MathContext(2))
                    : exact.setScale(0, RoundingMode.HALF_UP);
            return rounded.stripTrailingZeros().toPlainString();
        }
    }

    public static Workload of(Function<Measure, @Nullable Double> amount) {
        return new Workload(
                amount.apply(Measure.REQUESTS), amount.apply(Measure.CONNECTIONS), amount.apply(Measure.BANDWIDTH));
    }

    public @Nullable Double amount(Measure measure) {
        return switch (measure) {
            case REQUESTS -> requests;
            case CONNECTIONS -> connections;
            case BANDWIDTH -> bandwidth;
        };
    }

    public double amountOrZero(Measure measure) {
        Double amount = amount(measure);
        return amount == null ? 0 : amount;
    }

    /** Whether it has any measure. */
    public boolean known() {
        return !equals(UNKNOWN);
    }

    public Workload times(double factor) {
        return of(measure -> amount(measure) == null ? null : (Double) (amountOrZero(measure) * factor));
    }

    /** The sum. A measure that only one side has is taken from that side, as in {@link #max} and {@link #min}. */
    public Workload plus(Workload other) {
        return merge(other, Double::sum);
    }

    public Workload max(Workload other) {
        return merge(other, Math::max);
    }

    public Workload min(Workload other) {
        return merge(other, Math::min);
    }

    /** The sum of the measures that all parts have. */
    public static Workload sumOfAll(List<Workload> parts) {
        Workload sum = parts.stream().reduce(UNKNOWN, Workload::plus);
        return of(
                measure -> parts.stream().allMatch(part -> part.amount(measure) != null) ? sum.amount(measure) : null);
    }

    private Workload merge(Workload other, BinaryOperator<Double> both) {
        return of(measure -> {
            Double mine = amount(measure);
            Double theirs = other.amount(measure);
            if (mine == null || theirs == null) {
                return mine == null ? theirs : mine;
            }
            return both.apply(mine, theirs);
        });
    }

    /** For example "1200 requests/s, 1.5Gbit"; empty if nothing is known. */
    @Override
    public String toString() {
        List<String> parts = new ArrayList<>();
        for (Measure measure : Measure.values()) {
            if (amount(measure) != null) {
                parts.add(measure.format(amountOrZero(measure)));
            }
        }
        return String.join(", ", parts);
    }
}
