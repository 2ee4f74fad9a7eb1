{{- if not .Values.global.externalVaultAddr }}
{{- if .Values.server.authDelegator.enabled }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ .Release.Namespace }}-{{ include "strongroom.fullname" . }}-auth-delegator
  labels: {{ include "strongroom.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: system:auth-delegator
subjects:
  - kind: ServiceAccount
    name: {{ include "strongroom.serviceAccount" . | quote }}
    namespace: {{ quote .Release.Namespace }}
---
# A role with a namespace selector reads the labels of the client's namespace. A renewal checks that the client's
# service account still exists.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ .Release.Namespace }}-{{ include "strongroom.fullname" . }}-namespace-reader
  labels: {{ include "strongroom.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [namespaces, serviceaccounts]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ .Release.Namespace }}-{{ include "strongroom.fullname" . }}-namespace-reader
  labels: {{ include "strongroom.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ .Release.Namespace }}-{{ include "strongroom.fullname" . }}-namespace-reader
subjects:
  - kind: ServiceAccount
    name: {{ include "strongroom.serviceAccount" . | quote }}
    namespace: {{ quote .Release.Namespace }}
{{- end }}
{{- end }}
