# Allow and deny clients by address. The longest matching prefix wins. If allow is set, all other clients are denied.
listeners:
  - name: office
    bind: 0.0.0.0:8080
    protocol: http
    access:
      allow: [ 10.0.0.0/8, "2001:db8::/32" ]
      deny: [ 10.66.0.0/16 ]                 # a guest network inside the allowed block
    pool: intranet

  - name: web
    bind: [ "0.0.0.0:80", "[::]:80" ]
    protocol: http
    proxy-protocol: { from: [ 10.1.0.0/24 ] }
    access:
      deny: [ 203.0.113.0/24 ]               # matches the client address from the PROXY header
      allow: [ 203.0.113.7, 0.0.0.0/0, "::/0" ]   # one exception, and all other clients
    pool: intranet

pools:
  - name: intranet
    overload: on
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:8080 ] } ]
