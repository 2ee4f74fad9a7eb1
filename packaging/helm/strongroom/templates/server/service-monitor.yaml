{{- if not .Values.global.externalVaultAddr }}
{{- with .Values.serverTelemetry.serviceMonitor }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "strongroom.fullname" $ | quote }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "strongroom.labels" $ | nindent 4 }}
    {{- with .selectors }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  # Sealed pods have metrics, too.
  selector:
    matchLabels:
      {{- include "strongroom.selector" $ | nindent 6 }}
      strongroom/service: internal
  endpoints:
    - port: https
      path: /v1/sys/metrics
      params:
        format: [prometheus]
      scheme: {{ include "strongroom.scheme" $ }}
      interval: {{ .interval }}
      scrapeTimeout: {{ .scrapeTimeout }}
      # The alert rules know the servers by this label, even if none has ever answered.
      relabelings:
        - { action: replace, targetLabel: part, replacement: strongroom-server }
      {{- if not $.Values.global.tlsDisable }}
      tlsConfig:
        ca:
          secret: { name: {{ include "strongroom.tlsSecret" $ | quote }}, key: ca.crt }
        serverName: {{ include "strongroom.fullname" $ }}.{{ $.Release.Namespace }}.svc
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
