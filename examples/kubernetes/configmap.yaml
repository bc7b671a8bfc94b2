apiVersion: v1
kind: ConfigMap
metadata:
  name: millrace
data:
  millrace.yaml: |
    node:
      name: ${POD_NAME}
      shutdown-delay: 10s          # keep serving until Kubernetes has taken the pod out of its Service
      shutdown-grace: 30s
    admin:
      bind: ":9900"                # the probes come from outside the pod; /health and /ready need no token
      token-file: /var/run/secrets/millrace/tokens
    cluster:
      bind: "${POD_IP}:7946"       # with IPv6: "[${POD_IP}]:7946", and "[::]" in the other addresses
      peers: [ "millrace-peers:7946" ]
      overrides: shared
      tls:                         # one certificate for all pods: its CA makes a member, not its name
        certificate: /var/run/secrets/millrace/cluster.pem
        key: /var/run/secrets/millrace/cluster.key
        ca: /var/run/secrets/millrace/cluster-ca.pem
    listeners:
      - { name: web, bind: ":8080", protocol: http, pool: shop }
    pools:
      - name: shop
        overload: on
        discovery: { kubernetes: { service: shop, port: http } }
        health-check: { type: http, path: /health }
        # zones: [ { name: zone-a }, { name: zone-b, role: backup } ]    # values of topology.kubernetes.io/zone
