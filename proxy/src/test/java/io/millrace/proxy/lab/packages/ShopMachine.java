package io.millrace.proxy.lab.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Packages;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.lab.Terminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** A booted Debian with the servers of the task pages' example, and an operator who has sudo but is not root. */
@NullMarked
final class ShopMachine implements AutoCloseable {
    /** Responds with its address and version after 0.1 s, so that a client nearly always has a request in flight. */
    private static final String SERVER = """
            #!/bin/sh
            echo "daemon off; master_process off; pid /run/shop-$1.pid;
                load_module /usr/lib/nginx/modules/ngx_http_echo_module.so;
                events {}
                http { access_log off; server { listen $1:8080;
                    location / { echo_sleep 0.1; echo '$1 $(cat /srv/version)'; } } }" >/run/shop-$1.conf
            exec nginx -e stderr -c /run/shop-$1.conf
            """;

    /** Of the two certificates, the first is ready as fullchain.pem and privkey.pem. */
    private static final String PREPARE = """
            chmod +x /srv/server
            echo v1 >/srv/version
            printf '[Service]\\nExecStart=/srv/server %%i\\nKillSignal=KILL\\n' >/etc/systemd/system/shop@.service
            echo 'APT::Get::Assume-Yes "true";' >/etc/apt/apt.conf.d/yes
            mkdir /etc/systemd/system/millrace.service.d
            printf '[Service]\\nEnvironment=MILLRACE_JVM_OPTS=%s\\n' -XX:TieredStopAtLevel=1 \\
                >/etc/systemd/system/millrace.service.d/quick.conf
            useradd --create-home anna
            echo 'anna ALL=NOPASSWD: ALL' >/etc/sudoers.d/anna
            cd /home/anna
            mv /srv/*.deb /srv/*.tar* .
            printf '#!/bin/sh\\nsudo systemctl restart "shop@${1%%:*}"\\n' >replace.sh
            chmod +x replace.sh

            issue() {
                name=$1; shift
                openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj "/CN=$name" \\
                    -keyout "$name.key" -out "$name.pem" "$@"
            }
            issue root
            issue issuer -CA root.pem -CAkey root.key
            for leaf in first renewed; do
                issue $leaf -CA issuer.pem -CAkey issuer.key -addext basicConstraints=CA:FALSE \\
                    -addext subjectAltName=DNS:shop.example.com
            done
            cat root.pem >>/etc/ssl/certs/ca-certificates.crt
            cat first.pem issuer.pem >fullchain.pem
            cp first.key privkey.pem
            chown -R anna: .
            """;

    /** The read-only cache saves the minute that each installation spends on class archives. */
    private static final String START = """
            echo "127.0.0.1 $(uname -n)" >>/etc/hosts
            mkdir /var/cache/millrace
            mount -t tmpfs -o ro tmpfs /var/cache/millrace
            ip link set lo up
            ip address add 203.0.113.7 dev lo
            for server in 10.0.0.1 10.0.0.2 10.0.0.3 10.0.1.1; do
                ip address add $server dev lo
                systemctl start shop@$server
            done
            """;

    private final DebianRoot root;
    private final BootedDebian booted;
    private final Terminal terminal;

    /** Adds the operator, the packages, the servers and the certificates to a root that has systemd. */
    static void prepare(DebianRoot root) throws IOException, InterruptedException {
        root.write("/srv/server", SERVER);
        PreviousPackages.writeTo(root.file("/srv"));
        Files.copy(Packages.DEB, root.file("/srv/" + Packages.DEB.getFileName()));
        Files.copy(Packages.TARBALL, root.file("/srv/" + Packages.TARBALL.getFileName()));
        root.shell().run(PREPARE);
    }

    /** Boots a copy of {@code prepared} in {@code directory}. */
    ShopMachine(DebianRoot prepared, Path directory) throws IOException, InterruptedException {
        root = prepared.copyTo(directory);
        booted = new BootedDebian(root);
        try {
            booted.shell().run(START);
            terminal = new Terminal(operator());
        } catch (IOException | AssertionError failure) {
            booted.close();
            throw failure;
        }
    }

    Terminal terminal() {
        return terminal;
    }

    Path home() {
        return root.file("/home/anna");
    }

    /** Runs a script as root, in the operator's directory. */
    String run(String script, Object... arguments) throws IOException, InterruptedException {
        return booted.shell().run("cd /home/anna\n" + script, arguments);
    }

    /** The output of the operator's command, which must fail. */
    String refused(String command) throws IOException, InterruptedException {
        Shell.Result result = operator().attempt(command);
        assertThat(result.exit()).as("%s%n%s", command, result.output()).isNotZero();
        return result.output();
    }

    private Shell operator() {
        return booted.shell()
                .through("setpriv", "--reuid=anna", "--regid=anna", "--init-groups")
                .through("env", "--chdir=/home/anna", "HOME=/home/anna", "PATH=/usr/local/bin:/usr/bin");
    }

    /** The body of one response of the site. */
    String get() throws IOException, InterruptedException {
        return run("curl -sSf --connect-to ::127.0.0.1: https://shop.example.com/");
    }

    /** Sends POSTs, which are not retried, from 203.0.113.7. It prints each body, and exits at the first failure. */
    ChildProcess client(String options) throws IOException {
        return booted.shell().start("""
                exec curl -sSfN --fail-early --interface 203.0.113.7 --connect-to ::127.0.0.1: -d order $1 \\
                    'https://shop.example.com/?[1-1000000]'
                """, options);
    }

    @Override
    public void close() throws IOException {
        try (booted) {
            terminal.close();
        }
    }
}
