# Millrace with many checked endpoints in pools of 250, on default settings.
# Words between @ are filled in by the harness.
node: { @NODE@ }
admin: { bind: "127.0.0.1:@SCRAPE@" }
listeners: [ { name: web, bind: "127.0.0.1:@HTTP@", protocol: http, pool: p0 } ]
pools:
@EACH@
@IF_NEW_BLOCK@  - name: p@N@
@IF_NEW_BLOCK@    health-check: { type: http }
@IF_NEW_BLOCK@    endpoints:
      - @ADDRESS@:@BACKEND@
@END@
