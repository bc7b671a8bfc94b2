package io.millrace.gtm.source;

import com.maxmind.db.MaxMindDbParameter;
import io.millrace.gtm.model.GeoField;
import io.millrace.gtm.model.QuerySource.Geo;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The members of a database record that locate a network, in any of the known layouts. Their types differ between
 * vendors. The reader skips all other members, such as cities, without decoding them.
 */
@NullMarked
public record MmdbRecord(
        @MaxMindDbParameter(name = "country") @Nullable Object country,
        @MaxMindDbParameter(name = "country_code") @Nullable Object countryCode,

        @MaxMindDbParameter(name = "registered_country") @Nullable
        Object registeredCountry,

        @MaxMindDbParameter(name = "continent") @Nullable Object continent,

        @MaxMindDbParameter(name = "continent_code") @Nullable
        Object continentCode,

        @MaxMindDbParameter(name = "autonomous_system_number") @Nullable
        Object asNumber,

        @MaxMindDbParameter(name = "asn") @Nullable Object asn,
        @MaxMindDbParameter(name = "traits") @Nullable Object traits) {

    /** The value of a field, as in {@link Geo}; 0 if the record does not have it. */
    int value(GeoField field) {
        return switch (field) {
            case ASN -> number(asNumber, member(traits, "autonomous_system_number"), asn);
            case COUNTRY ->
                code(member(country, "iso_code"), countryCode, country, member(registeredCountry, "iso_code"));
            case CONTINENT -> {
                int given = code(member(continent, "code"), continentCode, continent);
                yield given != 0 ? given : Continents.of(value(GeoField.COUNTRY));
            }
        };
    }

    private static @Nullable Object member(@Nullable Object parent, String name) {
        return parent instanceof Map<?, ?> map ? map.get(name) : null;
    }

    private static int code(@Nullable Object... candidates) {
        for (Object candidate : candidates) {
            if (candidate instanceof String text && Geo.code(text) != 0) {
                return Geo.code(text);
            }
        }
        return 0;
    }

    private static int number(@Nullable Object... candidates) {
        for (Object candidate : candidates) {
            if (candidate instanceof Number number) {
                return number.intValue();
            }
            if (candidate instanceof String text) {
                try {
                    return Integer.parseUnsignedInt(text.startsWith("AS") ? text.substring(2) : text);
                } catch (NumberFormatException notANumber) {
                    return 0;
                }
            }
        }
        return 0;
    }
}
