package io.millrace.proxy.lab.kubernetes;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** Writes the files that a kubelet puts into the volumes of a pod. */
record PodVolumes(ApiServer api, JsonNode pod) {
    Path write(String name, Path parent) throws IOException {
        Path directory = Files.createDirectories(parent.resolve(name));
        for (Map.Entry<String, String> file :
                files(Manifests.find(pod.at("/spec/volumes"), "/name", name)).entrySet()) {
            Files.setPosixFilePermissions(
                    Files.writeString(directory.resolve(file.getKey()), file.getValue()),
                    PosixFilePermissions.fromString("r--r-----"));
        }
        return directory;
    }

    private Map<String, String> files(JsonNode source) {
        String namespace = Manifests.namespace(pod);
        Map<String, String> files = new HashMap<>();
        if (source.has("configMap")) {
            data("configmaps", source.at("/configMap/name"))
                    .forEachEntry((key, value) -> files.put(key, value.asString()));
        } else if (source.has("secret")) {
            data("secrets", source.at("/secret/secretName"))
                    .forEachEntry((key, value) -> files.put(
                            key, new String(Base64.getDecoder().decode(value.asString()), StandardCharsets.UTF_8)));
        } else if (source.has("serviceAccountToken")) {
            files.put(
                    source.at("/serviceAccountToken/path").asString(),
                    api.token(namespace, pod.at("/spec/serviceAccountName").asString()));
        }
        source.at("/downwardAPI/items")
                .forEach(item -> files.put(item.get("path").asString(), field(item)));
        source.at("/projected/sources").forEach(each -> files.putAll(files(each)));
        return files;
    }

    private JsonNode data(String resource, JsonNode name) {
        return api.get("/api/v1/namespaces/%s/%s/%s".formatted(Manifests.namespace(pod), resource, name.asString()))
                .get("data");
    }

    /** The value that the {@code fieldRef} of a volume's item or of a variable selects. */
    String field(JsonNode source) {
        return pod.requiredAt("/" + source.at("/fieldRef/fieldPath").asString().replace('.', '/'))
                .asString();
    }
}
