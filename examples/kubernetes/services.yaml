# For clients.
apiVersion: v1
kind: Service
metadata:
  name: millrace
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local     # keeps the clients' addresses
  selector: { app.kubernetes.io/name: millrace }
  ports:
    - { name: http, port: 80, targetPort: http }
---
# For cluster.peers: the name resolves to the addresses of all pods.
apiVersion: v1
kind: Service
metadata:
  name: millrace-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true   # a pod joins the cluster before it is ready
  selector: { app.kubernetes.io/name: millrace }
  ports:
    - { name: cluster, port: 7946, targetPort: cluster }
