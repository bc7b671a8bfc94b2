package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ShortForm;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.spec.ListenerSpec;
import io.millrace.proxy.config.spec.PolicySpec;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import io.millrace.proxy.config.value.HeaderValuesType;
import io.millrace.proxy.config.value.ValueTemplate;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The keys of the {@code fastcgi} action. */
@NullMarked
public final class FastCgiSpec extends PolicyType<Values, FastCgiConfig> {

    private static final List<String> DEFAULT_INDEX = List.of("index.php", "index.html");

    /** These choose the code that runs, or its settings. */
    private static final Pattern NOT_FROM_REQUESTS =
            Pattern.compile("SCRIPT_(?:FILE)?NAME|DOCUMENT_ROOT|PATH_TRANSLATED|REDIRECT_URL|PHP_(?:ADMIN_)?VALUE");

    private static final Key<FileRef> DIRECTORY =
            Key.required("directory", FileType.servable().unread(), "Directory to which the request path is appended");
    private static final Key<Values> ROOT = Key.optional(
            "root",
            new ShortForm<>(new Section(List.of(DIRECTORY, StaticSpec.FOLLOW_LINKS, StaticSpec.OPTIONAL)), DIRECTORY),
            "**required** without `remote-root`",
            "Directory with the scripts and the other files");
    private static final Key<List<Located<String>>> INDEX = Key.optional(
            "index",
            new ListType<>(
                    "entries",
                    Scalars.text(
                            "a file name such as index.php, a path such as /app.php, or off",
                            1024,
                            "%1$s|=?(?:/%1$s)+(?:/\\$1)?(?:\\?[!\"$-~]+)?".formatted(StaticSpec.FILE_NAME),
                            entry -> entry),
                    1,
                    8,
                    true),
            String.join(", ", DEFAULT_INDEX),
            "Scripts and files to try in a directory. The first script, in root, also gets the requests for missing"
                    + " files, unless the list ends with another path or with off. With =/PATH, no other script runs");
    private static final Key<String> REMOTE_ROOT = Key.optional(
            "remote-root",
            Scalars.text("an absolute path", 4096, "/[^\\x00-\\x1f\\x7f]*", path -> path.replaceFirst("/+$", ""))
                    .expanding(Variables.Scope.START),
            "the real path of root",
            "The root as the FastCGI server sees it");
    private static final Key<Map<String, ValueTemplate>> PARAMS = Key.optional(
            "params",
            HeaderValuesType.ofParameters(
                    Scalars.text("a name such as APP_ENV", 255, "[A-Za-z_][A-Za-z0-9_.-]*", name -> name)),
            "none",
            "FastCGI parameters to add or replace, with variables. An empty value removes one");
    private static final Key<Values> KEY = Key.optional(
            "fastcgi",
            new ShortForm<>(new Section(List.of(ROOT, INDEX, REMOTE_ROOT, PARAMS)), ROOT),
            "none",
            "Serve files from a directory, and run its PHP scripts on pool, which then speaks FastCGI");

    public FastCgiSpec() {
        super(KEY, Phase.ACTION, Merge.REPLACE);
    }

    @Override
    public boolean speaksFastCgi() {
        return true;
    }

    @Override
    public FastCgiConfig build(Values scripts) {
        throw new UnsupportedOperationException("fastcgi needs the pool of its route");
    }

    @Override
    public FastCgiConfig build(Values scripts, Values owner) {
        Values root = scripts.of(ROOT);
        return new FastCgiConfig(
                root == null ? null : root.of(DIRECTORY).path().toAbsolutePath(),
                root != null && root.of(StaticSpec.FOLLOW_LINKS),
                scripts.of(REMOTE_ROOT),
                ScriptIndex.of(
                        scripts.says(INDEX)
                                ? scripts.items(INDEX).stream()
                                        .map(Located::value)
                                        .toList()
                                : DEFAULT_INDEX),
                params(scripts),
                PolicySpec.actionPools(owner).findFirst().orElseThrow().value());
    }

    private static Map<String, ValueTemplate> params(Values scripts) {
        return Objects.requireNonNullElse(scripts.of(PARAMS), Map.of());
    }

    @Override
    public boolean usesClaims(Values scripts) {
        return params(scripts).values().stream().anyMatch(ValueTemplate::usesClaims);
    }

    @Override
    public void check(Located<Values> located, Reading reading) {
        Values scripts = located.value();
        Values root = scripts.of(ROOT);
        if (root != null && root.of(DIRECTORY) != null) {
            StaticSpec.checkDirectory(root.located(DIRECTORY), root, reading);
        } else if (!scripts.says(ROOT) && !scripts.says(REMOTE_ROOT)) {
            reading.refuse(located.spot(), new Refused("missing key", "root, remote-root or both"), ROOT.name());
        }
        List<Located<String>> index = CrossChecks.present(scripts.items(INDEX));
        for (Located<String> entry : index) {
            String front = ScriptIndex.of(List.of(entry.value())).front();
            if (ScriptIndex.isEnding(entry.value()) && !entry.equals(index.getLast())) {
                reading.refuse(entry.spot(), new Refused("entries follow", "a path or off at the end"), entry.value());
            } else if (root != null && front != null && !front.endsWith(SourceFiles.SCRIPT_ENDING)) {
                reading.refuse(entry.spot(), new Refused("not a script", "a .php file, or no root"), entry.value());
            }
        }
        params(scripts).forEach((name, value) -> {
            Refused refused = null;
            if (name.equals("CONTENT_LENGTH")) {
                refused = new Refused("Millrace sets the parameter", "the key left out");
            } else if (!value.isConstant() && NOT_FROM_REQUESTS.matcher(name).matches()) {
                refused = new Refused("a request could choose", "a value without variables");
            } else if (!value.isConstant() && name.startsWith("HTTP_")) {
                // The cache and the login headers know only of header edits.
                refused = new Refused("variables in", "the header in request-headers");
            }
            if (refused != null) {
                reading.refuse(scripts.located(PARAMS).spot(), refused, name);
            }
        });
    }

    /** An owner without any action is refused for that. */
    @Override
    public void checkOwner(Values owner, Reading reading) {
        List<Key<?>> actions = PolicySpec.actionKeys();
        if (!owner.says(actions.getFirst())
                && (owner.says(ListenerSpec.ROUTES) || actions.stream().anyMatch(owner::says))) {
            reading.refuse(owner.located(KEY).spot(), "fastcgi without pool (expected: both, and no other action)");
        }
    }

    @Override
    public void compile(FastCgiConfig config, PolicyContext context, PlanBuilder plan) {
        plan.action(new StaticFiles(
                KEY.name(),
                config.files(),
                StaticSpec.isMounted(context),
                new Scripts(config, context),
                StaticSpec.Shared.FILE_THREADS,
                context));
    }

    @Override
    public List<String> habits() {
        return List.of("listeners : fastcgipass|phpfastcgi|usefcgiapp : write fastcgi: { root: DIRECTORY } and pool");
    }
}
