package io.millrace.proxy.lab.discovery;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.JsonApi;
import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.nio.file.Path;

/** A Consul server that keeps its data on disk, with the HTTP API on port 8500 and DNS on port 8600. */
public final class ConsulAgent implements ServiceRegistry, AutoCloseable {
    private static final String SERVICE = """
            { "ID": "%s", "Name": "shop", "Address": "%1$s", "Port": %d, "Meta": { "zone": "%s" },
              "Check": { "TTL": "1h", "Status": "%s" } }
            """;

    private final JsonApi api = new JsonApi("http://127.0.0.1:8500", null);
    private final Path directory;
    private ChildProcess process;

    public ConsulAgent(Path directory) throws IOException {
        this.directory = directory;
        start();
    }

    @Override
    public void start() throws IOException {
        process = Shell.HOST.start("""
                exec "$1" agent -server -bootstrap -node lab -bind 127.0.0.1 -client 127.0.0.1 -data-dir "$2" \
                    -hcl 'disable_update_check = true' -hcl 'performance { raft_multiplier = 1 }'
                """, Programs.consul(), directory.resolve("consul"));
        api.awaitOk("/v1/health/service/shop", process);
    }

    @Override
    public void announce(ServiceInstance instance, State state) {
        switch (state) {
            case READY -> register(instance.host(), instance.zone(), "passing");
            case NOT_READY -> register(instance.host(), instance.zone(), "critical");
            case TERMINATING ->
                api.call("PUT", "/v1/agent/service/maintenance/" + instance.host() + "?enable=true", "");
            case REMOVED -> deregister(instance.host());
        }
    }

    public void deregister(String host) {
        api.call("PUT", "/v1/agent/service/deregister/" + host, "");
    }

    public void register(String host, String zone, String status) {
        api.call("PUT", "/v1/agent/service/register", SERVICE.formatted(host, ServiceInstance.PORT, zone, status));
        // Registering again leaves the status of the check as it is.
        api.call("PUT", "/v1/agent/check/update/service:" + host, "{ \"Status\": \"" + status + "\" }");
    }

    @Override
    public ChildProcess process() {
        return process;
    }

    @Override
    public void close() {
        process.close();
    }
}
