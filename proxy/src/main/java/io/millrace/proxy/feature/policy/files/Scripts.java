package io.millrace.proxy.feature.policy.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.healthcheck.fastcgi.FastCgiParams;
import io.millrace.proxy.config.policy.Scheme;
import io.millrace.proxy.config.value.ClientAddress;
import io.millrace.proxy.config.value.ValueTemplate;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.policy.Escaping;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.Template;
import io.millrace.proxy.traffic.policy.TextBuffer;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * What a {@code fastcgi} route adds to its {@link StaticFiles}: it finds scripts, and gives a request the parameters
 * to run one. The connection adds the method and the headers, which policies and the cache may still change.
 *
 * <p>Threading: immutable. Spec: RFC 3875 section 4.1.
 */
@NullMarked
final class Scripts {

    private final FastCgiConfig config;
    private final PrivateFiles hidden;
    private final Function<String, List<String>> pathsBefore;
    private final boolean mounted;
    private final Map<String, Template> params = new LinkedHashMap<>();
    private final Set<String> reserved;

    Scripts(FastCgiConfig config, PolicyContext context) {
        this.config = config;
        this.hidden = context.part(PrivateFiles.class);
        this.pathsBefore = StaticFiles.pathsBefore(context);
        this.mounted = StaticSpec.isMounted(context);
        this.reserved = Set.copyOf(config.params().keySet());
        for (Map.Entry<String, ValueTemplate> param : config.params().entrySet()) {
            params.put(param.getKey(), Template.of(param.getValue(), context.listener(), Escaping.NONE));
        }
    }

    boolean hasFiles() {
        return config.root() != null;
    }

    boolean needsRecord() {
        return config.params().values().stream().anyMatch(Template::needsRecord);
    }

    ScriptLookup newLookup() throws IOException {
        return new ScriptLookup(config, hidden, pathsBefore, mounted);
    }

    /** Returns false if the script cannot be given the request's path. */
    boolean tryPrepare(Request request, Script script) {
        RequestHead head = request.head();
        boolean fallback = script.fallback();
        String pathInfo = fallback && config.index().passesPath()
                ? ScriptLookup.pathInfo(head.forwardedPath())
                : script.pathInfo();
        if (pathInfo == null) {
            return false;
        }
        FastCgiParams out = new FastCgiParams(reserved);
        out.add("DOCUMENT_ROOT", script.root());
        out.add("SCRIPT_FILENAME", script.root() + script.path());
        out.add("SCRIPT_NAME", script.name());
        out.add("DOCUMENT_URI", script.name() + pathInfo);
        // No PATH_TRANSLATED: with cgi.fix_pathinfo=0, PHP would run that file.
        if (!pathInfo.isEmpty()) {
            out.add("PATH_INFO", pathInfo);
        }
        out.add("REQUEST_URI", (head.hasPath() ? "" : "/") + text(head.bytes(), head.pathStart(), head.targetEnd()));
        out.add("QUERY_STRING", query(request, fallback ? config.index().query() : ""));
        addClient(request, out);
        addServer(request, out);
        params.forEach((name, template) -> {
            TextBuffer value = template.render(request);
            if (value.length() > 0) {
                out.set(name, value.toString());
            }
        });
        request.hold(out.maxRequestBytes());
        request.setFastCgiParams(out);
        return true;
    }

    private static String query(Request request, String first) {
        RequestHead head = request.head();
        byte[] target = head.requestTargetBytes();
        int pathEnd = head.requestPathEnd();
        String own = text(target, Math.min(pathEnd + 1, head.requestTargetEnd()), head.requestTargetEnd());
        if (first.isEmpty()) {
            return own;
        }
        TextBuffer path = TextBuffer.of(request.worker());
        Escaping.PATH_IN_QUERY.write(target, Math.min(head.requestTargetStart() + 1, pathEnd), pathEnd, path);
        return first.replace(ScriptIndex.PATH, path.toString()) + (own.isEmpty() ? "" : "&" + own);
    }

    private static void addClient(Request request, FastCgiParams out) {
        Client client = request.realClient();
        out.add("REMOTE_ADDR", new String(client.addressText(), ISO_8859_1));
        out.add("REMOTE_PORT", Integer.toString(client.address().getPort()));
        if (request.user() != null) {
            out.add("REMOTE_USER", request.user());
        }
    }

    /** The name and port are those of the Host header, which are right behind another proxy too. */
    private static void addServer(Request request, FastCgiParams out) {
        RequestHead head = request.head();
        InetSocketAddress local = request.client().localAddress();
        String host = text(head.bytes(), head.forwardedAuthorityStart(), head.forwardedAuthorityEnd());
        if (local != null) {
            out.add("SERVER_ADDR", ClientAddress.text(local.getAddress()));
            host = host.isEmpty() ? ClientAddress.textWithPort(local) : host;
        }
        int colon = host.endsWith("]") ? -1 : host.lastIndexOf(':');
        boolean https = request.scheme() == Scheme.HTTPS;
        out.add("SERVER_NAME", colon < 0 ? host : host.substring(0, colon));
        out.add("SERVER_PORT", colon >= 0 && !host.endsWith(":") ? host.substring(colon + 1) : https ? "443" : "80");
        out.add("REQUEST_SCHEME", request.scheme().word());
        if (https) {
            out.add("HTTPS", "on");
        }
        out.add("SERVER_PROTOCOL", head.minorVersion() == 0 ? "HTTP/1.0" : "HTTP/1.1");
        out.add("SERVER_SOFTWARE", "millrace");
        out.add("GATEWAY_INTERFACE", "CGI/1.1");
        // php-cgi refuses a request without it.
        out.add("REDIRECT_STATUS", "200");
    }

    private static String text(byte[] bytes, int start, int end) {
        return new String(bytes, start, end - start, ISO_8859_1);
    }
}
