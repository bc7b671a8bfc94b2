package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.SourceFile;
import io.millrace.proxy.feature.importer.core.SystemFiles;
import io.millrace.proxy.feature.importer.core.Translation;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The sections of the input by kind and name, and the files that they name. */
@NullMarked
final class HaproxyModel {

    private static final Pattern UNSET_VARIABLE = Pattern.compile(HaproxyLexer.UNSET + "\\{([.\\w]+)}");

    /** Lines whose variables Millrace can expand when it starts. */
    private static final String MAY_HAVE_UNSET = "bind|server|server-template|http-.* (set|add)-header";

    private final Translation out;
    private final Map<String, String> environment;
    private final ProxySection global;
    private final List<ProxySection> frontends = new ArrayList<>();
    private final Map<String, ProxySection> backends = new LinkedHashMap<>();
    private final Map<String, ProxySection> applications = new HashMap<>();
    private final Map<String, Directive> others = new HashMap<>();
    private final Map<Path, Optional<SourceFile>> files = new HashMap<>();
    private final Map<ProxySection, String> rates = new HashMap<>();
    private final Map<ProxySection, ProxySection> spares = new HashMap<>();
    private final Map<ProxySection, ForwardFor> forwardFor = new HashMap<>();
    private final boolean httpFragment;

    HaproxyModel(List<Directive> sections, Map<String, String> environment, Translation out) {
        this.out = out;
        this.environment = environment;
        List<Directive> globalLines = new ArrayList<>();
        Map<String, List<Directive>> namedDefaults = new HashMap<>();
        List<Directive> defaults = List.of();
        for (Directive section : sections) {
            if (section.name().equals("global")) {
                globalLines.addAll(usableLines(section));
            } else if (section.name().matches("defaults|frontend|backend|listen")) {
                boolean isDefaults = section.name().equals("defaults");
                String parent = section.readAfter("from");
                if (parent != null && !namedDefaults.containsKey(parent)) {
                    out.refusedGuard(section, "its defaults section is missing; import that file first, with this one");
                }
                List<Directive> inherited = parent != null
                        ? namedDefaults.getOrDefault(parent, List.of())
                        : isDefaults ? List.of() : defaults;
                ProxySection proxy = new ProxySection(
                        section, inherited.stream().map(out::inherit).toList(), usableLines(section));
                if (isDefaults) {
                    defaults = proxy.lines();
                    // Each section accounts for its own copies.
                    defaults.forEach(Directive::readAll);
                    namedDefaults.put(proxy.name(), defaults);
                } else {
                    add(proxy);
                }
            } else if (section.name().equals("fcgi-app")) {
                applications.put(section.arg(0), new ProxySection(section, List.of(), usableLines(section)));
            } else {
                others.put(section.name() + " " + section.arg(0), section);
            }
        }
        global = new ProxySection(sections.get(0), List.of(), globalLines);
        List<Directive> lines = sections.stream()
                .flatMap(section -> section.children().stream())
                .toList();
        httpFragment = sections.stream().noneMatch(section -> section.name().equals("defaults"))
                && lines.stream().noneMatch(line -> line.name().equals("mode"))
                && lines.stream()
                        .anyMatch(line -> line.name().matches("http-re.*|option forwardfor|redirect|reqadd|.*fcgi-app")
                                || line.args().stream().anyMatch(word -> word.matches("(path|hdr)([_(].*)?")));
    }

    private void add(ProxySection proxy) {
        if (!proxy.header().name().equals("backend")) {
            frontends.add(proxy);
        }
        if (!proxy.header().name().equals("frontend") && backends.putIfAbsent(proxy.name(), proxy) != null) {
            out.refusedGuard(proxy.header(), "an earlier section has the same name; rename one");
        }
    }

    private List<Directive> usableLines(Directive section) {
        out.covered(section);
        List<Directive> usable = new ArrayList<>();
        for (Directive line : section.children()) {
            KeywordOutcomes.assign(line, out);
            Matcher unset = UNSET_VARIABLE.matcher(String.join(" ", line.args()));
            if (!unset.find()
                    || KeywordOutcomes.isIgnored(line)
                    || KeywordOutcomes.isDropped(line)
                    || line.name().matches("log|error.*|stats (auth|admin)|(pre)?setenv")) {
                usable.add(line);
            } else if (line.name().matches(MAY_HAVE_UNSET)) {
                out.needsAction(line, "the variable " + unset.group(1) + " has no value now; set it for Millrace");
                usable.add(line);
            } else {
                out.refusedGuard(line, "set the environment variable " + unset.group(1) + " and import again");
                // The rules that name an ACL are still translated, as a draft.
                if (line.name().equals("acl")) {
                    usable.add(line);
                }
            }
        }
        return usable;
    }

    Translation out() {
        return out;
    }

    Map<String, String> environment() {
        return environment;
    }

    ProxySection global() {
        return global;
    }

    List<ProxySection> frontends() {
        return frontends;
    }

    Map<String, ProxySection> backends() {
        return backends;
    }

    /** The fcgi-app sections. */
    Map<String, ProxySection> applications() {
        return applications;
    }

    /** See {@link SpareBackends}. */
    Map<ProxySection, ProxySection> spares() {
        return spares;
    }

    /** A section that is no proxy, such as a userlist. */
    Directive section(String kind, String name) {
        Directive section = others.get(kind + " " + name);
        if (section == null) {
            throw new Untranslatable("its " + kind + " section is missing; import that file together with this one");
        }
        return section;
    }

