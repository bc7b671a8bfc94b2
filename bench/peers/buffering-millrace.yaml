# Millrace under the buffering workloads. Only /plain is streamed.
# Words between @ are filled in by the harness.
node: { @NODE@ }
listeners:
  - name: web
    bind: 127.0.0.1:@BUFFERING@
    protocol: http
    routes:
      - { match: { path: /plain }, pool: backend }
      - { match: { path: [ /guarded, /upload ] }, pool: backend, buffering: on }
pools:
  - { name: backend, endpoints: [ 127.0.0.1:@BACKEND@ ] }
