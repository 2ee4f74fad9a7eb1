{{- define "strongroom.fullname" -}}
{{ .Values.fullnameOverride | default (include "strongroom.defaultName" .) }}
{{- end -}}

{{/* Unlike the name of a release, that of a Service has no dot and begins with a letter. */}}
{{- define "strongroom.defaultName" -}}
{{- $name := .Release.Name | replace "." "-" -}}
{{- if regexMatch "^[0-9]" $name -}}
{{- $name = print .Chart.Name "-" $name -}}
{{- else if not (contains .Chart.Name $name) -}}
{{- $name = print $name "-" .Chart.Name -}}
{{- end -}}
{{- $name | trunc 50 | trimAll "-" -}}
{{- end -}}

{{/* Fits a text to the alphabet and the length of a label's value, and quotes it. */}}
{{- define "strongroom.labelValue" -}}
{{ regexReplaceAll "[^A-Za-z0-9_.-]" . "_" | trunc 63 | trimAll "_.-" | quote }}
{{- end -}}

{{/* A command of the operator for this release. Takes the root context and the command's name. */}}
{{- define "strongroom.command" -}}
strongroom kubernetes {{ .name }} -namespace={{ .root.Release.Namespace }} -release={{ .root.Release.Name }}
{{- end -}}

{{/* The pods that have a configuration and a name in the certificate. The spare ones let the cluster grow without Helm. */}}
{{- define "strongroom.podsMax" -}}
{{ max 9 (int .Values.server.ha.replicas) }}
{{- end -}}

