package io.millrace.proxy.lab;

import java.io.IOException;
import java.nio.file.Path;

/** The npm packages that tests run. */
public final class NpmPackages {

    private NpmPackages() {}

    /** Installs packages into {@code prefix} without running any of their scripts. */
    public static void install(Path prefix, String... packages) throws IOException, InterruptedException {
        Shell.HOST.run(
                "\"$1\" install --prefix \"$2\" --ignore-scripts --no-audit --no-fund --prefer-offline $3",
                Programs.npm(),
                prefix,
                String.join(" ", packages));
    }
}
