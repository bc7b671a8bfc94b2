package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.net.tls.KeyedChain;
import io.millrace.proxy.net.tls.keys.MaterialException;
import java.util.Base64;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** The only way from one object to a Service or Secret. It crosses a namespace only with a ReferenceGrant. */
@NullMarked
public final class References {

    private record Granted(ObjectKind fromKind, String fromNamespace, ObjectKey to) implements Inputs.Query<Boolean> {
        @Override
        public Boolean compute(Inputs inputs) {
            return inputs.in(ObjectKind.REFERENCE_GRANT, to.namespace()).stream()
                    .map(grant -> grant.json().path("spec"))
                    .anyMatch(spec -> spec.path("from").valueStream().anyMatch(this::isSource)
                            && spec.path("to").valueStream().anyMatch(this::isTarget));
        }

        private boolean isSource(JsonNode entry) {
            return fromKind.isNamedBy(entry)
                    && entry.path("namespace").asString("").equals(fromNamespace);
        }

        private boolean isTarget(JsonNode entry) {
            return to.kind().isNamedBy(entry)
                    && entry.path("name").asString(to.name()).equals(to.name());
        }
    }

    /**
     * The pair of a Secret.
     *
     * @param source the Secret's name and UID
     * @param warning empty, unless this is the last usable pair of a Secret that is now unusable
     */
    public record Certificate(String source, KeyedChain chain, String warning) {}

    /** A step with a memory. It lasts while any object uses this Secret, and a new Secret of its name has another UID. */
    private record LastUsable(ObjectKey secret, String uid)
            implements Inputs.Query<AtomicReference<@Nullable KeyedChain>> {
        @Override
        public AtomicReference<@Nullable KeyedChain> compute(Inputs inputs) {
            return new AtomicReference<>();
        }
    }

    private record Parsed(@Nullable KeyedChain chain, String problem) {}

    private record CertificateOf(ApiObject secret) implements Inputs.Query<Parsed> {
        @Override
        public Parsed compute(Inputs inputs) {
            AtomicReference<@Nullable KeyedChain> last = inputs.get(new LastUsable(secret.key(), secret.uid()));
            byte[] chain = data(secret, "tls.crt");
            byte[] key = data(secret, "tls.key");
            try {
                last.set(KeyedChain.parse(chain, key));
                return new Parsed(last.get(), "");
            } catch (MaterialException e) {
                if (chain.length == 0 && key.length == 0) {
                    last.set(null);
                }
                return new Parsed(last.get(), secret + " has no usable tls.crt and tls.key: " + e.getMessage());
            }
        }
    }

    private References() {}

    /** The grant is checked first, so that the result does not show what another namespace has. */
    public static ApiObject follow(Inputs inputs, ObjectKey from, ObjectKey to) throws UnresolvedException {
        if (!from.namespace().equals(to.namespace()) && !inputs.get(new Granted(from.kind(), from.namespace(), to))) {
            throw new UnresolvedException("RefNotPermitted", "no ReferenceGrant allows the use of " + to);
        }
        ApiObject target = inputs.object(to);
        if (target == null) {
            throw new UnresolvedException(
                    to.kind() == ObjectKind.SECRET ? "InvalidCertificateRef" : "BackendNotFound",
                    to
                            + (inputs.shortage().ignored().contains(to)
                                    ? " is ignored, because the objects of its namespace take too much memory"
                                    : " does not exist"));
        }
        return target;
    }

    public static Certificate certificate(Inputs inputs, ObjectKey from, ObjectKey secret) throws UnresolvedException {
        ApiObject object = follow(inputs, from, secret);
        Parsed parsed = inputs.get(new CertificateOf(object));
        if (parsed.chain() == null) {
            throw new UnresolvedException("InvalidCertificateRef", parsed.problem());
        }
        return new Certificate(
                secret + " (UID " + object.uid() + ")",
                parsed.chain(),
                parsed.problem().isEmpty()
                        ? ""
                        : "the last usable certificate still serves, because " + parsed.problem());
    }

    /** One value of a Secret; empty if it is missing. */
    public static byte[] data(ApiObject secret, String key) {
        return Base64.getDecoder().decode(secret.json().path("data").path(key).asString(""));
    }
}
