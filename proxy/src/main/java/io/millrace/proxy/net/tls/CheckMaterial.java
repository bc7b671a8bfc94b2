package io.millrace.proxy.net.tls;

import io.millrace.healthcheck.probe.TlsMaterial;
import io.millrace.proxy.config.tls.BackendTrust;
import io.millrace.proxy.config.tls.TlsProfile;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.net.tls.keys.Trust;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Gives health checks the TLS that a pool's traffic uses at the moment, so that a check fails where traffic would.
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
        BackendTrust wanted = pool.plan().config().trust();
        return new TlsMaterial(
                trust == null || trust.authorities() == null ? List.of() : trust.authorities(),
                identity == null ? List.of() : identity.chain(),
                identity == null ? null : identity.key(),
                new Settings(
                        pool.plan().config().profile(),
                        pool.plan().provider(),
                        wanted != null && wanted.hasNames() ? wanted : null),
                pool.fallback());
    }

    private record Settings(
            TlsProfile profile, Provider usual, @Nullable BackendTrust withNames) implements TlsMaterial.Settings {
        @Override
        public void apply(SslContextBuilder builder, boolean jdk) {
            Provider provider = jdk ? Provider.JDK : usual;
            Profiles.settle(builder, profile, List.of(), provider);
            if (withNames != null) {
                builder.trustManager(Trust.ofBackends(withNames).manager());
            }
            if (provider == Provider.BORINGSSL) {
                // Netty frees such a context when it is unreachable, and tasks keep verification off the health loop.
                builder.sslProvider(SslProvider.OPENSSL).option(OpenSslContextOption.USE_TASKS, true);
            }
        }
    }
}
