{{/*
What the controller, the injector, csi and kms have in common. Each takes the root context and the part's name.
An upgrade with --reuse-values lacks the values that are newer than the release, so the templates repeat their defaults.
*/}}

{{- define "strongroom.part.name" -}}
{{ include "strongroom.fullname" .root }}-{{ .part }}
{{- end -}}

{{/* The name for objects of the whole cluster. */}}
{{- define "strongroom.part.clusterName" -}}
{{ .root.Release.Namespace }}-{{ include "strongroom.part.name" . }}
{{- end -}}

{{- define "strongroom.part.namespace" -}}
{{ (get .root.Values .part | default dict).namespace | default .root.Release.Namespace }}
{{- end -}}

{{/* The server's selectors match none of these pods. */}}
{{- define "strongroom.part.selector" -}}
app.kubernetes.io/name: {{ .root.Chart.Name }}-{{ .part }}
app.kubernetes.io/instance: {{ quote .root.Release.Name }}
{{- end -}}

{{- define "strongroom.part.labels" -}}
{{ include "strongroom.part.selector" . }}
{{ include "strongroom.releaseLabels" .root }}
{{- end -}}

{{- define "strongroom.part.metadata" -}}
name: {{ include "strongroom.part.name" . }}
namespace: {{ include "strongroom.part.namespace" . | quote }}
labels: {{ include "strongroom.part.labels" . | nindent 2 }}
{{- end -}}

{{- define "strongroom.part.account" -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{ include "strongroom.part.metadata" . | nindent 2 }}
{{- end -}}

{{/* Gives the part's account "rules", in "namespace" or else in the whole cluster. "suffix" tells two roles apart. */}}
{{- define "strongroom.part.grant" -}}
{{- $kind := ternary "Role" "ClusterRole" (not (empty .namespace)) -}}
{{- $name := print (include "strongroom.part.clusterName" .) (.suffix | default "") -}}
{{- range $object := list $kind (print $kind "Binding") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $object }}
metadata:
  name: {{ $name }}
  {{- with $.namespace }}
  namespace: {{ quote . }}
  {{- end }}
  labels: {{ include "strongroom.part.labels" $ | nindent 4 }}
{{- if eq $object $kind }}
rules: {{ $.rules | trim | nindent 2 }}
{{- else }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ $name }} }
subjects:
  - kind: ServiceAccount
    name: {{ include "strongroom.part.name" $ }}
    namespace: {{ include "strongroom.part.namespace" $ | quote }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The start of a workload's spec, up to the members of the pod's spec that all parts share. "volumes" is a list. */}}
{{- define "strongroom.part.pods" -}}
{{- $values := get .root.Values .part -}}
selector:
  matchLabels: {{ include "strongroom.part.selector" . | nindent 4 }}
template:
  metadata:
    labels: {{ merge (include "strongroom.part.selector" . | fromYaml) ($values.extraLabels | default dict) | toYaml | nindent 6 }}
    {{- with $values.annotations }}
    annotations: {{ toYaml . | nindent 6 }}
    {{- end }}
  spec:
    serviceAccountName: {{ include "strongroom.part.name" . }}
    {{- with .root.Values.server.imagePullSecrets }}
    imagePullSecrets: {{ toYaml . | nindent 6 }}
    {{- end }}
    {{- range $key := list "nodeSelector" "tolerations" "priorityClassName" }}
    {{- with get $values $key }}
    {{ $key }}: {{ toJson . }}
    {{- end }}
    {{- end }}
    {{- with concat (.volumes | default list) ($values.volumes | default list) }}
    volumes: {{ toYaml . | nindent 6 }}
    {{- end }}
    {{- if hasKey $values "replicas" }}
    securityContext: {{ include "strongroom.podSecurity" .root | nindent 6 }}
    topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {{ include "strongroom.part.selector" . | nindent 12 }}
    {{- else }}
    # The folder of the socket belongs to root. The container has no capabilities.
    securityContext:
      runAsUser: 0
      runAsGroup: 0
      seccompProfile: { type: RuntimeDefault }
    {{- end }}
{{- end -}}

