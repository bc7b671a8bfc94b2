package io.millrace.proxy.feature.importer;

import io.millrace.proxy.config.foreign.SourceFile;
import io.millrace.proxy.config.schema.LookAlikes;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The programs whose files can be imported. */
@NullMarked
public enum SourceSyntax {
    HAPROXY("(?:global|defaults|frontend|backend|listen|userlist|peers|resolvers)(?:\\s[^;{]*)?"
            + "|(?:bind|mode|timeout|option|acl|balance|default_backend|use_backend|http-request)\\s[^;]*"),
    NGINX("(?:http|stream|events|server)\\s*\\{.*|(?:location|upstream|map)\\s.*\\{.*|[a-z][a-z0-9_]+\\s[^(){}]*;"),
    KEEPALIVED("(?:global_defs|vrrp_\\w+|virtual_server\\w*|real_server|virtual_ipaddress|virtual_router_id)\\b[^;]*");

    private static final int MAX_LINE_LENGTH = 1000;

    /** Lines that only this syntax has. */
    private final String typicalLines;

    SourceSyntax(String typicalLines) {
        this.typicalLines = typicalLines;
    }

    /** The syntax that most lines of the file are typical of; null if there is none. */
    static @Nullable SourceSyntax detect(SourceFile file) {
        List<String> lines = file.text()
                .lines()
                .map(line -> line.substring(0, Math.min(line.length(), MAX_LINE_LENGTH)))
                .map(line -> LookAlikes.replaced(line.split("#", 2)[0]).strip())
                .filter(line -> !line.isEmpty())
                .limit(10_000)
                .toList();
        SourceSyntax best = null;
        long most = 0;
        for (SourceSyntax syntax : values()) {
            long count = lines.stream()
                    .filter(Pattern.compile(syntax.typicalLines).asMatchPredicate())
                    .count();
            if (count > most) {
                best = syntax;
                most = count;
            }
        }
        return best;
    }
}
