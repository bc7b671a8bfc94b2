package io.millrace.proxy.feature.kubernetes.ingress;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.References;
import io.millrace.proxy.feature.kubernetes.model.RouteMemory;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import io.millrace.proxy.net.tls.ClientCas;
import io.millrace.proxy.net.tls.keys.MaterialException;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@code auth-tls-*} annotations of one Ingress.
 *
 * @param secret null if it relies on that of another Ingress of its host
 * @param subject an expression for the subject; empty for any
 * @param errorPage empty for none
 */
@NullMarked
record ClientAuth(
        ObjectKey ingress,
        @Nullable ObjectKey secret,
        Mode mode,
        int depth,
        String subject,
        String errorPage,
        boolean passesCertificate) {

    static final String SECRET = "auth-tls-secret";

    private static final String MODE = "auth-tls-verify-client";
    private static final String SUBJECT = "auth-tls-match-cn";

    /** The strictest first. */
    enum Mode {
        ON,
        OPTIONAL,
        OPTIONAL_NO_CA
    }

    private record Parsed(@Nullable ClientCas cas, String problem) {}

    private record Parse(ApiObject secret) implements Inputs.Query<Parsed> {
        @Override
        public Parsed compute(Inputs inputs) {
            try {
                return new Parsed(
                        new ClientCas(References.data(secret, "ca.crt"), References.data(secret, "ca.crl")), "");
            } catch (MaterialException e) {
                return new Parsed(null, secret + " has an unusable ca.crt or ca.crl: " + e.getMessage());
            }
        }
    }

    /** Null if they ask for no check. */
    static @Nullable ClientAuth of(Annotations annotations, ObjectKey ingress) throws InvalidException {
        String mode = annotations.text(MODE, annotations.has(SECRET) || annotations.has(SUBJECT) ? "on" : "off");
        if (!annotations.has(SUBJECT) && (mode.equals("off") || !(mode.equals("on") || annotations.has(SECRET)))) {
            return null;
        } else if (mode.equals("off")) {
            throw annotations.invalid(MODE, "on, because of " + SUBJECT);
        }
        String subject = annotations.has(SUBJECT) ? Pcre.convert(annotations.text(SUBJECT), false) : "";
        if (subject == null) {
            throw annotations.invalid(SUBJECT, "an RE2 expression");
        }
        return new ClientAuth(
                ingress,
                annotations.has(SECRET) ? annotations.secret(SECRET, ingress) : null,
                Mode.valueOf(mode.toUpperCase(Locale.ROOT)),
                // ingress-nginx reads 0 as its default.
                Math.max(1, annotations.number("auth-tls-verify-depth", 1)),
                subject,
                annotations.text("auth-tls-error-page"),
                annotations.isTrue("auth-tls-pass-certificate-to-upstream"));
    }

    private ClientCas cas(Inputs inputs) throws InvalidException, UnresolvedException {
        Parsed parsed = inputs.get(new Parse(References.follow(inputs, ingress, Objects.requireNonNull(secret))));
        if (parsed.cas() == null) {
            throw new InvalidException(parsed.problem());
        }
        return parsed.cas();
    }

    /** A host has one rule. Its other Ingresses are served only if that rule is at least as strict as their own. */
    void requireMetBy(@Nullable ClientAuth ofHost, Inputs inputs) throws InvalidException, UnresolvedException {
        if (ofHost == null) {
            throw new InvalidException("it asks for client certificates, but its host has no " + SECRET);
        } else if (ofHost.mode.compareTo(mode) > 0
                || (secret != null && (ofHost.depth > depth || !cas(inputs).isSameAs(ofHost.cas(inputs))))
                || !(subject.isEmpty() || subject.equals(ofHost.subject))) {
            throw new InvalidException("it has other CAs or stricter auth-tls annotations than " + ofHost.ingress
                    + ", which decides for the host");
        }
    }

    ClientAuthGuard guard(Inputs inputs, RouteMemory memory) throws InvalidException, UnresolvedException {
        Pattern pattern = subject.isEmpty() ? null : memory.regex(subject);
        return new ClientAuthGuard(this, cas(inputs), pattern);
    }
}
