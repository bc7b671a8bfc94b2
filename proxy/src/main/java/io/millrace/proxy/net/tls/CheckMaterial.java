package io.millrace.proxy.net.tls;

import io.millrace.healthcheck.probe.TlsMaterial;
import io.millrace.proxy.config.tls.TlsProfile;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.Trust;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Gives health checks the certificates that a pool's traffic uses at the moment, so that both switch to renewed ones together.
 *
 * <p>Threading: any.
 */
@NullMarked
public record CheckMaterial(ClientTls pool) implements Supplier<TlsMaterial> {

    @Override
    public TlsMaterial get() {
        ClientMaterial current = pool.material();
        Trust trust = current.trustOrNull();
        Identity identity = current.identityOrNull();
        TlsProfile profile = pool.plan().config().profile();
        return new TlsMaterial(
                trust == null || trust.authorities() == null ? List.of() : trust.authorities(),
                identity == null ? List.of() : identity.chain(),
                identity == null ? null : identity.key(),
                List.of(Profiles.versions(profile)),
                Profiles.ciphers(profile));
    }
}
