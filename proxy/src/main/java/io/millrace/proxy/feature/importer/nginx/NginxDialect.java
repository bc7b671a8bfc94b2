package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.SourceFile;
import io.millrace.proxy.feature.importer.core.Dialect;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The importer for nginx. It takes a whole configuration, or fragments such as a lone server or location. */
@NullMarked
public final class NginxDialect implements Dialect {

    private static final String SERVER_LEVEL = "location|listen|server_name|if|set|rewrite|return|try_files";

    @Override
    public List<Directive> parse(List<SourceFile> files, Translation out) throws ImportException {
        List<Directive> directives = new ArrayList<>();
        for (SourceFile file : files) {
            // A file that is named beside the nginx.conf that includes it is read once.
            if (!hasFile(directives, file)) {
                directives.addAll(NginxFiles.parse(file, out));
            }
        }
        return directives;
    }

    @Override
    public void translate(List<Directive> directives, Translation out) throws ImportException {
        if (directives.isEmpty()) {
            return;
        }
        List<Directive> http = new ArrayList<>();
        List<Directive> stream = new ArrayList<>();
        List<Directive> server = new ArrayList<>();
        boolean isStreamFragment = directives.stream().anyMatch(NginxDialect::isStreamServer)
                && directives.stream().noneMatch(each -> each.name().equals("server") && !isStreamServer(each));
        for (Directive directive : directives) {
            switch (directive.name()) {
                case "http", "stream" -> {
                    KnownDirectives.classify(directive, "", out);
                    (directive.name().equals("http") ? http : stream).addAll(directive.children());
                }
                default -> {
                    boolean inServer = directive.name().matches(SERVER_LEVEL);
                    KnownDirectives.classify(
                            directive, inServer ? "server" : isStreamFragment ? "stream" : "http", out);
                    (inServer ? server : isStreamFragment ? stream : http).add(directive);
                }
            }
        }
        Directive first = directives.get(0);
        if (server.isEmpty()
                && directives.stream().noneMatch(each -> each.name().equals("http"))) {
            // The nginx.conf around a site's file has the standard types, which the file's own add to.
            http.add(new Directive(first.file(), first.line(), "include", List.of("mime.types"), null));
        }
        completeFragment(http, server, out);
        NginxValues values = new NginxValues(out, NginxIncludes.prefix(first.file()));
        WorkLimit limit = new WorkLimit();
        try {
            translate(block(first, "http", http), values, limit, out);
            translate(block(first, "stream", stream), values, limit, out);
        } catch (WorkLimit.Exceeded exceeded) {
            throw new ImportException(first.file().name()
                    + ": its locations, conditions and maps multiply to too many routes; import it in parts");
        }
    }

    private static void translate(Directive block, NginxValues values, WorkLimit limit, Translation out) {
        NginxScope scope = new NginxScope(null, block);
        NginxContext context = new NginxContext(
                out,
                values,
                new NginxVariables(scope, limit),
                new Upstreams(scope, out, values),
                limit,
                new WithoutEffect());
        List<ListenSocket> sockets = ListenSocket.of(
                scope.own("server").stream().map(scope::enter).toList(),
                block.name().equals("stream"),
                out);
        sockets.forEach(
                block.name().equals("http") ? new HttpListeners(context)::write : new StreamListeners(context)::write);
        context.upstreams().noteUnused();
        context.accounts().finish(block, context.upstreams(), out);
    }

    /** Puts lone locations into a server, and gives a lone upstream one. */
    private static void completeFragment(List<Directive> http, List<Directive> server, Translation out) {
        boolean hasServer = http.stream().anyMatch(each -> each.name().equals("server"));
        Directive upstream = http.stream()
                .filter(each -> each.name().equals("upstream"))
                .findFirst()
                .orElse(null);
        if (server.isEmpty() && !hasServer && upstream != null) {
            Directive pass = new Directive(
                    upstream.file(), upstream.line(), "proxy_pass", List.of("http://" + upstream.arg(0)), null);
            http.add(block(upstream, "server", List.of(pass)));
            out.differs(upstream, "the input has no server, so a listener on port 80 forwards to the first upstream");
        } else if (!server.isEmpty() && hasServer) {
            server.forEach(each ->
                    out.refusedGuard(each, "outside the input's servers; include it in the one that it belongs to"));
        } else if (!server.isEmpty()) {
            http.add(block(server.get(0), "server", server));
            out.differs(server.get(0), "the input has no server block, so it is taken as the content of one");
        }
    }

    private static boolean isStreamServer(Directive directive) {
        return directive.name().equals("server")
                && !directive.children("proxy_pass").isEmpty()
                && directive.children("location").isEmpty();
    }

    private static boolean hasFile(List<Directive> directives, SourceFile file) {
        return directives.stream()
                .anyMatch(each -> each.file().text().equals(file.text()) || hasFile(each.children(), file));
    }

    private static Directive block(Directive place, String name, List<Directive> children) {
        return new Directive(place.file(), place.line(), name, List.of(), children);
    }
}
