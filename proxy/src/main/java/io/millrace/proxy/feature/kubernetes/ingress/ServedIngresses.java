package io.millrace.proxy.feature.kubernetes.ingress;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The Ingresses of our class, oldest first. On a host that is not reserved, the order of the claims goes before age. */
@NullMarked
record ServedIngresses(List<Ingress> all, Map<String, List<Ingress>> byHost, HostClaims claims) {

    record Find() implements Inputs.Query<ServedIngresses> {
        @Override
        public ServedIngresses compute(Inputs inputs) {
            String name = inputs.settings().className();
            ApiObject object = inputs.object(new ObjectKey(ObjectKind.INGRESS_CLASS, "", name));
            JsonNode ingressClass = object == null ? MissingNode.getInstance() : object.json();
            boolean isOurs = ingressClass.at("/spec/controller").asText().equals(KubernetesConfig.CONTROLLER);
            boolean isDefault = ingressClass
                    .at("/metadata/annotations/ingressclass.kubernetes.io~1is-default-class")
                    .asText()
                    .equals("true");
            List<Ingress> all = new ArrayList<>();
            List<Ingress> others = new ArrayList<>();
            for (ApiObject each : inputs.all(ObjectKind.INGRESS)) {
                Ingress ingress = inputs.get(new Ingress.Read(each));
                boolean named = ingress.className.isEmpty() ? isDefault : ingress.className.equals(name);
                if (named && (isOurs || (object == null && ingress.hasLegacyClass))) {
                    all.add(ingress);
                } else {
                    others.add(ingress);
                }
            }
            HostClaims claims = new HostClaims(inputs, all, others);
            return new ServedIngresses(
                    all, byHost(all, claims, inputs.settings().ingress()), claims);
        }

        private static Map<String, List<Ingress>> byHost(
                List<Ingress> all, HostClaims claims, KubernetesConfig.IngressConfig settings) {
            Map<String, List<Ingress>> byHost = new HashMap<>();
            for (Ingress ingress : all) {
                for (String host : ingress.pathsByHost.keySet()) {
                    if (ingress.isCanary || claims.isGranted(new HostClaims.Claim(host, ingress.namespace()))) {
                        byHost.computeIfAbsent(host, unused -> new ArrayList<>(1))
                                .add(ingress);
                    }
                }
            }
            byHost.forEach((host, rivals) -> {
                if (rivals.size() > 1 && settings.namespacesOf(host) == null) {
                    rivals.sort(Comparator.comparingInt(
                            each -> claims.position(new HostClaims.Claim(host, each.namespace()))));
                }
            });
            return byHost;
        }
    }

    /** A change on another host stops at this step. */
    record OnHost(String host) implements Inputs.Query<List<Ingress>> {
        @Override
        public List<Ingress> compute(Inputs inputs) {
            return inputs.get(new Find()).byHost.getOrDefault(host, List.of());
        }
    }
}
