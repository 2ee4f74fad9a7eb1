{{- $monitor := .Values.serverTelemetry.serviceMonitor }}
{{- $ports := dict }}
{{- range $name := list "controller" "injector" "csi" }}
{{- if (get $.Values $name).enabled }}{{ $_ := set $ports $name "metrics" }}{{ end }}
{{- end }}
{{- $kms := include "strongroom.kms.health" . }}
{{- if and .Values.kms.enabled (hasPrefix ":" $kms) }}{{ $_ := set $ports "kms" (trimPrefix ":" $kms) }}{{ end }}
{{- if and $monitor.enabled $ports }}
{{- $namespaces := list }}
{{- range $name, $port := $ports }}
{{- $part := dict "root" $ "part" $name }}
{{- $namespaces = append $namespaces (include "strongroom.part.namespace" $part) }}
---
# Pods that are not ready have metrics, too.
apiVersion: v1
kind: Service
metadata:
  name: {{ print (include "strongroom.fullname" $ | trunc 44) "-" $name "-metrics" }}
  namespace: {{ include "strongroom.part.namespace" $part | quote }}
  labels:
    {{- include "strongroom.part.labels" $part | nindent 4 }}
    strongroom/service: metrics
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "strongroom.part.selector" $part | nindent 4 }}
  ports:
    - { name: metrics, port: 8080, targetPort: {{ $port }} }
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "strongroom.fullname" . }}-parts
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "strongroom.labels" . | nindent 4 }}
    {{- with $monitor.selectors }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  namespaceSelector:
    matchNames: {{ uniq $namespaces | toJson }}
  selector:
    matchLabels:
      app.kubernetes.io/instance: {{ quote .Release.Name }}
      strongroom/service: metrics
  endpoints:
    - port: metrics
      path: /metrics
      interval: {{ $monitor.interval }}
      scrapeTimeout: {{ $monitor.scrapeTimeout }}
{{- end }}
