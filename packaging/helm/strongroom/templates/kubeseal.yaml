{{- if .Values.controller.sealedSecrets.enabled }}
{{- $part := dict "root" . "part" "controller" }}
# kubeseal reaches the controller through the API server's proxy, and expects this name.
apiVersion: v1
kind: Service
metadata:
  name: sealed-secrets-controller
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "strongroom.part.labels" $part | nindent 4 }}
spec:
  selector: {{ include "strongroom.part.selector" $part | nindent 4 }}
  ports:
    - { name: http, port: 8080, targetPort: sealing }
{{- with .Values.controller.sealedSecrets.groups }}
{{- $name := print (include "strongroom.fullname" $) "-kubeseal" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "strongroom.part.labels" $part | nindent 4 }}
rules:
  - { apiGroups: [""], resources: [services], resourceNames: [sealed-secrets-controller], verbs: [get] }
  - apiGroups: [""]
    resources: [services/proxy]
    resourceNames: [sealed-secrets-controller, "http:sealed-secrets-controller:", "http:sealed-secrets-controller:http"]
    verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "strongroom.part.labels" $part | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects:
  {{- range . }}
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: {{ quote . }} }
  {{- end }}
{{- end }}
{{- end }}