{{- define "strongroom.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end -}}

{{- define "strongroom.labels" -}}
{{ include "strongroom.selector" . }}
{{ include "strongroom.releaseLabels" . }}
{{- end -}}

{{/* Not for the templates of pods: a new version of the chart would replace them. */}}
{{- define "strongroom.releaseLabels" -}}
app.kubernetes.io/version: {{ include "strongroom.labelValue" .Chart.AppVersion }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ include "strongroom.labelValue" (print .Chart.Name "-" .Chart.Version) }}
{{- end -}}

{{- define "strongroom.serviceAccount" -}}
{{ .Values.server.serviceAccount.name | default (ternary (include "strongroom.fullname" .) "default" .Values.server.serviceAccount.create) }}
{{- end -}}

{{- define "strongroom.scheme" -}}
{{ ternary "http" "https" .Values.global.tlsDisable }}
{{- end -}}

{{/* The address of a pod, which the headless service gives it. */}}
{{- define "strongroom.host" -}}
{{ .pod }}.{{ include "strongroom.fullname" .root }}-internal.{{ .root.Release.Namespace }}.svc
{{- end -}}

{{/* The API server adds a missing kind, which Argo CD then reports as a difference. */}}
{{- define "strongroom.volumeClaims" -}}
{{- range $name := empty .Values.server.auditStorage.enabled | ternary (list "data") (list "data" "audit") }}
{{- $storage := get $.Values.server (print $name "Storage") }}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: {{ $name }}
    {{- with $storage.annotations }}
    annotations: {{ toYaml . | nindent 6 }}
    {{- end }}
  spec:
    accessModes: [{{ $storage.accessMode }}]
    {{- with $storage.storageClass }}
    storageClassName: {{ quote . }}
    {{- end }}
    resources: { requests: { storage: {{ quote $storage.size }} } }
{{- end }}
{{- end -}}

{{- define "strongroom.listenerTls" -}}
{{- if .Values.global.tlsDisable -}}
tls_disable = true
{{- else -}}
tls_cert_file = "/etc/strongroom-tls/tls.crt"
tls_key_file  = "/etc/strongroom-tls/tls.key"
{{- end -}}
{{- end -}}

{{- define "strongroom.alive" -}}
httpGet:
  path: /v1/sys/health?sealedcode=200&uninitcode=200&haunhealthycode=200&removedcode=200
  port: https
  scheme: {{ include "strongroom.scheme" . | upper }}
{{- end -}}

{{- define "strongroom.tlsSecret" -}}
{{ .Values.server.tls.secretName | default (printf "%s-tls" (include "strongroom.fullname" .)) }}
{{- end -}}

{{/* Not empty if the release has a CA of its own. The key is in SERVICE-tls-ca, which no pod mounts. */}}
{{- define "strongroom.issuesCertificate" -}}
{{- $tls := .Values.server.tls -}}
{{- if not (or .Values.global.externalVaultAddr .Values.global.tlsDisable $tls.secretName $tls.certManager.enabled) }}yes{{ end -}}
{{- end -}}

{{- define "strongroom.joinSecret" -}}
{{ .Values.server.ha.joinSecretName | default (printf "%s-join" (include "strongroom.fullname" .)) }}
{{- end -}}

{{/* The names of the server's certificate, as a YAML list. */}}
{{- define "strongroom.certificateNames" -}}
{{- $fullname := include "strongroom.fullname" . -}}
{{- range $host := list $fullname (printf "*.%s-internal" $fullname) }}
- "{{ $host }}.{{ $.Release.Namespace }}.svc"
- "{{ $host }}.{{ $.Release.Namespace }}.svc.{{ $.Values.global.clusterDomain }}"
- "{{ $host }}.{{ $.Release.Namespace }}"
{{- end }}
- "{{ $fullname }}"
{{- /* OpenSSL accepts no wildcard before a single label. */}}
{{- range until (int (include "strongroom.podsMax" .)) }}
- "{{ $fullname }}-{{ . }}.{{ $fullname }}-internal"
{{- end }}
- localhost
{{- end -}}

{{/* The api_addr of a pod. */}}
{{- define "strongroom.apiAddress" -}}
{{- $default := printf "%s://%s:8200" (include "strongroom.scheme" .root) (include "strongroom.host" .) -}}
{{ .root.Values.server.ha.apiAddr | replace "$(POD_NAME)" .pod | default $default }}
{{- end -}}

{{/* The address at which clients in Kubernetes reach Strongroom. */}}
{{- define "strongroom.address" -}}
{{- $own := printf "%s://%s.%s.svc:8200" (include "strongroom.scheme" .) (include "strongroom.fullname" .) .Release.Namespace -}}
{{ .Values.global.externalVaultAddr | default $own }}
{{- end -}}

{{- define "strongroom.image" -}}
{{ .Values.server.image.repository }}:{{ .Values.server.image.tag | default (replace "+" "_" .Chart.AppVersion) }}
{{- end -}}

{{/* The checksum of the pods' template, if a Job replaces the pods. */}}
{{- define "strongroom.restartChecksum" -}}
{{- if eq .Values.server.updateStrategyType "RollingUpdate" }}
{{- include "strongroom.server.pods" . | sha256sum | trunc 16 }}
{{- end }}
{{- end -}}

{{- define "strongroom.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: { drop: [ALL] }
{{- end -}}

{{/* The pod's security context under restricted Pod Security. */}}
{{- define "strongroom.podSecurity" -}}
runAsNonRoot: true
seccompProfile: { type: RuntimeDefault }
{{- if not .Values.global.openshift }}
runAsUser: 10001
runAsGroup: 10001
fsGroup: 10001
fsGroupChangePolicy: OnRootMismatch
{{- end }}
{{- end -}}

{{/* Where and as whom the pods of the server and of the Job run. */}}
{{- define "strongroom.server.pod" -}}
securityContext: {{ .Values.server.statefulSet.securityContext.pod | default (include "strongroom.podSecurity" . | fromYaml) | toJson }}
{{- range $key, $value := pick .Values.server "priorityClassName" "imagePullSecrets" "nodeSelector" "tolerations" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "strongroom.server.container" -}}
image: {{ include "strongroom.image" . | quote }}
imagePullPolicy: {{ .Values.server.image.pullPolicy }}
securityContext: {{ .Values.server.statefulSet.securityContext.container | default (include "strongroom.containerSecurity" . | fromYaml) | toJson }}
{{- end -}}

{{/* Delays SIGTERM. The image has no sleep command, and the kubelet's own action needs Kubernetes 1.30. */}}
{{- define "strongroom.preStop" -}}
preStop:
  {{- if semverCompare ">=1.30.0-0" .root.Capabilities.KubeVersion.Version }}
  sleep: { seconds: {{ .seconds }} }
  {{- else }}
  exec: { command: [node, -e, "setTimeout(() => {}, {{ mul .seconds 1000 }})"] }
  {{- end }}
{{- end -}}

{{/* Writes a map as the keys of an HCL block. */}}
{{- define "strongroom.hclKeys" -}}
{{- range $key, $value := . }}
{{ $key }} = {{ toRawJson $value }}
{{- end }}
{{- end -}}
