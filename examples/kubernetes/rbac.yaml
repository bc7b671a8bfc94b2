# All that discovery needs. For a Service in another namespace, create the Role and the RoleBinding there, and add this
# namespace to the subject.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: millrace
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: millrace
rules:
  - apiGroups: [ discovery.k8s.io ]
    resources: [ endpointslices ]
    verbs: [ list, watch ]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: millrace
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: millrace }
subjects:
  - { kind: ServiceAccount, name: millrace }
