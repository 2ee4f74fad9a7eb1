{{- /* Repeats what time or a new claim makes necessary: it renews the chart's certificate, marks the claims, and notes the set-up. */ -}}
{{- if not .Values.global.externalVaultAddr }}
{{- $part := dict "root" . "part" "prepare" }}
{{- $name := include "strongroom.fullname" . }}
{{- $args := list "kubernetes" "prepare" (print "-name=" $name) (print "-release=" .Release.Name) }}
{{- if include "strongroom.issuesCertificate" . }}{{ $args = append $args "-renew" }}{{ end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ trunc 46 $name }}-renew
  namespace: {{ quote .Release.Namespace }}
  labels: {{ include "strongroom.part.labels" $part | nindent 4 }}
spec:
  # The shortest certificate lasts a day, and is due eight hours before its end.
  schedule: "17 * * * *"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 1800
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 900
      template: {{ include "strongroom.job.pods" (merge (dict "program" (dict "args" $args)) $part) | nindent 8 }}
{{- end }}
