package io.millrace.proxy.compat;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tag;
import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.feature.drill.DrillPlanReader;
import io.millrace.proxy.stats.metrics.PrometheusText;
import io.millrace.proxy.stats.metrics.Scrape;
import io.millrace.proxy.stats.metrics.TableRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/** What operators and their scripts depend on: the configuration, the command line, the admin API and the metrics. */
final class ProgramSurface {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Pattern METRIC_TYPE = Pattern.compile("# TYPE (\\w+) (\\w+)");
    private static final Pattern LABEL = Pattern.compile("(\\w+)=\"([^\"]*)\"");

    /** Labels whose values are fixed words, not names from the configuration or the JVM. */
    private static final Set<String> ENUM_LABELS = Set.of(
            "action",
            "area",
            "direction",
            "from",
            "kind",
            "measure",
            "mode",
            "of",
            "outcome",
            "percentile",
            "phase",
            "priority",
            "rcode",
            "reason",
            "result",
            "side",
            "state",
            "status",
            "transport",
            "verdict");

    /** By metric, a further label with fixed words. Other metrics may use that label for names. */
    private static final Map<String, String> ENUM_LABEL_OF_METRIC = Map.of(
            "millrace_cluster_peers", "link",
            "millrace_sessions", "keys",
            "millrace_sessions_bytes", "keys",
            "millrace_sessions_evicted_total", "keys",
            "millrace_tls_certificate_left_seconds", "section");

    private ProgramSurface() {}

    /** Keys with their types and enum values, from the schema that the configuration reader generates. */
    static Surface configuration() throws IOException {
        Surface surface = new Surface();
        describeSchema(JSON.readTree(ConfigSchema.json(ConfigSpec.ROOT)), "$", /* input= */ true, surface);
        return surface;
    }

    /** The same for a drill plan. No command prints its schema, so it is taken from the reader. */
    static Surface drillPlan() throws ReflectiveOperationException {
        Field root = DrillPlanReader.class.getDeclaredField("ROOT");
        root.setAccessible(true);
        Method schema = root.getType().getDeclaredMethod("schema");
        schema.setAccessible(true);
        Surface surface = new Surface();
        describeSchema(JSON.valueToTree(schema.invoke(root.get(null))), "$", /* input= */ true, surface);
        return surface;
    }

    /** The Helm chart's values, with the types from its schema, and whether {@code values.yaml} sets them. */
    static Surface chartValues() throws IOException {
        Path chart = Path.of("../packaging/helm/millrace");
        JsonNode schema = JSON.readTree(chart.resolve("values.schema.json").toFile());
        // Users depend on the content of a definition, not on its name.
        for (JsonNode parent : schema.findParents("$ref")) {
            ObjectNode use = (ObjectNode) parent;
            use.setAll((ObjectNode) schema.at(use.remove("$ref").asString().substring(1)));
        }
        Surface surface = new Surface();
        describeSchema(schema, "$", /* input= */ true, surface);
        Object defaults =
                new Load(LoadSettings.builder().build()).loadFromString(Files.readString(chart.resolve("values.yaml")));
        describeDefaults(JSON.valueToTree(defaults), "$", surface);
        return surface;
    }

    private static void describeDefaults(JsonNode values, String path, Surface surface) {
        for (var value : values.properties()) {
            surface.add(path + "." + value.getKey(), "has a default");
            describeDefaults(value.getValue(), path + "." + value.getKey(), surface);
        }
    }

    /** Routes and JSON members, from the OpenAPI document, which {@code ApiDocumentTest} keeps equal to the code. */
    static Surface adminApi() throws IOException {
        Surface surface = new Surface();
        try (InputStream in = Route.class.getResourceAsStream("openapi.json")) {
            JsonNode api = JSON.readTree(in);
            for (var path : api.path("paths").properties()) {
                for (var method : path.getValue().properties()) {
                    describeRoute(method.getValue(), path.getKey() + " " + method.getKey(), surface);
                }
            }
            List<String> requestBodies = api.findValues("requestBody").stream()
                    .map(body -> schemaName(body.findValue("$ref")))
                    .toList();
            for (var schema : api.at("/components/schemas").properties()) {
                describeSchema(schema.getValue(), schema.getKey(), requestBodies.contains(schema.getKey()), surface);
            }
        }
        return surface;
    }

    private static void describeRoute(JsonNode route, String subject, Surface surface) {
        surface.add(subject);
        if (route.has("security")) {
            surface.require(subject, "a token");
        }
        for (JsonNode parameter : route.path("parameters")) {
            if (parameter.path("in").asString().equals("query")) {
                surface.add(subject, "query " + parameter.path("name").asString());
            }
        }
        describeContent(route.path("requestBody"), subject, "takes", surface);
        for (var response : route.path("responses").properties()) {
            describeContent(response.getValue(), subject, response.getKey(), surface);
        }
    }

