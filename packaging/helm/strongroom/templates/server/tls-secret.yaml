{{- if include "strongroom.createsCertificate" . }}
{{- $secrets := include "strongroom.certificate" . | fromYaml }}
# Both secrets outlive the release, as its claims do: clients trust this CA.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "strongroom.tlsSecret" . }}
  labels: {{ include "strongroom.labels" . | nindent 4 }}
  annotations: { helm.sh/resource-policy: keep }
type: kubernetes.io/tls
data: {{ toYaml $secrets.tls | nindent 2 }}
{{- with $secrets.authority }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "strongroom.authoritySecret" $ }}
  labels: {{ include "strongroom.labels" $ | nindent 4 }}
  annotations: { helm.sh/resource-policy: keep }
data: {{ toYaml . | nindent 2 }}
{{- end }}
{{- end }}
