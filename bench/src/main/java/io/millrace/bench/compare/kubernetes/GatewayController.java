package io.millrace.bench.compare.kubernetes;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** A contender, with its command line. */
@NullMarked
enum GatewayController {
    MILLRACE,
    TRAEFIK;

    String controllerName() {
        return this == MILLRACE ? "millrace.io/controller" : "traefik.io/gateway-controller";
    }

    Process start(Programs programs, Cluster cluster, Path tree) throws Exception {
        cluster.giveGatewayTo(toString(), controllerName());
        if (this == MILLRACE) {
            Files.writeString(programs.directory.resolve("millrace.yaml"), """
                    admin: { bind: 127.0.0.1:9901 }
                    kubernetes: { server: '%s', token-file: token, ca-file: api.pem }
                    """.formatted(Cluster.URL));
            return programs.start(tree.resolve("bin/millrace"), "run millrace.yaml");
        }
        // By default it would apply a change every 2 s at most.
        return programs.start(
                Programs.installed("traefik", "traefik"), """
                --global.checknewversion=false --global.sendanonymoususage=false --entrypoints.web.address=:%d
                --providers.providersthrottleduration=100ms --providers.kubernetesgateway.endpoint=%s
                --providers.kubernetesgateway.token=token --providers.kubernetesgateway.certauthfilepath=api.pem
                """.formatted(Cluster.GATEWAY_PORT, Cluster.URL));
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
