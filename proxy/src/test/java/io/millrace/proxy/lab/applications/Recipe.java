package io.millrace.proxy.lab.applications;

import io.millrace.proxy.lab.Packages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/** A configuration from the manual's page of recipes. It has one listener and one pool. */
@NullMarked
record Recipe(ObjectNode file) {

    static final Path PAGE = Packages.CHECKOUT.resolve("docs/start/RECIPES.md");

    private static final Pattern YAML = Pattern.compile("```yaml\n(.*?)```", Pattern.DOTALL);

    static Recipe simplest(String heading) throws IOException {
        return new Recipe(examples(heading).get(0));
    }

    static Recipe production(String heading) throws IOException {
        Recipe recipe = simplest(heading);
        recipe.merge(examples(recipe.protocol().equals("tcp") ? "TCP in production" : "HTTP in production")
                .get(0));
        recipe.merge(examples(heading).get(1));
        return recipe;
    }

    private static List<ObjectNode> examples(String heading) throws IOException {
        return examples(PAGE, heading);
    }

    static List<ObjectNode> examples(Path file, String heading) throws IOException {
        String page = Files.readString(file);
        String section = Pattern.compile("\n## ")
                .splitAsStream(page)
                .filter(each -> each.startsWith(heading + "\n"))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no recipe has the heading " + heading));
        return YAML.matcher(section)
                .results()
                .map(example -> new Load(LoadSettings.builder().build()).loadFromString(example.group(1)))
                .<ObjectNode>map(new ObjectMapper()::valueToTree)
                .toList();
    }

    private void merge(ObjectNode additions) {
        for (Map.Entry<String, JsonNode> entry : additions.properties()) {
            if (entry.getValue().path(0) instanceof ObjectNode keys) {
                file.withObject("/" + entry.getKey() + "/0").setAll(keys);
            } else {
                file.set(entry.getKey(), entry.getValue());
            }
        }
    }

    String protocol() {
        return file.at("/listeners/0/protocol").asString();
    }

    int listenerPort() {
        return port("/listeners/0/bind");
    }

    int endpointPort() {
        return port("/pools/0/endpoints/0");
    }

    private int port(String pointer) {
        String address = file.at(pointer).asString();
        return Integer.parseInt(address.substring(address.indexOf(':') + 1));
    }
}
