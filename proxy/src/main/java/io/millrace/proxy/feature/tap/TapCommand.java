package io.millrace.proxy.feature.tap;

import io.millrace.proxy.control.admin.Json;
import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Ctl;
import io.millrace.proxy.control.client.EventStream;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.Harmless;
import io.millrace.proxy.control.client.Screen;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code millrace ctl tap}. Requests go to standard output, and notices to standard error. */
@Command(name = "tap", description = "Show matching requests live, with their policies and every attempt.")
@NullMarked
final class TapCommand extends Ctl.Subcommand implements Callable<Integer> {

    @Option(names = "--listener", paramLabel = "NAME", description = "Only this listener.")
    private @Nullable String listener;

    @Option(names = "--route", paramLabel = "NAME", description = "Only this route.")
    private @Nullable String route;

    @Option(names = "--pool", paramLabel = "NAME", description = "Only this pool.")
    private @Nullable String pool;

    @Option(
            names = "--endpoint",
            paramLabel = "HOST:PORT",
            description = "Only requests with an attempt at this endpoint.")
    private @Nullable String endpoint;

    @Option(
            names = "--client",
            paramLabel = "CIDR",
            description = "Only this client address or network, behind trusted proxies.")
    private @Nullable String client;

    @Option(names = "--host", paramLabel = "HOST", description = "Only this host, without a port.")
    private @Nullable String host;

    @Option(names = "--path", paramLabel = "PREFIX", description = "Only paths with this prefix.")
    private @Nullable String path;

    @Option(names = "--method", paramLabel = "METHOD", description = "Only this method.")
    private @Nullable String method;

    @Option(names = "--request-id", paramLabel = "ID", description = "Only request IDs with this prefix.")
    private @Nullable String requestId;

    @Option(names = "--status", paramLabel = "LIST", description = "Only these statuses, such as 5xx or 401,403.")
    private @Nullable String status;

    @Option(
            names = "--outcome",
            paramLabel = "LIST",
            description = "Only these outcomes: served, failed, abandoned, covered, shed or refused.")
    private @Nullable String outcome;

    @Option(
            names = "--slower-than",
            paramLabel = "DURATION",
            description = "Only requests that take longer, also while they still run.")
    private @Nullable String slowerThan;

    @Option(names = "--headers", description = "Show headers. Values that may be secret are masked.")
    private boolean headers;

    @Option(names = "--for", paramLabel = "DURATION", description = "End after this time, at most 1h. Default: 1m.")
    private @Nullable String duration;

    @Option(names = "--limit", paramLabel = "N", description = "End after this many requests. Default: 100.")
    private @Nullable Integer limit;

    @Spec
    @SuppressWarnings("NullAway.Init") // Set by picocli.
    private CommandSpec spec;

    @Override
    public Integer call() throws CommandFailure {
        TapRequest request = new TapRequest(
                listener,
                route,
                pool,
                endpoint,
                client,
                host,
                path,
                method,
                requestId,
                status,
                outcome,
                slowerThan,
                headers,
                duration,
                limit);
        PrintWriter out = spec.commandLine().getOut();
        long shown = 0;
        try (EventStream events = ctl().client().stream(TapFeature.PATH, request)) {
            for (String text = events.nextOrNull(); text != null; text = events.nextOrNull()) {
                TapEvent event = new AdminClient.Answer(200, text).as(TapEvent.class);
                if (event.request() != null) {
                    shown++;
                    print(event.request(), out);
                } else if (event.started() != null) {
                    notice("tapping " + event.started() + (event.note() == null ? "" : "; " + event.note()));
                } else if (event.dropped() != null) {
                    notice(event.dropped() + " matching requests dropped: over " + Tap.MAX_PER_SECOND
                            + " a second, or read too slowly");
                } else if (event.ended() != null) {
                    notice("tap ended: " + ending(event.ended()) + "; " + shown + " shown");
                    return ExitCode.FINE;
                }
                if (out.checkError() || System.out.checkError()) {
                    // The reader of a pipe has left.
                    return ExitCode.FINE;
                }
            }
        }
        throw CommandFailure.failed("tap ended: the connection to the node was lost");
    }

    private void print(TappedRequest request, PrintWriter out) {
        if (ctl().printsJson()) {
            out.println(Harmless.json(new String(Json.bytes(request), StandardCharsets.UTF_8)));
        } else {
            Screen.print(TapLines.of(request), out);
        }
    }

    private static String ending(String reason) throws CommandFailure {
        return switch (reason) {
            case "limit" -> "--limit is reached";
            case "time" -> "the time of --for is up";
            case "upgrade" -> throw CommandFailure.failed("tap ended: the node was upgraded; start the tap again");
            case "stop" -> throw CommandFailure.failed("tap ended: the node or its admin listener has stopped");
            case "access" -> throw CommandFailure.failed("tap ended: the admin tokens or TLS settings have changed");
            default -> throw CommandFailure.failed("tap ended: " + Harmless.line(reason));
        };
    }

    private void notice(String text) {
        spec.commandLine().getErr().println(Harmless.line(text));
        spec.commandLine().getErr().flush();
    }
}
