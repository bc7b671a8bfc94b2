package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.References;
import io.millrace.proxy.feature.kubernetes.model.ServicePool;
import io.millrace.proxy.feature.kubernetes.model.ServiceUrl;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.IntNode;

/** Resolves the Services of one Ingress, and collects their pools. */
@NullMarked
final class Backends {

    final List<ServicePool> pools = new ArrayList<>();

    final Inputs inputs;
    private final ObjectKey ingress;

    Backends(Inputs inputs, ObjectKey ingress) {
        this.inputs = inputs;
        this.ingress = ingress;
    }

    /** For a pool that this object has resolved. */
    boolean hasPods(String name) {
        return inputs.get(new ServicePool.HasPods(pools.stream()
                .filter(each -> each.name().equals(name))
                .findFirst()
                .orElseThrow()));
    }

    /** The name of the pool for connections that are passed through. */
    String layer4Pool(IngressPath path) throws InvalidException, UnresolvedException {
        ServicePool pool = ServicePool.resolve(
                inputs,
                ingress,
                new ObjectKey(ObjectKind.SERVICE, ingress.namespace(), path.service()),
                path.port(),
                Map.of(),
                ServicePool.Traffic.PASSTHROUGH);
        pools.add(pool);
        return pool.name();
    }

    /** The name of the pool for a path in the namespace of the Ingress. */
    String pool(IngressPath path, Map<String, Object> keys) throws InvalidException, UnresolvedException {
        if (path.service().isEmpty()) {
            throw new UnresolvedException("InvalidKind", "its backend is not a Service");
        }
        return pool(ingress.namespace(), path.service(), path.port(), keys);
    }

    String pool(ServiceUrl url) throws InvalidException, UnresolvedException {
        return pool(
                url.namespace(), url.name(), IntNode.valueOf(url.port()), url.tls() ? ProxyAnnotations.TLS : Map.of());
    }

    /** Only for a Service that the operator has listed, which needs no ReferenceGrant. */
    String sharedLogin(ServiceUrl url) throws InvalidException, UnresolvedException {
        var there = new Backends(inputs, new ObjectKey(ingress.kind(), url.namespace(), ingress.name()));
        String name = there.pool(url);
        pools.addAll(there.pools);
        return name;
    }

    /** The pool for the first port of a Service in the namespace of the Ingress. */
    String firstPort(String service, Map<String, Object> keys) throws InvalidException, UnresolvedException {
        var key = new ObjectKey(ObjectKind.SERVICE, ingress.namespace(), service);
        return pool(
                key.namespace(),
                service,
                References.follow(inputs, ingress, key).json().at("/spec/ports/0/port"),
                keys);
    }

    String pool(String namespace, String service, JsonNode port, Map<String, Object> keys)
            throws InvalidException, UnresolvedException {
        ServicePool pool =
                ServicePool.resolve(inputs, ingress, new ObjectKey(ObjectKind.SERVICE, namespace, service), port, keys);
        pools.add(pool);
        return pool.name();
    }
}
