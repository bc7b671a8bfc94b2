# Traefik as a peer: idle upstream connections kept, the backend checked every 2 s. It sets X-Real-IP by itself.
# The harness names an entry point after each port, and fills in the words between @.
http:
  routers:
    http: { entryPoints: [ http, h2 ], rule: PathPrefix(`/`), service: backend }
    tls: { entryPoints: [ tls ], rule: PathPrefix(`/`), service: backend, tls: {} }
    policies: { entryPoints: [ policies ], rule: PathPrefix(`/api/`), service: backend, middlewares: [ limit, rewrite, headers ] }
  middlewares:
    limit: { rateLimit: { average: 1000000, burst: 1000000 } }
    rewrite: { stripPrefix: { prefixes: [ /api ] } }
    headers: { headers: { customRequestHeaders: { X-Debug: "" }, customResponseHeaders: { X-Frame-Options: DENY } } }
  serversTransports:
    pooled: { maxIdleConnsPerHost: 512 }
  services:
    backend:
      loadBalancer:
        serversTransport: pooled
        healthCheck: { path: /, interval: 2s, timeout: 1s }
        servers: [ { url: "http://127.0.0.1:@BACKEND@" } ]
tcp:
  routers:
    tcp: { entryPoints: [ tcp, tcp_half_close ], rule: HostSNI(`*`), service: backend }
  services:
    backend:
      loadBalancer:
        healthCheck: { interval: 2s, timeout: 1s }
        servers: [ { address: "127.0.0.1:@BACKEND@" } ]
tls:
  stores:
    default:
      defaultCertificate: { certFile: @WORK@/server.pem, keyFile: @WORK@/server.key }
