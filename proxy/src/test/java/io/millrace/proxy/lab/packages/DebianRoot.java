package io.millrace.proxy.lab.packages;

import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A minimal Debian system in a directory.
 *
 * <p>Why: every mount is made in a private mount namespace, so none outlives its command, and deleting the directory
 * cannot reach the host's /proc or /dev.
 */
record DebianRoot(Path directory) {
    static final String PATH = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    /** Installs Debian 13, which has Java 25, from the mirror and through the proxy that this machine's apt uses. */
    static DebianRoot bootstrap(Path directory) throws IOException, InterruptedException {
        Shell.HOST
                .through("unshare", "--mount", "--pid", "--kill-child", "--mount-proc")
                .run("""
                . /etc/os-release
                mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' "Release: $VERSION_CODENAME" | head -n 1)
                : "${mirror:?apt has no source for $VERSION_CODENAME}"
                eval "$(apt-config shell http_proxy Acquire::http::Proxy https_proxy Acquire::https::Proxy)"
                export http_proxy https_proxy
                debootstrap --variant=minbase trixie "$1" "$mirror"
                apt-config dump Acquire::http Acquire::https Acquire::Check-Valid-Until >"$1/etc/apt/apt.conf.d/host"
                cp /etc/hosts "$1/etc/hosts"
                echo force-unsafe-io >"$1/etc/dpkg/dpkg.cfg.d/no-fsync"
                rm -f "$1"/var/cache/apt/archives/*.deb
                """, directory);
        return new DebianRoot(directory);
    }

    DebianRoot copyTo(Path target) throws IOException, InterruptedException {
        Shell.HOST.run("cp -a \"$1\" \"$2\"", directory, target);
        return new DebianRoot(target);
    }

    /** Where the root's absolute {@code path} is on this machine. */
    Path file(String path) {
        return directory.resolve(path.substring(1));
    }

    void write(String path, String text) throws IOException {
        Files.writeString(file(path), text);
    }

    /** A root shell inside. Nothing that a script starts outlives it. */
    Shell shell() {
        return enter(Shell.HOST.through("unshare", "--mount", "--pid", "--kill-child"), "");
    }

    /**
     * A root shell inside, where only {@code writable} can be written to. It shares this machine's process ids.
     *
     * @param outer what runs before the root is entered
     */
    Shell readOnlyShell(Shell outer, String... writable) {
        StringBuilder mounts = new StringBuilder("mount --bind \"$0\" \"$0\"\n");
        for (String path : writable) {
            mounts.append("mount --bind \"$0%s\" \"$0%s\"\n".formatted(path, path));
        }
        return enter(outer.through("unshare", "--mount"), mounts + "mount -o remount,bind,ro \"$0\"\n");
    }

    private Shell enter(Shell privateMounts, String mounts) {
        String script = mounts + """
                mount -t proc proc "$0/proc"
                exec chroot "$0" "$@"
                """;
        // Of the test's environment only the proxy settings are passed on.
        return privateMounts.through(
                "sh",
                "-ec",
                script,
                directory.toString(),
                "env",
                "-i",
                "--default-signal",
                PATH,
                "http_proxy=" + System.getenv().getOrDefault("http_proxy", ""),
                "https_proxy=" + System.getenv().getOrDefault("https_proxy", ""));
    }
}
