package io.millrace.proxy.lab.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.JsonApi;
import tools.jackson.databind.JsonNode;

/** An administrator's client of a Kubernetes API server. */
public class ApiClient {
    final JsonApi admin;

    ApiClient(JsonApi admin) {
        this.admin = admin;
    }

    public void createNamespace(String name) {
        apply("", "{ apiVersion: v1, kind: Namespace, metadata: { name: %s } }".formatted(name));
    }

    public void apply(String defaultNamespace, String yaml) {
        Manifests.parse(yaml).forEach(object -> apply(defaultNamespace, object));
    }

    /** A server-side apply with strict field validation. */
    void apply(String defaultNamespace, JsonNode object) {
        String path = Manifests.path(object, defaultNamespace) + "?fieldManager=lab&force=true&fieldValidation=Strict";
        JsonApi.body(admin.send("PATCH", path, "application/apply-patch+yaml", object.toString()));
    }

    /** Sends a YAML mapping as a merge patch, and a list as a JSON patch. */
    void patch(String path, String yaml) {
        JsonNode patch = Manifests.parse(yaml).get(0);
        String type = patch.isArray() ? "application/json-patch+json" : "application/merge-patch+json";
        JsonApi.body(admin.send("PATCH", path, type, patch.toString()));
    }

    JsonNode post(String path, String yaml) {
        return JsonApi.parse(
                admin.call("POST", path, Manifests.parse(yaml).get(0).toString()));
    }

    JsonNode get(String path) {
        return admin.get(path);
    }

    /** Deletes the object if it exists. */
    void delete(String path) {
        assertThat(admin.send("DELETE", path, "application/json", "").statusCode())
                .as(path)
                .isIn(200, 202, 404);
    }

    public String token(String namespace, String serviceAccount) {
        return post(
                        "/api/v1/namespaces/" + namespace + "/serviceaccounts/" + serviceAccount + "/token",
                        "{ spec: { expirationSeconds: 86400 } }")
                .at("/status/token")
                .asString();
    }
}
