package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.tls.hello.EcCurve;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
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
    private final Function<T, EcCurve> curveOrNull;

    /**
     * @param certificates the first is for clients that say no name, together with those of other kinds that share
     *     a name with it
     * @param names of a certificate, in lower case
     * @param curveOrNull of a certificate with an ECDSA key; null for RSA
     */
    NameChoice(List<T> certificates, Function<T, Collection<String>> names, Function<T, EcCurve> curveOrNull) {
        this.curveOrNull = curveOrNull;
        Map<String, List<T>> byName = new HashMap<>();
        for (T certificate : certificates) {
            for (String name : names.apply(certificate)) {
                byName.computeIfAbsent(name, unseen -> new ArrayList<>(1)).add(certificate);
            }
        }
        byName.forEach((name, all) -> {
            boolean wild = name.startsWith("*.");
            (wild ? wildcards : exact).put(wild ? name.substring(1) : name, siblings(all));
        });
        List<T> leading = new ArrayList<>();
        for (T each : certificates) {
            if (leading.isEmpty() || !Collections.disjoint(names.apply(each), names.apply(leading.getFirst()))) {
                leading.add(each);
            }
        }
        first = siblings(leading);
    }

    private Siblings<T> siblings(List<T> found) {
        List<T> all = List.copyOf(found);
        if (all.size() < 2) {
            return new Siblings<>(all, all);
        }
        Set<EcCurve> kinds = new HashSet<>();
        return new Siblings<>(
                all,
                all.stream().filter(each -> kinds.add(curveOrNull.apply(each))).toList());
    }

    /**
     * The certificate for a name that some certificate is for; null when none is.
     *
     * @param name in lower case, without a dot at its end
     * @param ecdsa the curves on which the client takes ECDSA
     */
    T namedOrNull(String name, Set<EcCurve> ecdsa) {
        Siblings<T> own = exact.get(name);
        T found = own == null ? null : takenOrNull(own, ecdsa);
        if (found != null) {
            return found;
        }
        int dot = name.indexOf('.');
        Siblings<T> wild = dot <= 0 ? null : wildcards.get(name.substring(dot));
        if (wild == null) {
            return own == null ? null : choose(own, ecdsa);
        }
        return own == null || takenOrNull(wild, ecdsa) != null ? choose(wild, ecdsa) : choose(own, ecdsa);
    }

    /** Whether a certificate has exactly this name, which may be a wildcard. */
    boolean has(String name) {
        return !candidates(name).isEmpty();
    }

    /** All certificates with exactly this name, which may be a wildcard, in their order. */
    List<T> candidates(String name) {
        Siblings<T> found = name.startsWith("*.") ? wildcards.get(name.substring(1)) : exact.get(name);
        return found == null ? List.of() : found.all();
    }

    /** The certificate for clients that ask for no name; null if there is none at all. */
    T first(Set<EcCurve> ecdsa) {
        return first.all().isEmpty() ? null : choose(first, ecdsa);
    }

    private T choose(Siblings<T> siblings, Set<EcCurve> ecdsa) {
        T taken = takenOrNull(siblings, ecdsa);
        return taken != null ? taken : siblings.all().getFirst();
    }

    /** The first ECDSA certificate that such a client takes, else the first RSA one. */
    private T takenOrNull(Siblings<T> siblings, Set<EcCurve> ecdsa) {
        T rsa = null;
        for (T each : siblings.firstOfEachKind()) {
            EcCurve curve = curveOrNull.apply(each);
            if (curve == null) {
                rsa = each;
            } else if (ecdsa.contains(curve)) {
                return each;
            }
        }
        return rsa;
    }

    /** Certificates for the same name, in their order. */
    private record Siblings<T>(List<T> all, List<T> firstOfEachKind) {}
}
