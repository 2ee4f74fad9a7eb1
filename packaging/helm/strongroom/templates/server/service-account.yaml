{{- if not .Values.global.externalVaultAddr }}
{{- if .Values.server.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "strongroom.serviceAccount" . | quote }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "strongroom.labels" . | nindent 4 }}
  {{- with .Values.server.serviceAccount.annotations }}
  annotations: {{ toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}
