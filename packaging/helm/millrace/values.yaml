# See docs/kubernetes/CHART-VALUES.md.

nameOverride: ""               # names the objects RELEASE-NAME instead of RELEASE
fullnameOverride: ""           # names the objects exactly so

image:
  repository: ""               # required: an image built from the Containerfile
  tag: ""                      # default: the chart's version
  digest: ""                   # such as sha256:...; it overrides the tag
  pullPolicy: IfNotPresent
imagePullSecrets: []

replicas: 2                    # "auto" or null leaves the number to an autoscaler, and turns the warm-up off

userId: 10001                  # also the group; "auto" leaves both to the platform, as OpenShift requires
hostPorts: {}                  # such as { http: 80, https: 443 }

class:
  name: millrace               # of the IngressClass and the GatewayClass; each release needs its own
  default: false               # also take Ingresses that name no class

# The values of the annotation auth-url that Ingresses of every namespace may use, without their queries. Each is the URL
# of a Service, or { url: "https://sso.example.com/oauth2/auth", service: "http://oauth2-proxy.auth.svc:4180" }.
sharedLogins: []               # such as [ "http://authelia.auth.svc.cluster.local/api/authz/auth-request" ]

# The address families of the pods, the primary one first.
ipFamilies: [ IPv4 ]

service:
  type: LoadBalancer
  externalTrafficPolicy: Local # keeps the clients' addresses
  annotations: {}
  loadBalancerClass: ""
  loadBalancerSourceRanges: []
  nodePorts: {}                # by port name, such as { http: 30080, https: 30443 }
  targetPorts: {}              # by port name, such as { https: http } if the load balancer terminates TLS
  extraPorts: []               # beside 80 and 443, such as { name: passthrough, port: 8443 }

# A Gateway that cannot share the Service above gets a copy of it. Each load balancer can cost money.
gatewayServices:
  max: 32                      # 0 creates none
  requestAddresses: true       # ask the load balancer for a Gateway's spec.addresses
  skipAnnotations: []          # unknown service.annotations that the copies can do without

# A Secret with the keys tokens, cookie-secrets, ca.crt, tls.crt and tls.key. Default: a generated one.
existingSecret: ""

shutdown:
  delaySeconds: 10             # keep serving until Kubernetes has taken the pod out of its Service
  graceSeconds: 30             # then wait for active requests

# More keys for the listeners on ports 80 and 443.
listeners:
  web: {}
  secure: {}

# Merged into the configuration file. Its listeners are added to the two above.
config: {}

resources:
  requests: { cpu: 250m, memory: 1Gi }
  limits: { memory: 1Gi }

# They follow, and can override, the sizes of the heap and the direct memory that the memory limit sets.
jvmOptions: ""

env: []
volumes: []
volumeMounts: []
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
