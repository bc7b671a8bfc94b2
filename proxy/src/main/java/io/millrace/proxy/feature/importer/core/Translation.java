package io.millrace.proxy.feature.importer.core;

import io.millrace.proxy.config.foreign.Directive;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * One import: the file that is being generated, and the outcome of each directive. A directive may be given several
 * outcomes, such as one for each route that inherits it, and counts under the worst. Texts are shown to the user, so
 * they never quote an argument that could be a password.
 */
@NullMarked
public final class Translation {

    private final SourceFiles files;
    private final Map<String, String> environment;
    private final Outcomes outcomes = new Outcomes();
    private final Mapping root = new Mapping();
    private final List<Mapping> listeners = new ArrayList<>();
    private final List<Mapping> pools = new ArrayList<>();
    private final UniqueNames listenerNames = new UniqueNames();
    private final UniqueNames poolNames = new UniqueNames();
    private final SplitSessions sessions = new SplitSessions();

    public Translation(SourceFiles files, Map<String, String> environment) {
        this.files = files;
        this.environment = environment;
    }

    public SourceFiles files() {
        return files;
    }

    public Map<String, String> environment() {
        return environment;
    }

    public SplitSessions sessions() {
        return sessions;
    }

    /** The top level of the file, for all keys but {@code listeners} and {@code pools}. */
    public Mapping root() {
        return root;
    }

    /** Adds a listener, whose {@code name} is as close to the wanted one as possible. */
    public Mapping addListener(String wantedName) {
        return add(listeners, listenerNames.take(wantedName));
    }

    /** Adds a pool, whose {@code name} is as close to the wanted one as possible. */
    public Mapping addPool(String wantedName) {
        return add(pools, poolNames.take(wantedName));
    }

    /** The name that a listener or pool was given. */
    public static String nameOf(Mapping listenerOrPool) {
        return String.valueOf(listenerOrPool.get("name"));
    }

    /**
     * The importer knows this name. It counts as translated only if all of it is read; the rest gets a "To do".
     * The directives in a block need outcomes of their own.
     */
    public void known(Directive directive) {
        outcomes.add(directive, Outcome.TRANSLATED, "");
        outcomes.expect(directive);
    }

    /** The directive denies, limits or keeps users apart, so it is refused if any of it is left out. */
    public void markGuard(Directive directive) {
        outcomes.markGuard(directive);
    }

    /** Millrace does the same, with a key or by default. Arguments that are not read still get a "To do". */
    public void translated(Directive directive) {
        directive.readName();
        known(directive);
    }

    /** Needs no reading: it asks for what Millrace does anyway, or the outcome of its block applies to it. */
    public void covered(Directive directive) {
        outcomes.add(directive, Outcome.TRANSLATED, "");
    }

    /** A copy for a section that inherits the directive, and must read it too. Its outcomes go to the original. */
    public Directive inherit(Directive directive) {
        return outcomes.inherit(directive);
    }

    /** The directive applies to a place whose translation did not read it. {@code where} follows "it is left out". */
    public void missed(Directive directive, String where) {
        outcomes.missed(directive, where);
    }

    /** No translation has read this option of the directive. Its name must be a keyword. */
    public void missedOption(Directive directive, String option) {
        outcomes.leftOut(directive, "the option " + option + " is left out");
    }

    /** Translated with a difference, which the report states, and a comment on {@code where}. */
    public void differs(Directive directive, Mapping where, String difference) {
        outcomes.add(directive, Outcome.DIFFERENT, difference);
        where.comment(shortPlace(directive) + " " + directive.name() + ": " + difference);
    }

    /** As above, for a difference that concerns no one part of the file. The comment goes to its top. */
    public void differs(Directive directive, String difference) {
        outcomes.add(directive, Outcome.DIFFERENT, difference);
        outcomes.markGeneral(directive, difference);
    }

    /** A difference that can break the site until the user acts, such as a file to create. It is reported early. */
    public void needsAction(Directive directive, Mapping where, String whatToDo) {
        outcomes.add(directive, Outcome.NEEDS_ACTION, whatToDo);
        where.comment(shortPlace(directive) + " " + directive.name() + ": " + whatToDo);
    }

    /** As above, with the comment at the top of the file. */
    public void needsAction(Directive directive, String whatToDo) {
        outcomes.add(directive, Outcome.NEEDS_ACTION, whatToDo);
        outcomes.markGeneral(directive, whatToDo);
    }

    /** A difference that nearly every import has. The manual must list it under "What always differs". */
    public void alwaysDiffers(Directive directive) {
        outcomes.add(directive, Outcome.DIFFERENT, "");
    }

    /** Process tuning that clients do not notice. Also covers the directives in its block that get no outcome. */
    public void ignored(Directive directive) {
        outcomes.add(directive, Outcome.IGNORED, "");
    }

    /** Not translated, and it cannot guard access. Also covers the directives in its block that get no outcome. */
    public void refused(Directive directive, String whatToDo) {
        outcomes.add(directive, Outcome.REFUSED, whatToDo);
    }

    /** As {@link #refused}, but it could guard access: the file fails {@code check} until a person has edited it. */
    public void refusedGuard(Directive directive, String whatToDo) {
        outcomes.add(directive, Outcome.REFUSED_GUARD, whatToDo);
    }

    /** Ends the import. Directives without an outcome are refused. */
    public ImportResult finish(List<Directive> directives) {
        sessions.report(listeners, this);
        ImportReport report = outcomes.report(directives, !listeners.isEmpty());
        Mapping file = new Mapping();
        report.generalComments().forEach(file::comment);
        List<String> guards = report.guards();
        file.put(ImportReport.UNRESOLVED_KEY, guards.isEmpty() ? null : guards)
                .putAll(root)
                .put("listeners", listeners.isEmpty() ? null : listeners)
                .put("pools", pools.isEmpty() ? null : pools);
        return new ImportResult(YamlOutput.write(file), report);
    }

    static String shortPlace(Directive directive) {
        return directive.file().path().getFileName() + ":" + directive.line();
    }

    private static Mapping add(List<Mapping> list, String name) {
        Mapping added = Mapping.of("name", name);
        list.add(added);
        return added;
    }
}
