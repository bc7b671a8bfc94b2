package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.tls.hello.EcCurve;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Which of several certificates a client gets, by the name it asks for and the kinds of keys that it takes.
 *
 * <p>An exact name wins over a wildcard, and what was listed first over what comes later. A wildcard is for one label: {@code
 * *.example.com} is for {@code a.example.com}, neither for {@code example.com} nor for {@code a.b.example.com} (RFC 9525, section 6.3).
 * Of several for the same name, a client gets an ECDSA one on a curve that it takes: it costs the node a tenth. One that takes none of them gets RSA,
 * by a wildcard too where the exact name has none: any other certificate ends its handshake.
 *
 * <p>Threading: immutable.
 */
final class NameChoice<T> {

    private final Map<String, Siblings<T>> exact = new HashMap<>();
    private final Map<String, Siblings<T>> wildcards = new HashMap<>();
    private final Siblings<T> first;

    /**
     * @param certificates the first is for clients that say no name, together with those of other kinds that share
     *     a name with it
     * @param names of a certificate, in lower case
     * @param curveOrNull of a certificate with an ECDSA key; null for RSA
     */
    NameChoice(List<T> certificates, Function<T, Collection<String>> names, Function<T, EcCurve> curveOrNull) {
        for (T certificate : certificates) {
            for (String name : names.apply(certificate)) {
                Map<String, Siblings<T>> map = name.startsWith("*.") ? wildcards : exact;
                String key = name.startsWith("*.") ? name.substring(1) : name;
                map.computeIfAbsent(key, unseen -> new Siblings<>()).add(certificate, curveOrNull.apply(certificate));
            }
        }
        first = new Siblings<>();
        if (certificates.isEmpty()) {
            return;
        }
        T leading = certificates.get(0);
        first.add(leading, curveOrNull.apply(leading));
        for (T other : certificates) {
            if (names.apply(other).stream().anyMatch(names.apply(leading)::contains)) {
                first.add(other, curveOrNull.apply(other));
            }
        }
    }

    /**
     * The certificate for a name that some certificate is for; null when none is.
     *
     * @param name in lower case, without a dot at its end
     * @param ecdsa the curves on which the client takes ECDSA
     */
    T namedOrNull(String name, Set<EcCurve> ecdsa) {
        Siblings<T> own = exact.get(name);
        if (own != null && own.suits(ecdsa)) {
            return own.choose(ecdsa);
        }
        int dot = name.indexOf('.');
        Siblings<T> wild = dot <= 0 ? null : wildcards.get(name.substring(dot));
        Siblings<T> found = own == null || wild != null && wild.suits(ecdsa) ? wild : own;
        return found == null ? null : found.choose(ecdsa);
    }

    /** Whether a certificate has exactly this name, which may be a wildcard. */
    boolean has(String name) {
        return !candidates(name).isEmpty();
    }

    /** All certificates with exactly this name, which may be a wildcard, in their order. */
    List<T> candidates(String name) {
        Siblings<T> found = name.startsWith("*.") ? wildcards.get(name.substring(1)) : exact.get(name);
        return found == null ? List.of() : found.all;
    }

    /** The certificate for clients that ask for no name; null if there is none at all. */
    T first(Set<EcCurve> ecdsa) {
        return first.choose(ecdsa);
    }

    /** Certificates for the same name: the first of each kind, in their order. */
    private static final class Siblings<T> {
        private final Map<EcCurve, T> ecdsa = new LinkedHashMap<>();
        private final List<T> all = new ArrayList<>(1);
        private T rsa;

        void add(T certificate, EcCurve curveOrNull) {
            all.add(certificate);
            if (curveOrNull != null) {
                ecdsa.putIfAbsent(curveOrNull, certificate);
            } else if (rsa == null) {
                rsa = certificate;
            }
        }

        /** Whether there is one that such a client takes. */
        boolean suits(Set<EcCurve> taken) {
            return rsa != null || !Collections.disjoint(ecdsa.keySet(), taken);
        }

        T choose(Set<EcCurve> taken) {
            for (Map.Entry<EcCurve, T> each : ecdsa.entrySet()) {
                if (taken.contains(each.getKey())) {
                    return each.getValue();
                }
            }
            return rsa != null || ecdsa.isEmpty()
                    ? rsa
                    : ecdsa.values().iterator().next();
        }
    }
}
