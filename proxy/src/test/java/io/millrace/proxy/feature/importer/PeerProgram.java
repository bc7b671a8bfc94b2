package io.millrace.proxy.feature.importer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A real balancer. The system properties {@code millrace.test.nginx} and {@code .haproxy} name another build. */
public enum PeerProgram {
    /** Runs a whole nginx.conf, which must have {@code events {}} and no {@code daemon}, {@code pid} or log file. */
    NGINX("nginx", "nginx.conf"),
    HAPROXY("haproxy", "haproxy.cfg");

    private final String program;
    final String fileName;

    PeerProgram(String program, String fileName) {
        this.program = program;
        this.fileName = fileName;
    }

    /** Starts it with the file in this directory, and its output in peer.log. */
    Process start(Path directory) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(System.getProperty("millrace.test." + program, "/usr/sbin/" + program));
        Path file = directory.resolve(fileName);
        if (this == HAPROXY) {
            command.addAll(List.of("-db", "-f", file.toString()));
        } else {
            // The paths that are built into nginx need root, and the namespace has no other user to switch to.
            String own = Stream.of("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
                    .map(kind -> kind + "_temp_path " + directory.resolve(kind) + "; ")
                    .collect(Collectors.joining("", "http { access_log off; ", ""));
            file = Files.writeString(
                    directory.resolve("running.conf"), Files.readString(file).replace("http {", own));
            String global = "daemon off; master_process off; user root; pid " + directory.resolve("nginx.pid") + ";";
            command.addAll(List.of("-p", directory.toString(), "-e", "stderr", "-g", global, "-c", file.toString()));
        }
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("peer.log").toFile())
                .start();
    }

    /** The directive that loads the stream module of the nginx under test. */
    public static String loadNginxStream() {
        Path program = Path.of(System.getProperty("millrace.test.nginx", "/usr/sbin/nginx"));
        return "load_module " + program.resolveSibling("../lib/nginx/modules/ngx_stream_module.so") + ";";
    }
}
