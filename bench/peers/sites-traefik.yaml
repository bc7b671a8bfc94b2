# Traefik with many sites, each with a certificate, five routes and a pool.
# Words between @ are filled in by the harness.
http:
  routers:
@EACH@
    site@N@-api: { rule: "Host(`@HOST@`) && PathPrefix(`/api/`)", service: site@N@, tls: {} }
    site@N@-admin: { rule: "Host(`@HOST@`) && PathPrefix(`/admin/`)", service: site@N@, tls: {} }
    site@N@-images: { rule: "Host(`@HOST@`) && PathPrefix(`/images/`)", service: site@N@, tls: {} }
    site@N@-static: { rule: "Host(`@HOST@`) && PathPrefix(`/static/`)", service: site@N@, tls: {} }
    site@N@-root: { rule: "Host(`@HOST@`) && PathPrefix(`/`)", service: site@N@, tls: {} }
@END@
  services:
@EACH@
    site@N@: { loadBalancer: { servers: [ { url: "http://@ADDRESS@:@BACKEND@" } ] } }
@END@
tls:
  stores:
    default:
      defaultCertificate: { certFile: @WORK@/server.pem, keyFile: @WORK@/server.key }
  certificates:
@EACH@
    - { certFile: @WORK@/sites-@SIZE@/@HOST@.pem, keyFile: @WORK@/sites-@SIZE@/@HOST@.pem }
@END@
