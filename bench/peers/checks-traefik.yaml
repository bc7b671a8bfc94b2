# Traefik with many health checks. It checks only the services that a router uses.
# Words between @ are filled in by the harness.
@IF_TCP_CHECKS@tcp:
@IF_TCP_CHECKS@  routers: { all: { rule: HostSNI(`*`), service: backend } }
@IF_HTTP_CHECKS@http:
@IF_HTTP_CHECKS@  routers: { all: { rule: PathPrefix(`/`), service: backend } }
  services:
    backend:
      loadBalancer:
        healthCheck:
          interval: 2s
          timeout: 1s
@IF_HTTP_CHECKS@          path: /healthz
        servers:
@EACH@
@IF_TCP_CHECKS@          - address: @ADDRESS@:@BACKEND@
@IF_HTTP_CHECKS@          - url: http://@ADDRESS@:@BACKEND@
@END@
