package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.NginxParser;
import io.millrace.proxy.config.foreign.SourceFile;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Parses a file and those that it includes, with their environment variables. */
@NullMarked
record NginxFiles(Translation out, NginxIncludes finder) implements NginxParser.Includes {

    static List<Directive> parse(SourceFile file, Translation out) throws ImportException {
        NginxIncludes finder = new NginxIncludes(file, out);
        return new NginxFiles(out, finder).file(finder.mainFile(), false, 0);
    }

    @Override
    public List<Directive> read(Directive include, boolean isData, int depth) throws ImportException {
        List<Directive> directives = new ArrayList<>();
        for (SourceFile included : finder.find(include)) {
            directives.addAll(out.files().include(include, included, it -> file(it, isData, depth)));
        }
        return directives;
    }

    private List<Directive> file(SourceFile file, boolean isData, int depth) throws ImportException {
        return NginxParser.parse(file, EnvTemplates.expand(file.text(), out.environment()), this, isData, depth);
    }
}
