package io.millrace.proxy.feature.gtm;

import io.millrace.proxy.config.schema.Keywords;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Variables;
import org.jspecify.annotations.NullMarked;

/**
 * The share of the reporting nodes that must see an address down.
 *
 * @param percent at least this share; 0 for more than half
 */
@NullMarked
public record DownQuorum(int percent) {

    public static final DownQuorum MAJORITY = new DownQuorum(0);

    /** How many of so many votes are needed. */
    public int required(int votes) {
        return percent == 0 ? votes / 2 + 1 : (votes * percent + 99) / 100;
    }

    static ScalarType<DownQuorum> type() {
        String expected = "majority, or a percentage 1%..100%";
        return Scalars.text(expected, 16, "[A-Za-z]+|[0-9]{1,3} ?%", text -> {
                    if (Keywords.is(text, "majority")) {
                        return MAJORITY;
                    }
                    if (!text.endsWith("%")) {
                        throw new Refused("not valid", expected);
                    }
                    return new DownQuorum(Scalars.whole(text.replace("%", "").strip(), 1, 100, expected));
                })
                .expanding(Variables.Scope.ANYWHERE);
    }
}
