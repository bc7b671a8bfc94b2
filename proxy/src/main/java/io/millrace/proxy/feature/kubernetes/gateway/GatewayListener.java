package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import io.millrace.proxy.feature.kubernetes.model.Port;
import io.millrace.proxy.feature.kubernetes.model.References;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** One listener of a Gateway while it is translated. */
@NullMarked
final class GatewayListener {

    private final ObjectKey gateway;
    private final JsonNode spec;
    private final @Nullable Protocol protocol;
    private final List<UnresolvedException> unresolved = new ArrayList<>();
    private final List<References.Certificate> certificates = new ArrayList<>();
    private final List<ObjectKind> kinds;
    private StatusCondition accepted = StatusCondition.met(StatusCondition.ACCEPTED);
    private StatusCondition reachable = StatusCondition.met(StatusCondition.PROGRAMMED);
    private boolean conflicted;
    private @Nullable String served;
    private @Nullable String shared;
    private PathForm pathForm = PathForm.NORMALIZED;

    GatewayListener(Inputs inputs, ObjectKey gateway, JsonNode gatewaySpec, JsonNode spec) {
        this.gateway = gateway;
        this.spec = spec;
        String written = spec.path("protocol").asString("");
        this.protocol = switch (written) {
            case "HTTP" -> Protocol.HTTP;
            case "HTTPS" -> Protocol.HTTPS;
            case "TLS" -> spec.at("/tls/mode").asString("").equals("Passthrough") ? Protocol.TLS_PASSTHROUGH : null;
            case "TCP" -> Protocol.TCP;
            case "UDP" -> Protocol.UDP;
            default -> null;
        };
        this.kinds = allowedKinds();
        if (protocol == null && written.equals("TLS")) {
            refuse(
                    "UnsupportedValue",
                    "TLS termination for TLSRoutes is not supported (expected: tls.mode Passthrough)");
        } else if (protocol == null) {
            refuse(
                    "UnsupportedProtocol",
                    new Refused("unsupported protocol", "HTTP, HTTPS, TLS, TCP or UDP").message(written));
        } else if (protocol == Protocol.HTTPS) {
            readCertificates(inputs);
            if (gatewaySpec.at("/tls/frontend").findValue("validation") != null) {
                refuse("UnsupportedValue", "client certificates (tls.frontend) are not supported");
            }
        }
    }

    private List<ObjectKind> allowedKinds() {
        if (protocol == null) {
            return List.of();
        }
        List<ObjectKind> possible = switch (protocol) {
            case HTTP, HTTPS -> List.of(ObjectKind.HTTP_ROUTE, ObjectKind.GRPC_ROUTE);
            case TLS, TLS_PASSTHROUGH -> List.of(ObjectKind.TLS_ROUTE);
            case TCP -> List.of(ObjectKind.TCP_ROUTE);
            case UDP -> List.of(ObjectKind.UDP_ROUTE);
        };
        JsonNode asked = spec.at("/allowedRoutes/kinds");
        for (JsonNode each : asked) {
            if (possible.stream().noneMatch(kind -> kind.isNamedBy(each))) {
                unresolved.add(new UnresolvedException(
                        "InvalidRouteKinds", "this listener cannot serve the kind " + each.path("kind")));
            }
        }
        return possible.stream()
                .filter(kind -> asked.isEmpty() || asked.valueStream().anyMatch(kind::isNamedBy))
                .toList();
    }

    private void readCertificates(Inputs inputs) {
        JsonNode references = spec.at("/tls/certificateRefs");
        if (references.isEmpty() || !references.valueStream().allMatch(ObjectKind.SECRET::isNamedBy)) {
            unresolved.add(new UnresolvedException(
                    "InvalidCertificateRef", "tls.certificateRefs must name one or more Secrets"));
        }
        references.valueStream().filter(ObjectKind.SECRET::isNamedBy).forEach(reference -> {
            try {
                certificates.add(
                        References.certificate(inputs, gateway, gateway.resolve(ObjectKind.SECRET, reference)));
            } catch (UnresolvedException e) {
                unresolved.add(e);
            }
        });
    }

    Port port() {
        return Port.of(spec);
    }

    /** Only of an accepted listener. */
    Protocol protocol() {
        return Objects.requireNonNull(protocol);
    }

    private String hostname() {
        return spec.path("hostname").asString(AttachmentPoint.ANY_HOST);
    }

    boolean isAccepted() {
        return accepted.holds();
    }

    boolean isUsable() {
        return isAccepted() && !kinds.isEmpty() && (protocol != Protocol.HTTPS || !certificates.isEmpty());
    }

    boolean isServed() {
        return served != null;
    }

    /** Sets whether a Service brings clients to its port. */
    void setReachable(StatusCondition condition) {
        reachable = condition;
    }

    StatusCondition programmed() {
        return isServed() || (isUsable() && !reachable.holds())
                ? reachable
                : StatusCondition.failed(StatusCondition.PROGRAMMED, "Invalid", "");
    }

    void refuse(String reason, String message) {
        accepted = StatusCondition.failed(StatusCondition.ACCEPTED, reason, message);
    }

    void refuseProtocolConflict() {
        conflicted = true;
        refuse("ProtocolConflict", "another listener has another protocol on port " + port());
    }

    /** Joins an Ingress listener, unless its certificates would be for a host that is reserved for other namespaces. */
    void share(String listener, KubernetesConfig.IngressConfig ingress) {
        if (protocol == Protocol.HTTPS && !ingress.allows(hostname(), gateway.namespace())) {
            conflicted = true;
            refuse("HostnameConflict", "kubernetes.ingress.hosts reserves " + hostname() + " for other namespaces");
        }
        shared = isAccepted() ? listener : null;
        serveOn(listener, Objects.requireNonNull(ingress.listeners().get(listener)));
    }

    void serveOn(String listener, PathForm form) {
        pathForm = form;
        served = isUsable() ? listener : null;
    }

    Stream<Contribution.ListenerCertificate> certificates() {
        String host = GatewayHosts.claimed(hostname());
        return Stream.ofNullable(served)
                .flatMap(listener -> certificates.stream()
                        .map(chain -> new Contribution.ListenerCertificate(listener, host, chain)));
    }

    AttachmentPoint attachmentPoint(List<GatewayListener> all) {
        List<String> narrower = all.stream()
                .filter(other -> other.port().equals(port()) && other.protocol == protocol)
                .map(GatewayListener::hostname)
                .filter(other -> !other.equals(hostname()) && AttachmentPoint.covers(hostname(), other))
                .toList();
        return new AttachmentPoint(
                gateway,
                spec.path("name").asString(""),
                port(),
                hostname(),
                narrower,
                kinds,
                spec.at("/allowedRoutes/namespaces"),
                served,
                shared,
                pathForm);
    }

    List<StatusCondition> conditions() {
        return List.of(
                accepted,
                StatusCondition.ofReferences(unresolved),
                programmed(),
                new StatusCondition(
                        StatusCondition.CONFLICTED, conflicted, conflicted ? accepted.reason() : "NoConflicts", ""));
    }
}
