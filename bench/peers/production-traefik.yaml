# Traefik under the production workload. By default it keeps 200 idle connections to each endpoint.
# The harness names an entry point after each port, turns on the buffered access log, and fills in the words between @.
http:
  routers:
    http: { rule: PathPrefix(`/`), service: backend }
    https: { rule: PathPrefix(`/`), service: backend, tls: {} }
  services:
    backend:
      loadBalancer:
        healthCheck: { path: /healthz, interval: 2s, timeout: 1s }
        servers:
          - url: http://127.0.0.1:@BACKEND@
          - url: http://127.0.0.2:@BACKEND@
          - url: http://127.0.0.3:@BACKEND@
          - url: http://127.0.0.4:@BACKEND@
          - url: http://127.0.0.5:@BACKEND@
          - url: http://127.0.0.6:@BACKEND@
          - url: http://127.0.0.7:@BACKEND@
          - url: http://127.0.0.8:@BACKEND@
tls:
  stores:
    default:
      defaultCertificate: { certFile: @WORK@/server.pem, keyFile: @WORK@/server.key }
