package io.millrace.gtm.source;

import io.millrace.gtm.model.GeoField;
import io.millrace.gtm.model.QuerySource.Geo;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The members of a database record that locate a network, in any of the known layouts. Their types differ between
 * vendors. The reader skips all other members, such as cities, without decoding them.
 */
@NullMarked
public record MmdbRecord(
        @Nullable Object country,
        @Nullable Object countryCode,
        @Nullable Object registeredCountry,
        @Nullable Object continent,
        @Nullable Object continentCode,
        @Nullable Object asNumber,
        @Nullable Object asn,
        @Nullable Object traits) {

    /** The names that are read, in a record and in the maps directly inside it. */
    static final Set<String> MEMBERS = Set.of(
            "country",
            "country_code",
            "registered_country",
            "continent",
            "continent_code",
            "autonomous_system_number",
            "asn",
            "traits",
            "iso_code",
            "code");

    static MmdbRecord of(Map<?, ?> members) {
        return new MmdbRecord(
                members.get("country"),
                members.get("country_code"),
                members.get("registered_country"),
                members.get("continent"),
                members.get("continent_code"),
                members.get("autonomous_system_number"),
                members.get("asn"),
                members.get("traits"));
    }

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
