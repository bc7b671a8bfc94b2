package io.millrace.bench.compare.host;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** How an nginx program was built. */
@NullMarked
public final class NginxBuild {
    private NginxBuild() {}

    /** The directive that loads the stream module of this nginx; empty if it has no such file, as when the module is built in. */
    public static String loadStreamModule(String program) {
        String build = Commands.output(10, List.of(program, "-V"));
        Path module = Path.of(buildOption(build, "prefix", "/usr/local/nginx"))
                .resolve(buildOption(build, "modules-path", "modules"))
                .resolve("ngx_stream_module.so");
        return Files.exists(module) ? "load_module " + module + ";" : "";
    }

    private static String buildOption(String build, String name, String otherwise) {
        Matcher option = Pattern.compile("--" + name + "=(\\S+)").matcher(build);
        return option.find() ? option.group(1) : otherwise;
    }
}
