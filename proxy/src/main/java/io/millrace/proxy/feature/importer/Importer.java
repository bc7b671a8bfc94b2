package io.millrace.proxy.feature.importer;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.SourceFile;
import io.millrace.proxy.feature.importer.core.Dialect;
import io.millrace.proxy.feature.importer.core.ImportResult;
import io.millrace.proxy.feature.importer.core.SourceFiles;
import io.millrace.proxy.feature.importer.core.Translation;
import io.millrace.proxy.feature.importer.haproxy.HaproxyDialect;
import io.millrace.proxy.feature.importer.keepalived.KeepalivedDialect;
import io.millrace.proxy.feature.importer.nginx.NginxDialect;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Translates files of HAProxy, nginx and Keepalived into one Millrace file. It only reads files. */
@NullMarked
public final class Importer {

    private Importer() {}

    private static Dialect dialect(SourceSyntax syntax) throws ImportException {
        return switch (syntax) {
            case HAPROXY -> new HaproxyDialect();

            case NGINX -> new NginxDialect();

            case KEEPALIVED -> new KeepalivedDialect();
        };
    }

    /**
     * Imports files; "-" is standard input.
     *
     * @param syntax of all the files, or null to detect that of each
     */
    public static ImportResult run(List<Path> paths, @Nullable SourceSyntax syntax, Map<String, String> environment)
            throws ImportException {
        SourceFiles files = new SourceFiles();
        Map<SourceSyntax, List<SourceFile>> inputs = new EnumMap<>(SourceSyntax.class);
        for (Path path : new LinkedHashSet<>(paths)) {
            SourceFile file = path.toString().equals("-") ? standardInput(files) : files.read(path);
            SourceSyntax own = syntax == null ? SourceSyntax.detect(file) : syntax;
            if (own == null) {
                throw new ImportException(file.name() + " does not look like a configuration of HAProxy, nginx or"
                        + " Keepalived; if it is one, name its syntax with --from");
            }
            inputs.computeIfAbsent(own, key -> new ArrayList<>()).add(file);
        }
        Translation out = new Translation(files, environment);
        List<Directive> all = new ArrayList<>();
        for (Map.Entry<SourceSyntax, List<SourceFile>> input : inputs.entrySet()) {
            Dialect dialect = dialect(input.getKey());
            List<Directive> directives = dialect.parse(input.getValue(), out);
            dialect.translate(directives, out);
            all.addAll(directives);
        }
        if (all.isEmpty()) {
            throw new ImportException("the input has no directives");
        }
        return out.finish(all);
    }

    private static SourceFile standardInput(SourceFiles files) throws ImportException {
        try {
            return files.read(Path.of("stdin"), System.in);
        } catch (IOException e) {
            throw new ImportException("cannot read standard input: " + e.getMessage());
        }
    }
}
