package io.millrace.proxy.node.admin;

import com.fasterxml.classmate.ResolvedType;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.github.victools.jsonschema.generator.CustomDefinition;
import com.github.victools.jsonschema.generator.FieldScope;
import com.github.victools.jsonschema.generator.Option;
import com.github.victools.jsonschema.generator.OptionPreset;
import com.github.victools.jsonschema.generator.SchemaBuilder;
import com.github.victools.jsonschema.generator.SchemaGenerationContext;
import com.github.victools.jsonschema.generator.SchemaGenerator;
import com.github.victools.jsonschema.generator.SchemaGeneratorConfigBuilder;
import com.github.victools.jsonschema.generator.SchemaVersion;
import com.github.victools.jsonschema.module.jackson.JacksonSchemaModule;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.admin.Scoped;
import io.millrace.proxy.control.report.DeliveryReport;
import io.millrace.proxy.control.report.Words;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/** The API's document (OpenAPI 3.1), made from the routes and from the records that they take and give. */
final class ApiDocument {

    private static final ObjectMapper MAPPER = new ObjectMapper();

    private final SchemaBuilder schemas = new SchemaGenerator(
                    new SchemaGeneratorConfigBuilder(SchemaVersion.DRAFT_2020_12, OptionPreset.PLAIN_JSON)
                            .with(new JacksonSchemaModule())
                            .with(Option.DEFINITIONS_FOR_ALL_OBJECTS, Option.FORBIDDEN_ADDITIONAL_PROPERTIES_BY_DEFAULT)
                            .without(Option.SCHEMA_VERSION_INDICATOR)
                            .with(ApiDocument::withNames)
                            .build())
            .buildMultipleSchemaDefinitions();

    private ApiDocument() {}

    private static void withNames(SchemaGeneratorConfigBuilder builder) {
        builder.forFields().withRequiredCheck(ApiDocument::isAlwaysThere);
        builder.forTypesInGeneral().withCustomDefinitionProvider(ApiDocument::wordOrNull);
    }

    /** What may be missing says so, or is a number that can be null. */
    private static boolean isAlwaysThere(FieldScope field) {
        if (field.getType().isInstanceOf(Number.class)) {
            return false;
        }
        JsonPropertyDescription description =
                field.getAnnotationConsideringFieldAndGetterIfSupported(JsonPropertyDescription.class);
        return description == null
                || !description.value().toLowerCase(Locale.ROOT).contains("missing");
    }

    private static CustomDefinition wordOrNull(ResolvedType type, SchemaGenerationContext context) {
        ObjectNode word = MAPPER.createObjectNode().put("type", "string");
        if (type.getErasedType() == Instant.class) {
            return new CustomDefinition(word.put("format", "date-time"), true);
        }
        if (type.isInstanceOf(Map.class)) {
            return new CustomDefinition(
                    MAPPER.createObjectNode().put("type", "object"),
                    CustomDefinition.DefinitionType.INLINE,
                    CustomDefinition.AttributeInclusion.NO);
        }
        if (!type.isInstanceOf(Enum.class)) {
            return null;
        }
        for (Object constant : type.getErasedType().getEnumConstants()) {
            word.withArray("enum").add(Words.word((Enum<?>) constant));
        }
        return new CustomDefinition(word, true);
    }

    /** The document as text with a line break at its end. */
    static String text(List<Route> routes) {
        return new ApiDocument().document(routes).toPrettyString() + "\n";
    }

