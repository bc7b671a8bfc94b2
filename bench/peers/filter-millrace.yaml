# Millrace under the filter workloads. Only /guarded has a filter.
# Words between @ are filled in by the harness.
node: { @NODE@ }
plugins: [ "@PLUGIN@" ]
listeners:
  - name: non-blocking
    bind: 127.0.0.1:@FILTER@
    protocol: http
    routes:
      - { match: { path: /plain }, pool: backend }
      - { match: { path: /guarded }, pool: backend, filters: { name: tenant, settings: { non-blocking: true } } }
  - name: blocking
    bind: 127.0.0.1:@FILTER_BLOCKING@
    protocol: http
    routes:
      - { match: { path: /plain }, pool: backend }
      - { match: { path: /guarded }, pool: backend, filters: tenant }
pools:
  - { name: backend, endpoints: [ 127.0.0.1:@BACKEND@ ] }
