# Both nodes of a cluster with a plain and a guarded route. BENCH_NODE is 2 for the second one.
# Words between @ are filled in by the harness.
node: { name: "lb-${BENCH_NODE:-1}", @NODE@ }
cluster: { bind: "127.0.0.${BENCH_NODE:-1}:@TCP@", peers: [ "127.0.0.1:@TCP@", "127.0.0.2:@TCP@" ] }
listeners:
  - name: api
    bind: "127.0.0.${BENCH_NODE:-1}:@API@"
    protocol: http
    routes:
      - { match: { path: /plain }, pool: api }
      - match: { path: /guarded }
        pool: api
        auth: { jwt: { issuer: bench, audience: api, keys: @WORK@/jwks.json } }
        rate-limit: { by: { claim: sub }, rate: 10000000/s, scope: cluster }     # never reached
pools:
  - { name: api, endpoints: [ 127.0.0.1:@BACKEND@ ] }
