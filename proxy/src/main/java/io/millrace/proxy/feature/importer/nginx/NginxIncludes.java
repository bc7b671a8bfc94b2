package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.config.foreign.SourceFile;
import io.millrace.proxy.feature.importer.core.SourceFiles;
import io.millrace.proxy.feature.importer.core.Translation;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Finds the files of an {@code include}: in the output of {@code nginx -T}, in a copied tree, or where it says. */
@NullMarked
final class NginxIncludes {

    private static final Pattern DUMPED_FILE = Pattern.compile("^# configuration file (.+):\n", Pattern.MULTILINE);
    private static final Pattern INSTALLED =
            Pattern.compile("^(?:/usr/local|/opt/homebrew)?/etc/nginx/|^/.*/nginx/conf/");
    private static final Pattern SUBDIRECTORY =
            Pattern.compile("sites-\\w+|(?:conf|http|stream|vhosts?)\\.d|snippets|servers");

    /** Files that come with nginx, a distribution or certbot, and hold nothing that the output needs. */
    private static final Pattern WITHOUT_EFFECT =
            Pattern.compile("mime\\.types|(?:uwsgi|scgi)_params|options-ssl-nginx\\.conf");

    /** Where distributions keep their {@code load_module} lines. */
    private static final String MODULES = "/(?:etc|usr/share)/nginx/modules(?:-enabled)?/\\*\\.conf";

    private static final String PROXY_PARAMS =
            "proxy_set_header Host $http_host; proxy_set_header X-Real-IP $remote_addr;";

    /** What the files that come with nginx and Debian say beyond Millrace's defaults. */
    private static final Map<String, String> FASTCGI_FILES = Map.of(
            "fastcgi_params", "fastcgi_param SERVER_NAME $server_name; fastcgi_param SERVER_PORT $server_port;",
            "fastcgi.conf", "fastcgi_param SCRIPT_FILENAME $document_root$fastcgi_script_name; include fastcgi_params;",
            "fastcgi-php.conf",
                    "fastcgi_split_path_info ^(.+?\\.php)(/.*)$; try_files $fastcgi_script_name =404;"
                            + " fastcgi_param PATH_INFO $fastcgi_path_info; fastcgi_index index.php; include fastcgi.conf;");

    private final Translation out;
    private final SourceFile mainFile;
    private final Map<Path, SourceFile> dumped = new TreeMap<>();

    NginxIncludes(SourceFile input, Translation out) {
        this.out = out;
        Matcher header = DUMPED_FILE.matcher(input.text());
        SourceFile first = null;
        boolean found = header.find()
                && input.text().substring(0, header.start()).lines().allMatch(line -> line.matches("nginx: .*|\\d.*|"));
        while (found) {
            Path path = path(header.group(1));
            int start = header.end();
            found = header.find();
            SourceFile file = new SourceFile(
                    path,
                    input.text()
                            .substring(
                                    start, found ? header.start() : input.text().length()));
            dumped.put(path.normalize(), file);
            first = first == null ? file : first;
        }
        this.mainFile = first == null ? input : first;
    }

    SourceFile mainFile() {
        return mainFile;
    }

    /** The directory that nginx resolves the relative names in this file against, as far as its place shows. */
    static Path prefix(SourceFile file) {
        Path directory = file.path().resolveSibling("");
        Path name = directory.getFileName();
        return name != null && SUBDIRECTORY.matcher(name.toString()).matches()
                ? directory.resolveSibling("")
                : directory;
    }

    /** The files to parse in place of the directive, which gets its outcome here. */
    List<SourceFile> find(Directive include) throws ImportException {
        String name = include.arg(0);
        String fileName = name.substring(name.lastIndexOf('/') + 1);
        if (fileName.matches("koi-\\w+|win-utf")) {
            out.ignored(include);
            return List.of();
        }
        Path relative = path(INSTALLED.matcher(name).replaceFirst(""));
        boolean hasDirectory = false;
        // A copied tree comes first, so that it is not mixed with this machine's own nginx.
        for (Path candidate : List.of(
                prefix(mainFile).resolve(relative),
                mainFile.path().resolveSibling(relative),
                include.file().path().resolveSibling(relative),
                path(name).isAbsolute() ? path(name) : Path.of("/etc/nginx").resolve(relative))) {
            Path directory = path(candidate.toString().replaceFirst("(?s)[^/]*[*?\\[].*", ""));
            hasDirectory |= Files.isDirectory(directory) && Files.isReadable(directory);
            List<SourceFile> files = read(candidate);
            files.removeIf(file -> SourceFiles.isPattern(name) && file.path().equals(mainFile.path()));
            if (!files.isEmpty()) {
                out.covered(include);
                return files;
            }
        }
        return missing(include, fileName, hasDirectory);
    }

    private List<SourceFile> missing(Directive include, String name, boolean hasDirectory) {
        if (name.equals("proxy_params")) {
            out.differs(include, "not found, so it is taken to pass Host and X-Real-IP, as Debian's does");
            return List.of(new SourceFile(Path.of(name), PROXY_PARAMS));
        }
        String stock = FASTCGI_FILES.get(name);
        if (stock != null) {
            out.differs(include, "not found, so it is taken to be the file that comes with nginx or Debian");
            return List.of(new SourceFile(Path.of(name), stock));
        }
        if (WITHOUT_EFFECT.matcher(name).matches() || include.arg(0).matches(MODULES)) {
            out.ignored(include);
        } else if (SourceFiles.isPattern(include.arg(0)) && !dumped.isEmpty()) {
            out.covered(include);
        } else if (SourceFiles.isPattern(include.arg(0)) && hasDirectory) {
            out.needsAction(include, "no file matches here; if some do on the server, import the output of nginx -T");
        } else {
            out.refusedGuard(
                    include, "cannot read the file; put it beside the input, or import the output of nginx -T");
        }
        return List.of();
    }

    private List<SourceFile> read(Path pattern) throws ImportException {
        List<SourceFile> files = new ArrayList<>();
        if (!dumped.isEmpty()) {
            com.google.re2j.Pattern glob =
                    Pcre.compile(("^" + Pcre.quote(pattern.normalize().toString()) + "$")
                            .replace("\\*", "[^/]*")
                            .replace("\\?", "[^/]")
                            .replace("\\[", "[")
                            .replace("\\]", "]"));
            dumped.forEach((path, file) -> {
                if (glob != null && glob.matches(path.toString())) {
                    files.add(file);
                }
            });
            return files;
        }
        for (Path path : out.files().glob(pattern)) {
            SourceFile file = out.files().readNamed(path);
            if (file != null) {
                files.add(file);
            } else if (!Files.isDirectory(path) && !path.equals(Path.of("/dev/null"))) {
                throw new ImportException("cannot read " + path + " (expected: a readable regular file)");
            }
        }
        return files;
    }

    private static Path path(String name) {
        try {
            return Path.of(name);
        } catch (InvalidPathException unmappable) {
            return Path.of(name.replaceAll("[^ -~]", "_"));
        }
    }
}