    private static void describeContent(JsonNode message, String subject, String role, Surface surface) {
        for (var content : message.path("content").properties()) {
            String schema = schemaName(content.getValue().at("/schema/$ref"));
            surface.add(subject, (role + " " + content.getKey() + " " + schema).strip());
        }
    }

    private static String schemaName(JsonNode reference) {
        return reference.asString().replace("#/components/schemas/", "");
    }

    /** A required member is a demand on users in an {@code input}, and a promise to them in an output. */
    private static void describeSchema(JsonNode schema, String path, boolean input, Surface surface) {
        surface.add(path);
        JsonNode type = schema.path("type");
        for (JsonNode each : type.isString() ? List.of(type) : type) {
            surface.add(path, each.asString("null"));
        }
        if (schema.has("$ref")) {
            surface.add(path, schemaName(schema.get("$ref")));
        }
        for (JsonNode value : schema.has("const") ? List.of(schema.get("const")) : schema.path("enum")) {
            surface.add(path, "= " + value.asString("null"));
        }
        for (var member : schema.path("properties").properties()) {
            if (member.getValue().isObject()) {
                describeSchema(member.getValue(), path + "." + member.getKey(), input, surface);
            }
        }
        if (schema.has("properties")) {
            for (JsonNode name : schema.path("required")) {
                if (input) {
                    surface.require(path, name.asString());
                } else {
                    surface.add(path + "." + name.asString(), "always present");
                }
            }
        }
        for (String elements : List.of("items", "additionalProperties")) {
            if (schema.path(elements).isObject()) {
                describeSchema(schema.get(elements), path, input, surface);
            }
        }
        for (String alternatives : List.of("anyOf", "oneOf")) {
            schema.path(alternatives).forEach(alternative -> describeSchema(alternative, path, input, surface));
        }
    }

    /** Commands with their flags and positional parameters. */
    static Surface commandLine() throws ReflectiveOperationException {
        Method root = Class.forName("io.millrace.proxy.cli.Commands").getDeclaredMethod("commandLine");
        root.setAccessible(true);
        Surface surface = new Surface();
        describeCommand((CommandLine) root.invoke(null), "millrace", surface);
        return surface;
    }

    private static void describeCommand(CommandLine command, String subject, Surface surface) {
        surface.add(subject);
        for (OptionSpec option : command.getCommandSpec().options()) {
            for (String name : option.names()) {
                describeArgument(option, name + (option.arity().max() > 0 ? " VALUE" : ""), subject, surface);
            }
        }
        for (PositionalParamSpec parameter : command.getCommandSpec().positionalParameters()) {
            describeArgument(parameter, "parameter " + parameter.index(), subject, surface);
        }
        command.getSubcommands().forEach((name, sub) -> describeCommand(sub, subject + " " + name, surface));
    }

    private static void describeArgument(ArgSpec argument, String name, String subject, Surface surface) {
        surface.add(subject, name);
        if (argument.required()) {
            surface.require(subject, name);
        }
        if (argument.completionCandidates() != null) {
            argument.completionCandidates().forEach(value -> surface.add(subject, name + " = " + value));
        }
    }

    /** Metric names, types and labels, as Prometheus scrapes them. */
    static Surface metrics(TableRegistry registry) {
        Surface surface = new Surface();
        String metric = "";
        for (String line : Scrape.text(registry).lines().toList()) {
            Matcher type = METRIC_TYPE.matcher(line);
            if (type.matches()) {
                metric = type.group(1);
                surface.add(metric, type.group(2));
            } else if (!line.startsWith("#")) {
                for (Matcher label = LABEL.matcher(line); label.find(); ) {
                    describeLabel(metric, label.group(1), label.group(2), surface);
                }
            }
        }
        // A scrape has no line for a metric without a value, such as a latency before the first request.
        for (Meter meter : registry.getMeters()) {
            for (Tag tag : meter.getId().getTags()) {
                describeLabel(PrometheusText.name(meter.getId()), tag.getKey(), tag.getValue(), surface);
            }
        }
        return surface;
    }

    private static void describeLabel(String metric, String name, String value, Surface surface) {
        String withValue = name + "=\"" + value + "\"";
        surface.add(metric, ENUM_LABELS.contains(name) ? withValue : "label " + name);
        if (name.equals(ENUM_LABEL_OF_METRIC.get(metric))) {
            surface.add(metric, withValue);
        }
    }
}
