package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.model.AccessPolicy;
import io.millrace.gtm.model.GeoField;
import io.millrace.gtm.model.QuerySource;
import io.millrace.gtm.model.QuerySource.Block;
import io.millrace.gtm.model.QuerySource.Geo;
import io.millrace.gtm.source.Continents;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.value.Cidr;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.snakeyaml.engine.v2.nodes.Tag;

/** Parses the items of a policy's {@code from}. */
@NullMarked
final class QuerySources {
    private static final String EXPECTED = "a source such as 203.0.113.0/24, 2001:db8::/32, asn:4134, country:CN,"
            + " continent:EU or anyone, with no space after the colon";
    private static final String ASN_EXPECTED = "an AS number 1..4294967295 such as asn:4134";

    /** Empty for {@code anyone}. */
    static final ScalarType<Optional<QuerySource>> TYPE =
            new ScalarType<>(EXPECTED, Set.of(Tag.STR), Map.of("type", "string"), QuerySources::parse);

    private QuerySources() {}

    private static Optional<QuerySource> parse(String text) throws Refused {
        if (!text.isEmpty() && Character.isDigit(text.charAt(0))) {
            return Optional.of(block(text));
        }
        String lower = text.toLowerCase(Locale.ROOT);
        if (lower.equals(AccessPolicy.ANYONE) || lower.equals("any")) {
            return Optional.empty();
        }
        int colon = lower.indexOf(':');
        String value = lower.substring(colon + 1);
        return Optional.of(
                switch (lower.substring(0, Math.max(0, colon))) {
                    case "asn" -> asn(value.startsWith("as") ? value.substring(2) : value);
                    case "country" -> country(value);
                    case "continent" -> continent(value);
                    default -> block(text);
                });
    }

    private static QuerySource asn(String number) throws Refused {
        if (!number.matches("[0-9]{1,10}")) {
            throw new Refused("not an AS number", ASN_EXPECTED);
        }
        return new Geo(GeoField.ASN, (int) Scalars.inRange(Long.parseLong(number), 1, 0xffff_ffffL, ASN_EXPECTED));
    }

    private static QuerySource country(String code) throws Refused {
        if (Geo.code(code) == 0) {
            throw new Refused("not a country code", "two letters of ISO 3166 such as country:CN");
        }
        return new Geo(GeoField.COUNTRY, Geo.code(code));
    }

    private static QuerySource continent(String code) throws Refused {
        if (!Continents.codes().contains(code.toUpperCase(Locale.ROOT))) {
            throw new Refused("unknown continent", "continent: and one of " + String.join(", ", Continents.codes()));
        }
        return new Geo(GeoField.CONTINENT, Geo.code(code));
    }

    static QuerySource of(Cidr block) {
        return Block.of(block.network(), block.prefixBits());
    }

    private static QuerySource block(String text) throws Refused {
        try {
            return of(Cidr.parse(text));
        } catch (IllegalArgumentException refused) {
            boolean numeric = text.matches("[0-9A-Fa-f]*[.:][0-9A-Fa-f.:/]*");
            throw numeric
                    ? new Refused("not a block of addresses", refused.getMessage())
                    : new Refused("unknown source", EXPECTED);
        }
    }
}
