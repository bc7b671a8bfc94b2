{{- $clusterWide := printf "millrace:%s:%s" .Release.Namespace (include "millrace.name" .) -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "millrace.metadata" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ quote $clusterWide }}
  labels: {{- include "millrace.labels" . | nindent 4 }}
rules:
  - apiGroups: [ "" ]
    resources: [ namespaces, services, secrets, configmaps ]   # ConfigMaps hold the CAs of BackendTLSPolicies
    verbs: [ list, watch ]
  - apiGroups: [ "" ]
    resources: [ events ]
    verbs: [ create ]
  - apiGroups: [ discovery.k8s.io ]
    resources: [ endpointslices ]
    verbs: [ list, watch ]
  - apiGroups: [ networking.k8s.io ]
    resources: [ ingresses, ingressclasses ]
    verbs: [ list, watch ]
  - apiGroups: [ networking.k8s.io ]
    resources: [ ingresses/status ]
    verbs: [ patch ]
  - apiGroups: [ gateway.networking.k8s.io ]
    resources: [ gatewayclasses, gateways, httproutes, grpcroutes, tlsroutes, tcproutes, udproutes, backendtlspolicies, referencegrants ]
    verbs: [ list, watch ]
  - apiGroups: [ gateway.networking.k8s.io ]
    resources: [ gatewayclasses/status, gateways/status, httproutes/status, grpcroutes/status, tlsroutes/status,
                 tcproutes/status, udproutes/status, backendtlspolicies/status ]
    verbs: [ patch ]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ quote $clusterWide }}
  labels: {{- include "millrace.labels" . | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $clusterWide }} }
subjects:
  - { kind: ServiceAccount, name: {{ include "millrace.name" . | quote }}, namespace: {{ quote .Release.Namespace }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "millrace.metadata" . | nindent 2 }}
rules:
  # RBAC cannot limit "create" to a name.
  - apiGroups: [ coordination.k8s.io ]
    resources: [ leases ]
    verbs: [ create ]
  - apiGroups: [ coordination.k8s.io ]
    resources: [ leases ]
    resourceNames: [ millrace-{{ .Values.class.name }} ]
    verbs: [ get, update ]
  - apiGroups: [ "" ]
    resources: [ configmaps ]
    verbs: [ create ]
  - apiGroups: [ "" ]
    resources: [ configmaps ]
    resourceNames: [ millrace-{{ .Values.class.name }}-hosts ]
    verbs: [ list, watch, update ]
  # For the Services of Gateways. Those that exist are kept current, whatever the limit.
  - apiGroups: [ "" ]
    resources: [ services ]
    verbs: [ {{ if (include "millrace.gatewayServices" . | fromJson).max }}create, {{ end }}update, delete ]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "millrace.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "millrace.name" . | quote }} }
subjects:
  - { kind: ServiceAccount, name: {{ include "millrace.name" . | quote }}, namespace: {{ quote .Release.Namespace }} }
