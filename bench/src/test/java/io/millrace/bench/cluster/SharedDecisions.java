package io.millrace.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Predicate;

/** An override, a failback hold and a drill that one node of a {@link ProgramLab} makes and another one undoes. */
final class SharedDecisions {
    /** It has no listener and no health check, so nothing connects to its endpoints. */
    private static final String POOL = """
            pools:
              - name: app
                failover: { failback: manual, overprovisioning: off, slow-start: 0s, ramp-step: 100% }
                zones:
                  - { name: a, endpoints: [ 192.0.2.1:80 ] }
                  - { name: b, role: backup, endpoints: [ 192.0.2.2:80 ] }
                  - { name: c, role: backup, endpoints: [ 192.0.2.3:80 ] }
            """;

    private static final String PRIMARY = "/pools/app/endpoints/192.0.2.1:80";
    private static final String BACKUP = "/pools/app/endpoints/192.0.2.2:80";
    private static final String DRILLED = "/pools/app/endpoints/192.0.2.3:80";

    private final ProgramLab lab;

    SharedDecisions(ProgramLab lab) {
        this.lab = lab;
    }

    /** Adds what the decisions need to a configuration whose last section is {@code cluster}. */
    static String configure(String configuration) {
        return configuration.replace("pools:\n", POOL) + "  overrides: shared\n";
    }

    /** The primary zone ends up ready, so a node that joins later can only learn of the hold from a peer. */
    void makeOn(int host) {
        post(host, "/pools/app/zones/a", "{\"state\": \"maintenance\"}");
        await(host, "/overrides", body -> body.contains("\"tier\""));
        post(host, "/pools/app/zones/a", "{\"state\": \"ready\"}");
        post(host, BACKUP, "{\"weight\": 7}");
        post(host, "/drills/start", "{\"plan\": \"{ name: mixed, fail: [ { zone: c } ] }\", \"hold\": true}");
        awaitApplied(host);
    }

    /** Requires that both nodes apply the decisions, undoes them on {@code host}, and waits until both follow. */
    void undoOn(int host, int peer) {
        awaitApplied(host);
        awaitApplied(peer);
        post(host, "/drills/stop", "{}");
        post(host, BACKUP + "/restore", "{}");
        post(host, "/pools/app/failback", "{}");
        awaitUndone(host);
        awaitUndone(peer);
    }

    private void awaitApplied(int host) {
        await(host, "/pools/app", body -> body.contains("\"mayFailBack\":true"));
        await(host, PRIMARY, body -> body.contains("\"share\":0.0"));
        await(host, BACKUP, body -> body.contains("\"weight\":7"));
        await(host, DRILLED, body -> body.contains("\"drilled\":true"));
    }

    private void awaitUndone(int host) {
        await(host, "/overrides", body -> body.contains("\"holds\":[]") && body.contains("\"overrides\":[]"));
        await(host, PRIMARY, body -> body.contains("\"share\":100.0"));
        await(host, "/drills", body -> body.contains("\"reason\":\"stopped\""));
    }

    private void post(int host, String path, String json) {
        assertThat(lab.admin(host, path, "-H", "Content-Type: application/json", "-d", json))
                .as("POST %s on n%d", path, host)
                .contains("\"scope\":\"cluster\"");
    }

    private void await(int host, String path, Predicate<String> expected) {
        ProgramLab.await(
                () -> expected.test(lab.admin(host, path)),
                () -> path + " on n" + host + ": " + lab.admin(host, path) + "\n" + lab.logs());
    }
}