    private ObjectNode document(List<Route> routes) {
        ObjectNode document = MAPPER.createObjectNode().put("openapi", "3.1.0");
        document.putObject("info").put("title", "Millrace admin API").put("version", "1");
        ObjectNode paths = document.putObject("paths");
        for (Route route : routes) {
            ObjectNode operation = paths.withObjectProperty("/" + String.join("/", route.path()))
                    .putObject(route.method().name().toLowerCase(Locale.ROOT));
            describe(route, operation);
        }
        ObjectNode components = document.putObject("components");
        components
                .putObject("securitySchemes")
                .putObject("token")
                .put("type", "http")
                .put("scheme", "bearer");
        problem(components.putObject("responses").putObject("Problem").put("description", "Why nothing was done"));
        ObjectNode delivery = schemas.createSchemaReference(DeliveryReport.class);
        ObjectNode members = MAPPER.createObjectNode();
        StatusMember.all().forEach(member -> members.set(member.name(), schemas.createSchemaReference(member.type())));
        ObjectNode definitions = schemas.collectDefinitions("components/schemas");
        StatusMember.all()
                .forEach(member -> members.withObjectProperty(member.name()).put("description", member.description()));
        ObjectNode status = definitions.withObjectProperty("StatusReport");
        members.setAll(status.withObjectProperty("properties"));
        ObjectNode sorted = status.putObject("properties");
        members.propertyStream()
                .sorted(Map.Entry.comparingByKey())
                .forEach(member -> sorted.set(member.getKey(), member.getValue()));
        delivery.put("description", "Only in the response to a change");
        for (Route route : routes) {
            if (route.takes() != null && Scoped.class.isAssignableFrom(route.takes())) {
                definitions
                        .withObjectProperty(route.gives().getSimpleName())
                        .withObjectProperty("properties")
                        .set("delivery", delivery)
                        .putObject("warnings")
                        .put("type", "array")
                        .put("description", "What the change overloads or leaves with nothing; missing if nothing")
                        .putObject("items")
                        .put("type", "string");
            }
        }
        components.set("schemas", definitions);
        return document;
    }

    private void describe(Route route, ObjectNode operation) {
        operation.put("summary", route.summary());
        if (!route.forAll()) {
            operation.putArray("security").addObject().putArray("token");
        }
        for (String segment : route.path()) {
            if (segment.startsWith("{")) {
                parameter(operation, segment.substring(1, segment.length() - 1), "path");
            }
        }
        new TreeMap<>(route.query())
                .forEach((name, says) -> parameter(operation, name, "query").put("description", says));
        if (route.takes() != null) {
            content(operation.putObject("requestBody").put("required", true), route.takes());
        }
        ObjectNode responses = operation.putObject("responses");
        ObjectNode done = responses.putObject("200").put("description", "Done");
        if (route.gives() == String.class) {
            text(done, "text/plain");
        } else {
            content(done, route.gives());
        }
        if (route.streams() && route.takes() != null) {
            ObjectNode types = done.put("description", "The schema is that of each event's data")
                    .withObjectProperty("content");
            types.set("text/event-stream", types.remove("application/json"));
        } else if (route.streams()) {
            text(done, "text/event-stream").put("description", "The data of each event is an EventReport");
        }
        if (route.otherwise() != null) {
            String status = route.otherwise().codeAsText().toString();
            ObjectNode otherwise = responses.putObject(status).put("description", "Why not");
            content(otherwise, route.gives());
            problem(otherwise);
        }
        responses.putObject("default").put("$ref", "#/components/responses/Problem");
    }

    private static ObjectNode text(ObjectNode of, String type) {
        return of.withObjectProperty("content")
                .putObject(type)
                .putObject("schema")
                .put("type", "string");
    }

    private static ObjectNode parameter(ObjectNode operation, String name, String in) {
        ObjectNode parameter = operation
                .withArray("parameters")
                .addObject()
                .put("name", name)
                .put("in", in)
                .put("required", in.equals("path"));
        parameter.putObject("schema").put("type", "string");
        return parameter;
    }

    private void content(ObjectNode of, Class<?> type) {
        of.withObjectProperty("content")
                .putObject("application/json")
                .set("schema", schemas.createSchemaReference(type));
    }

    private void problem(ObjectNode of) {
        of.withObjectProperty("content")
                .putObject("application/problem+json")
                .set("schema", schemas.createSchemaReference(Problem.Text.class));
    }
}
