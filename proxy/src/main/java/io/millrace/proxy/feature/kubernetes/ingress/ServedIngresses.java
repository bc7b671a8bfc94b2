package io.millrace.proxy.feature.kubernetes.ingress;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The Ingresses of our class, oldest first. */
@NullMarked
record ServedIngresses(List<Ingress> all, Map<String, List<Ingress>> byHost) {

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
            var served = new ServedIngresses(new ArrayList<>(), new HashMap<>());
            for (ApiObject each : inputs.all(ObjectKind.INGRESS)) {
                Ingress ingress = inputs.get(new Ingress.Read(each));
                boolean named = ingress.className.isEmpty() ? isDefault : ingress.className.equals(name);
                if (named && (isOurs || (object == null && ingress.hasLegacyClass))) {
                    served.all.add(ingress);
                    for (String host : ingress.pathsByHost.keySet()) {
                        served.byHost
                                .computeIfAbsent(host, unused -> new ArrayList<>(1))
                                .add(ingress);
                    }
                }
            }
            return served;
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