    /** Whether the input has HTTP rules but lacks the defaults section that set the mode. */
    boolean isHttpFragment() {
        return httpFragment;
    }

    boolean isHttp(ProxySection proxy) {
        return httpFragment || proxy.value("mode").equals("http");
    }

    /** The section whose stick table has this name; without a name, the section itself. */
    ProxySection table(ProxySection own, String name) {
        return Stream.concat(backends.values().stream(), frontends.stream())
                .filter(proxy -> proxy.name().equals(name) && proxy.has("stick-table"))
                .findFirst()
                .orElse(own);
    }

    /** Whether all rules so far compare the table's request rate with this one. */
    boolean isOnlyRate(ProxySection table, String rate) {
        return rates.computeIfAbsent(table, first -> rate).equals(rate);
    }

    /** Whether a rule takes the client's address from the X-Forwarded-For of some proxies. */
    static boolean namesProxies(Directive line) {
        return line.name().equals("http-request set-src")
                && line.arg(0).matches("(?i)(req\\.)?hdr(_ip)?\\(x-forwarded-for(,-1)?\\)");
    }

    /** Whether {@code src} is the address that a proxy reports. */
    static boolean setsSource(ProxySection frontend) {
        return frontend.all("http-request set-src").stream().anyMatch(HaproxyModel::namesProxies);
    }

    boolean trustsProxies(ProxySection frontend) {
        return setsSource(frontend) || !forwardFor(frontend).proxies().isEmpty();
    }

    ForwardFor forwardFor(ProxySection frontend) {
        return forwardFor.computeIfAbsent(frontend, key -> new ForwardFor(key, backendsOf(key), out));
    }

    /** The backends that a frontend's lines can select. */
    List<ProxySection> backendsOf(ProxySection frontend) {
        return backends.values().stream()
                .filter(backend -> backend.equals(frontend)
                        || frontend.matching("(use|default)_backend").stream()
                                .anyMatch(line -> line.arg(0).equals(backend.name())
                                        || line.arg(0).contains("%")))
                .toList();
    }

    /** Runs the translation of a line that could guard access, and refuses the line if it fails. */
    void guard(Directive line, Runnable translation) {
        try {
            translation.run();
        } catch (Untranslatable e) {
            out.refusedGuard(line, e.whatToDo());
        }
    }

    /** Translates a setting if the section has it, and refuses its line if that fails. */
    void setting(ProxySection proxy, String name, Consumer<Directive> translation) {
        Directive line = proxy.last(name);
        if (line != null) {
            try {
                translation.accept(line);
            } catch (Untranslatable e) {
                if (name.matches("balance|cookie|appsession|retries|hard-stop-after")) {
                    out.refused(line, e.whatToDo());
                } else {
                    out.refusedGuard(line, e.whatToDo());
                }
            }
        }
    }

    /** The first of these timeouts that is set, of at most a day; null for no limit. */
    @Nullable
    Duration timeout(ProxySection proxy, String... names) {
        List<Duration> found = new ArrayList<>();
        for (String name : names) {
            setting(proxy, "timeout " + name, line -> found.add(Words.time(line.arg(0))));
        }
        return found.stream()
                .filter(time -> !time.isZero())
                .findFirst()
                .filter(time -> time.compareTo(Words.DAY) <= 0)
                .orElse(null);
    }

    /** An address where Millrace takes no host name. The import asks no name server. */
    HaproxyAddress withoutName(Directive line, String word) {
        HaproxyAddress address = HaproxyAddress.parse(word);
        if (address.isHostName()) {
            address = address.resolvedIn(SystemFiles.lines("/etc/hosts", out));
            if (!address.isHostName()) {
                out.needsAction(line, "the host name became its address in /etc/hosts; check it on each node");
            }
        }
        return address;
    }

    /** Where to look for a file that a line names. */
    static Path locate(Directive line, String name) {
        try {
            return line.file().path().resolveSibling(name);
        } catch (InvalidPathException e) {
            throw new Untranslatable("a file name is not valid; correct it");
        }
    }

    /** The text of a file that a line names; null if it cannot be read. */
    @Nullable
    String text(Directive line, String name) {
        return files.computeIfAbsent(locate(line, name), path -> {
                    try {
                        return Optional.ofNullable(out.files().readNamed(path));
                    } catch (ImportException e) {
                        throw new Untranslatable("its file is too large or is not text; import it by hand");
                    }
                })
                .map(SourceFile::text)
                .orElse(null);
    }

    /** The names of the files in a directory, sorted; none if it cannot be read. */
    List<String> directory(Path path) {
        try {
            return out.files().glob(path.resolve("*")).stream()
                    .filter(Files::isRegularFile)
                    .map(file -> String.valueOf(file.getFileName()))
                    .toList();
        } catch (ImportException e) {
            return List.of();
        }
    }

    /** The lines of a list, map or crt-list file, without comments. */
    List<String> entries(Directive line, String name) {
        String text = text(line, name);
        if (text == null) {
            throw new Untranslatable("cannot read the file that it names; import where that file is readable");
        }
        out.differs(line, "the entries of its file were copied; later changes of that file have no effect");
        return text.lines()
                .map(String::strip)
                .filter(entry -> !entry.isEmpty() && !entry.startsWith("#"))
                .toList();
    }
}
