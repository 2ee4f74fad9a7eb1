{{- if not .Values.global.externalVaultAddr }}
{{- with .Values.server.ingress }}
{{- if .enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "strongroom.fullname" $ | quote }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "strongroom.labels" $ | nindent 4 }}
  {{- with .annotations }}
  annotations: {{ toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .ingressClassName }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with .tls }}
  tls: {{ toYaml . | nindent 4 }}
  {{- end }}
  rules:
    {{- range .hosts | default nil | required "server.ingress.enabled needs server.ingress.hosts" }}
    - host: {{ quote .host }}
      http:
        paths:
          {{- range .paths | default (list "/") }}
          - path: {{ quote . }}
            pathType: Prefix
            backend:
              service: { name: {{ include "strongroom.fullname" $ | quote }}, port: { name: https } }
          {{- end }}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
