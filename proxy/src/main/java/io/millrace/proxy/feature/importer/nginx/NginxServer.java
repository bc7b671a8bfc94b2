package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A {@code server} block as it serves one listening socket. */
@NullMarked
record NginxServer(NginxScope scope, ServerLocations locations, boolean secure, String port) {

    String scheme() {
        return secure ? "https" : "http";
    }

    /** The value of {@code $server_name}. */
    String name() {
        List<Directive> names = scope.own("server_name");
        return names.isEmpty() ? "" : names.get(0).arg(0).replaceFirst("^\\.", "");
    }
}
