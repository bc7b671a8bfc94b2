package io.millrace.proxy.feature.importer.core;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.SourceFile;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The importer for the syntax of one program. An instance serves one import. */
@NullMarked
public interface Dialect {

    /**
     * Reads the files of this syntax, in the user's order, with those that they include.
     *
     * @return the top-level directives. They and all their descendants get an outcome
     */
    List<Directive> parse(List<SourceFile> files, Translation out) throws ImportException;

    /** Adds listeners and pools, and gives directives their outcomes. One that is left without is refused. */
    void translate(List<Directive> directives, Translation out) throws ImportException;
}
