package io.millrace.proxy.feature.policy.auth;

import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jose.util.JSONObjectUtils;
import java.text.ParseException;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A well-formed signed token whose signature has not been checked. */
@NullMarked
record ParsedToken(JWSObject jws, Claims claims) {
    private static final Pattern COMPACT = Pattern.compile("[\\w-]++\\.[\\w-]++\\.[\\w-]++");

    /** Null for any other text. The library's messages may quote the token, so they are dropped. */
    static @Nullable ParsedToken parse(String text) {
        if (!COMPACT.matcher(text).matches()) {
            return null;
        }
        try {
            JWSObject jws = JWSObject.parse(text);
            // The library would also read a list of pairs as an object.
            String json = jws.getPayload().toString();
            Map<String, Object> payload = json.strip().startsWith("{") ? JSONObjectUtils.parse(json) : null;
            // Other spellings of one signature would each take a place in the cache.
            boolean canonical = Base64URL.encode(jws.getSignature().decode()).equals(jws.getSignature());
            boolean plain = jws.getHeader().getCriticalParams() == null
                    && jws.getHeader().isBase64URLEncodePayload();
            return payload != null && canonical && plain ? new ParsedToken(jws, new Claims(payload)) : null;
        } catch (ParseException | RuntimeException malformed) {
            return null;
        }
    }
}