{{/* A container with "args" and "mounts". It serves its probes on port 8080 unless "health" names another address. */}}
{{- define "strongroom.part.container" -}}
{{- $values := get .root.Values .part -}}
{{- $health := splitList ":" (.health | default ":8080") -}}
name: {{ .part }}
image: {{ include "strongroom.image" .root | quote }}
imagePullPolicy: {{ .root.Values.server.image.pullPolicy }}
args: {{ concat (list "kubernetes" .part (print "-health-address=" (join ":" $health))) .args $values.extraArgs | toYaml | nindent 2 }}
securityContext: {{ include "strongroom.containerSecurity" . | nindent 2 }}
{{- with $values.resources }}
resources: {{ toYaml . | nindent 2 }}
{{- end }}
{{- with concat (.mounts | default list) ($values.volumeMounts | default list) }}
volumeMounts: {{ toYaml . | nindent 2 }}
{{- end }}
{{- range $probe, $path := dict "startupProbe" "/healthz" "livenessProbe" "/healthz" "readinessProbe" "/readyz" }}
{{ $probe }}:
  httpGet:
    path: {{ $path }}
    port: {{ last $health }}
    {{- with first $health }}
    host: {{ . }}
    {{- end }}
  periodSeconds: {{ eq $probe "livenessProbe" | ternary 10 2 }}
  timeoutSeconds: 5
  failureThreshold: {{ eq $probe "startupProbe" | ternary 60 6 }}
{{- end }}
{{- end -}}

{{/* The secret with the CA of Strongroom's address. Empty if the parts need none. */}}
{{- define "strongroom.caSecret" -}}
{{- if .Values.global.externalVaultAddr -}}
{{ .Values.global.externalCaSecretName }}
{{- else if not .Values.global.tlsDisable -}}
{{ include "strongroom.tlsSecret" . }}
{{- end -}}
{{- end -}}

{{/* The flags that lead to Strongroom, as a YAML list. */}}
{{- define "strongroom.addressFlags" -}}
- -address={{ include "strongroom.address" . }}
{{- if include "strongroom.caSecret" . }}
- -ca-cert=/etc/strongroom-ca/ca.crt
{{- end }}
{{- end -}}

{{/* The "volumes" and "mounts" for the CA, without the server's key. While SERVICE-trust exists, its ca.crt wins. */}}
{{- define "strongroom.caVolume" -}}
{{- with include "strongroom.caSecret" . -}}
volumes:
  - name: strongroom-ca
    projected:
      sources:
        - secret: { name: {{ quote . }}, items: [{ key: ca.crt, path: ca.crt }] }
        - secret: { name: {{ include "strongroom.fullname" $ }}-trust, optional: true }
mounts: [{ name: strongroom-ca, mountPath: /etc/strongroom-ca, readOnly: true }]
{{- else -}}
{ volumes: [], mounts: [] }
{{- end -}}
{{- end -}}

{{/* A pod mounts only secrets of its own namespace. So csi in another one gets a copy of the CA, under this name. */}}
{{- define "strongroom.caCopy" -}}
{{- $isApart := ne (.Values.csi.namespace | default .Release.Namespace) .Release.Namespace }}
{{- if and .Values.csi.enabled $isApart (include "strongroom.caSecret" .) }}{{ include "strongroom.fullname" . }}-csi-ca{{ end -}}
{{- end -}}

{{/* The address of the probes and metrics of kms, in the host's network. */}}
{{- define "strongroom.kms.health" -}}
{{ .Values.kms.healthAddress | default "127.0.0.1:8209" }}
{{- end -}}

{{/* Empty unless the aggregated roles are on by default. With a watchNamespace, the installer may lack the right to create them. */}}
{{- define "strongroom.defaultRoles" -}}
{{- $values := .Values.controller }}
{{- if and $values.enabled (not (kindIs "bool" $values.aggregateRoles)) (not $values.watchNamespace) }}
account: {{ include "strongroom.part.name" (dict "root" . "part" "controller") }}
role: {{ include "strongroom.part.clusterName" (dict "root" . "part" "controller") }}-view
refusal: This upgrade would let the roles view, edit and admin use the controller's kinds. Set controller.aggregateRoles to true or false
{{- end }}
{{- end -}}
