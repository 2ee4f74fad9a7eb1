{{/* The Job of a "part", with "retries" and a deadline in "seconds". "program" has the container's command or args,
and its mounts of "volumes". A change of the text "after" runs the Job again. */}}
{{- define "strongroom.job" -}}
{{- $pods := include "strongroom.job.pods" . -}}
apiVersion: batch/v1
kind: Job
metadata:
  # A Job cannot change, so other settings give another one.
  name: {{ include "strongroom.fullname" .root | trunc 46 }}-{{ .part }}-{{ sha256sum $pods | trunc 8 }}
  namespace: {{ quote .root.Release.Namespace }}
  labels: {{ include "strongroom.part.labels" . | nindent 4 }}
spec:
  backoffLimit: {{ .retries }}
  activeDeadlineSeconds: {{ .seconds }}
  template: {{ $pods | nindent 4 }}
{{- end -}}

{{- define "strongroom.job.pods" -}}
metadata:
  # The sidecar of a mesh would keep the Job from ending.
  labels: {{ merge (include "strongroom.part.selector" . | fromYaml) (dict "sidecar.istio.io/inject" "false") (.root.Values.server.extraLabels | default dict) | toJson }}
  annotations: { linkerd.io/inject: disabled{{ with .after }}, strongroom.io/after: {{ quote . }}{{ end }} }
spec:
  serviceAccountName: {{ include "strongroom.part.name" . }}
  restartPolicy: OnFailure
  {{- include "strongroom.server.pod" .root | nindent 2 }}
  affinity: {{ pick (.root.Values.server.affinity | default dict) "nodeAffinity" | toJson }}
  {{- with .volumes }}
  volumes: {{ toJson . }}
  {{- end }}
  containers:
    - name: {{ .part }}
      {{- include "strongroom.server.container" .root | nindent 6 }}
      {{- toYaml .program | nindent 6 }}
      {{- /* The default is not in values.yaml, because an upgrade with --reuse-values would lack it. */}}
      {{- if kindIs "map" .root.Values.server.jobResources }}
      resources: {{ toJson .root.Values.server.jobResources }}
      {{- else }}
      resources: { requests: { cpu: 25m, memory: 96Mi }, limits: { cpu: "1", memory: 256Mi } }
      {{- end }}
{{- end -}}
