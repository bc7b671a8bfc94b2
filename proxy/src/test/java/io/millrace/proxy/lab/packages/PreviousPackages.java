package io.millrace.proxy.lab.packages;

import io.millrace.proxy.lab.Packages;
import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/**
 * Packs release 0.5.0 from its cached build, with its own maintainer scripts, unit and configuration files.
 *
 * <p>Limits: the jars lie where a checkout has them, and the manual is missing.
 */
@NullMarked
final class PreviousPackages {
    private static final String PACK = """
            cd "$1"
            commit=$(cat .ci/last-release)
            build=$(.ci/build-release "$commit")
            git archive "$commit:packaging/deb" | tar -x -C "$2"
            cd "$2"
            umask 022
            install -d deb/usr/bin deb/usr/share/millrace
            cp -r "$build"/* deb/usr/share/millrace
            install stop-service deb/usr/share/millrace
            tar -cf millrace-0.5.0.tar -C deb/usr/share --transform 's,^millrace,millrace-0.5.0,' millrace

            ln -s ../share/millrace/bin/millrace deb/usr/bin
            install -D -m 644 -t deb/lib/systemd/system millrace.service millrace-bird.service
            install -D -m 644 -t deb/etc/millrace millrace.yaml
            install -D -m 644 default deb/etc/default/millrace
            install -D -m 644 logrotate deb/etc/logrotate.d/millrace
            install -D -t deb/DEBIAN control/*
            sed -i 's/^Version: .*/Version: 0.5.0/' deb/DEBIAN/control
            find deb/etc -type f -printf '/etc/%P\\n' >deb/DEBIAN/conffiles
            dpkg-deb -Znone --build deb millrace_0.5.0_all.deb
            rm -r deb
            """;

    private PreviousPackages() {}

    /** Writes {@code millrace_0.5.0_all.deb} and {@code millrace-0.5.0.tar}, beside the files of its service. */
    static void writeTo(Path directory) throws IOException, InterruptedException {
        Shell.HOST
                .through("env", "JAVA_HOME=" + System.getProperty("java.home"))
                .run(PACK, Packages.CHECKOUT, directory);
    }
}
