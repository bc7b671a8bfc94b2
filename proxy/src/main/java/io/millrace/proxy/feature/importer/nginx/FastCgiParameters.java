package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Translates {@code fastcgi_param}. What Millrace sends by itself leaves nothing. */
@NullMarked
final class FastCgiParameters {

    private static final Pattern SENT_ANYWAY = Pattern.compile("""
            (SCRIPT_FILENAME|PATH_TRANSLATED|CONTENT_LENGTH|SERVER_SOFTWARE)=.* | QUERY_STRING=\\$(query_string|args)
            | (?<own>REQUEST_(METHOD|URI)|CONTENT_TYPE|DOCUMENT_(URI|ROOT)|SERVER_(PROTOCOL|ADDR)|REMOTE_\\w+|HTTPS
              |HTTP_(AUTHORIZATION|HOST))=\\$(?i:\\k<own>) | SCRIPT_NAME=\\$fastcgi_script_name | SERVER_NAME=
            | DOCUMENT_ROOT=\\$realpath_root | DOCUMENT_URI=\\$uri | PATH_INFO=\\$fastcgi_path_info
            | REQUEST_SCHEME=\\$scheme | GATEWAY_INTERFACE=CGI/1.1 | REDIRECT_STATUS=200 | HTTP_PROXY=
            """, Pattern.COMMENTS);

    /** These choose the code that runs or its settings, or are headers that Millrace writes. */
    private static final String CONSTANT = "SCRIPT_NAME|DOCUMENT_ROOT|REDIRECT_URL|PHP_\\w*VALUE|HTTP_(?:PROXY|CONN).*";

    private FastCgiParameters() {}

    /** By name. PHP takes the last value. */
    static Map<String, Directive> of(NginxScope scope) {
        Map<String, Directive> all = new LinkedHashMap<>();
        scope.all("fastcgi_param").forEach(Directive::readAll);
        scope.all("fastcgi_param").forEach(parameter -> all.put(parameter.arg(0), parameter));
        return all;
    }

    /** Returns false if one is refused. */
    static boolean write(RouteDraft draft, Mapping action) {
        Map<String, Directive> all = of(draft.scope());
        if (!all.containsKey("PATH_INFO") && draft.scope().isOn("fastcgi_split_path_info")) {
            action.child("params").put("PATH_INFO", "");
        }
        return all.values().stream().allMatch(parameter -> add(draft, parameter, action));
    }

    private static boolean add(RouteDraft draft, Directive parameter, Mapping action) {
        String name = parameter.arg(0);
        NginxText text = draft.text(parameter.arg(1));
        String value = NginxVariables.template(draft.flow(), text, false);
        boolean varies = text.constant() == null;
        if (SENT_ANYWAY.matcher(name + "=" + parameter.arg(1)).matches()
                || SENT_ANYWAY
                        .matcher(name + "=" + (varies ? "$" + text.variable() : value))
                        .matches()) {
            return true;
        }
        if (value == null || (varies && name.matches(CONSTANT)) || !name.matches("[A-Za-z_][\\w.-]*")) {
            return draft.refuse(
                    parameter, "Millrace cannot send this name or variable; write a fixed one, or delete it");
        }
        if (value.contains("%{path}")) {
            draft.differs(parameter, "has the path as the client sent it");
        }
        if (varies && name.startsWith("HTTP_")) {
            String header =
                    NginxVariables.headerName(name.substring("HTTP_".length()).toLowerCase(Locale.ROOT));
            draft.route().child("request-headers").child("set").put(header, value);
        } else {
            action.child("params").put(name, value);
        }
        return true;
    }
}
