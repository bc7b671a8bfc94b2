package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ShortForm;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import io.millrace.proxy.net.socket.Descriptors;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.nio.file.Files;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** The keys of the {@code static} action. */
@NullMarked
public final class StaticSpec extends PolicyType<Values, StaticConfig> {

    static final String FILE_NAME = "[A-Za-z0-9_][A-Za-z0-9_.~-]{0,254}";
    private static final String DEFAULT_INDEX = "index.html";

    private static final Key<List<Located<FileRef>>> ROOT = Key.required(
            "root",
            new ListType<>("directories", FileType.servable().unread(), 1, 8, true),
            "Directory to which the whole request path is appended; of several, the first that has the file");
    private static final Key<List<Located<String>>> INDEX = Key.optional(
            "index",
            ListType.of(
                    "file names", Scalars.text("a file name such as index.html", 255, FILE_NAME, name -> name), 0, 8),
            DEFAULT_INDEX,
            "Files to serve for a directory; the first that exists");
    private static final Key<String> FALLBACK = Key.optional(
            "fallback",
            Scalars.text("a path below root such as /index.html", 1024, "(?:/" + FILE_NAME + ")+", path -> path),
            "none",
            "File to serve instead of 404, for a single-page application");
    private static final Key<FileRef> FALLBACK_ROOT =
            Key.optional("fallback-root", FileType.servable().unread(), "root", "Directory that has the fallback");
    private static final Key<List<Located<String>>> SUFFIXES = Key.optional(
            "suffixes",
            ListType.of(
                    "suffixes",
                    Scalars.text(
                            "\"\", /, or an ending such as .html or /index.html",
                            255,
                            "(?:/|[./]" + FILE_NAME + ")?",
                            text -> text),
                    1,
                    8),
            "\"\" and /",
            "What to append to the path; the first that exists is served. / stands for a directory with its index");
    private static final Key<String> STRIP_PREFIX = Key.optional(
            "strip-prefix",
            Scalars.text("a path such as /static", 1024, "(?:/" + FILE_NAME + ")+", path -> path),
            "none",
            "Start of the path that is not part of the file's name. Unlike a rewrite, it does not apply to else");
    private static final Key<String> POOL =
            Key.required("pool", Scalars.name("a pool"), "Pool that gets these requests");
    private static final Key<Values> ELSE = Key.optional(
            "else",
            new ShortForm<>(new Section(List.of(POOL)), POOL),
            "none",
            "Forward the requests for missing files, and those with other methods than GET and HEAD");
    private static final Key<Boolean> PRECOMPRESSED = Key.withDefault(
            "precompressed",
            Scalars.bool(),
            "false",
            "Serve FILE.zst, FILE.br or FILE.gz in place of FILE to a client that accepts it");
    static final Key<Boolean> FOLLOW_LINKS = Key.withDefault(
            "follow-links", Scalars.bool(), "false", "Also follow symbolic links that lead out of the root");

    static final Key<Boolean> OPTIONAL = Key.withDefault(
            "optional",
            Scalars.bool(),
            "false",
            "Only warn of a root that does not exist yet; it has no files until then");
    private static final Key<Values> STATIC = Key.optional(
            "static",
            new ShortForm<>(
                    new Section(List.of(
                            ROOT,
                            INDEX,
                            SUFFIXES,
                            STRIP_PREFIX,
                            FALLBACK,
                            FALLBACK_ROOT,
                            ELSE,
                            PRECOMPRESSED,
                            FOLLOW_LINKS,
                            OPTIONAL)),
                    ROOT),
            "none",
            "Serve files from a directory");

    public StaticSpec() {
        super(STATIC, Phase.ACTION, Merge.REPLACE);
    }

    @Override
    public StaticConfig build(Values files) {
        List<String> index = files.says(INDEX)
                ? files.items(INDEX).stream().map(Located::value).toList()
                : List.of(DEFAULT_INDEX);
        return new StaticConfig(
                files.items(ROOT).stream()
                        .map(root -> root.value().path().toAbsolutePath())
                        .toList(),
                index,
                files.of(FALLBACK),
                pools(files).stream().map(Located::value).findFirst().orElse(null),
                files.of(PRECOMPRESSED),
                files.of(FOLLOW_LINKS),
                files.says(FALLBACK_ROOT) ? files.of(FALLBACK_ROOT).path().toAbsolutePath() : null,
                files.says(SUFFIXES)
                        ? files.items(SUFFIXES).stream().map(Located::value).toList()
                        : StaticConfig.DEFAULT_SUFFIXES,
                files.of(STRIP_PREFIX));
    }

    @Override
    public List<Located<String>> pools(Values files) {
        return files.of(ELSE) == null ? List.of() : CrossChecks.said(List.of(files.located(ELSE)), POOL);
    }

    @Override
    public void check(Located<Values> files, Reading reading) {
        for (Located<FileRef> root : CrossChecks.present(files.value().items(ROOT))) {
            checkDirectory(root, files.value(), reading);
        }
        if (files.value().of(FALLBACK_ROOT) != null) {
            checkDirectory(files.value().located(FALLBACK_ROOT), files.value(), reading);
            if (!files.value().says(FALLBACK)) {
                reading.refuse(files.spot(), Section.missing(FALLBACK));
            }
        }
        if (files.value().says(FALLBACK) && files.value().says(ELSE)) {
            reading.refuse(
                    files.value().located(ELSE).spot(),
                    "else beside fallback (expected: one of them, since both take the requests for missing files)");
        }
    }

    static void checkDirectory(Located<FileRef> root, Values section, Reading reading) {
        if (Boolean.TRUE.equals(section.of(OPTIONAL))
                && !Files.exists(root.value().path())) {
            reading.warn(root.spot(), Refused.printable(root.value().toString()) + ": no such directory yet");
        } else if (!(Files.isDirectory(root.value().path())
                && Files.isExecutable(root.value().path()))) {
            reading.refuse(
                    root.spot(),
                    Refused.printable(root.value().toString())
                            + ": no such directory (expected: a directory that the user who runs Millrace can enter)");
        }
    }

    @Override
    public void compile(StaticConfig config, PolicyContext context, PlanBuilder plan) {
        plan.action(new StaticFiles(STATIC.name(), config, isMounted(context), null, Shared.FILE_THREADS, context));
    }

    /** Whether a rewrite maps the route's prefix to a directory. */
    static boolean isMounted(PolicyContext context) {
        Policies route = Objects.requireNonNull(context.route()).policies();
        return route.all().stream().anyMatch(PolicyConfig::replacesPrefix)
                && context.match().paths().stream().noneMatch(path -> path.startsWith("="));
    }

    @Override
    public List<String> habits() {
        return List.of(
                "listeners : root|alias|tryfiles : write static: { root: DIRECTORY }, with fallback or else for a missing file");
    }

    /** Made on first use and shared by the process, as its file descriptors are. */
    static final class Shared {
        static final FileThreads FILE_THREADS = new FileThreads(Math.min(16_384, Descriptors.limit() / 4));
    }
}
