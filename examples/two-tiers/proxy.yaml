# Second tier, the same on both machines: terminates TLS, and replies directly to the client.
# Each machine needs 192.0.2.10 on its loopback interface. See docs/recovery/TWO-TIERS.md.
node: { shutdown-delay: 5s }                 # keeps accepting until the forwarders have seen /ready fail
admin: { bind: ":9900", token-file: admin.token }    # /ready needs no token

listeners:
  - name: web
    bind: ":443"
    protocol: https
    tls:
      certificates:
        - { certificate: certs/chat.pem, key: certs/chat.key }
    pool: app

pools:
  - name: app
    overload: on
    health-check: { type: tcp }
    endpoints: [ 10.77.0.5:8080 ]
