package io.millrace.proxy.feature.acme;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.tls.ManagedNames;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.admin.Route;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Certificates that a CA issues and renews by ACME. Listeners ask for them with {@code tls.acme}. */
@NullMarked
public final class AcmeFeature implements Feature, ManagedNames.Source {
    @Override
    public List<Key<?>> keys(Place place) {
        return switch (place) {
            case TOP_LEVEL -> List.of(AcmeSpec.ACME);
            case TLS -> List.of(certificateKey());
            case LISTENER, POOL, ZONE, ENDPOINT -> List.of();
        };
    }

    @Override
    public Key<?> certificateKey() {
        return AcmeNamesType.KEY;
    }

    @Override
    public ManagedNames managedNames(Values listener) {
        return AcmeNamesType.build(listener);
    }

    @Override
    public void check(Values root, Reading reading) {
        AcmeSpec.check(root, reading);
    }

    @Override
    public @Nullable Record build(Values root, Reading reading) {
        return AcmeSpec.build(root);
    }

    @Override
    public List<String> summary(Config config) {
        long names = config.listeners().stream()
                .filter(listener -> listener.tls() != null)
                .flatMap(listener -> listener.tls().managed().names().stream())
                .distinct()
                .count();
        return names == 0 ? List.of() : List.of("ACME names " + names);
    }

    @Override
    public FeaturePart start(NodeContext node) {
        return new NodeAcme(node);
    }

    @Override
    public List<Route> routes(NodeContext node) {
        return CertificateRoutes.of(node);
    }

    @Override
    public StatusMember<?> statusMember() {
        return new AcmeStatusMember();
    }

    @Override
    public List<Object> ctlCommands() {
        return List.of(new CertificatesCommand());
    }
}
