package io.millrace.proxy.control;

import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.ReportReader;
import io.millrace.proxy.control.report.ProblemReport;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A feature's member of {@code GET /status}, with what follows from it. All but {@link #read} are pure functions of the
 * report, because {@code ctl} applies them to the response of a node.
 *
 * @param <T> its report
 */
@NullMarked
public abstract class StatusMember<T> {

    private final String name;
    private final String description;

    /** @param description for the OpenAPI document; it says when the member is missing */
    protected StatusMember(String name, String description) {
        this.name = name;
        this.description = description;
    }

    /** Those of all features. */
    public static List<StatusMember<?>> all() {
        return Extensions.of(Feature.class).stream()
                .<StatusMember<?>>map(Feature::statusMember)
                .filter(Objects::nonNull)
                .toList();
    }

    /** The reports of all features in a response to {@code GET /status}, for {@link #in}. */
    public static Map<String, Object> reports(AdminClient.Answer status) throws CommandFailure {
        return ReportReader.members(
                status.text(), all().stream().collect(Collectors.toMap(StatusMember::name, StatusMember::type)));
    }

    /** This member's report among {@link #reports}; null if it is missing. */
    @SuppressWarnings("unchecked") // It was read as type().
    public final @Nullable T in(Map<String, Object> reports) {
        return (T) reports.get(name);
    }

    /** The {@code T} of a direct subclass. */
    public final Type type() {
        return ((ParameterizedType) getClass().getGenericSuperclass()).getActualTypeArguments()[0];
    }

    public final String name() {
        return name;
    }

    public final String description() {
        return description;
    }

    /** Returns null to leave the member out. */
    public abstract @Nullable T read(NodeContext node);

    public abstract List<ProblemReport> problems(T report);

    /** What {@code ctl status} prints above the pools. */
    public List<Line> summary(T report) {
        return List.of();
    }

    /** What {@code ctl status} prints below the pools. */
    public List<Line> table(T report) {
        return List.of();
    }
}
