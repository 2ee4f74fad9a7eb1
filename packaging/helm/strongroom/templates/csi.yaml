{{- $values := .Values.csi }}
{{- if $values.enabled }}
{{- $part := dict "root" . "part" "csi" }}
{{- $args := list (printf "-endpoint=/provider/%s.sock" $values.provider) (print "-auth-mount=" $values.authMount) }}
{{- $args = concat $args (include "strongroom.addressFlags" . | fromYamlArray) }}
{{- if $values.requestTokens }}{{ $args = append $args "-request-tokens" }}{{ end }}
{{ include "strongroom.part.account" $part }}
{{- if $values.requestTokens }}
{{ include "strongroom.part.grant" (merge (dict "rules" "- { apiGroups: [\"\"], resources: [serviceaccounts/token], verbs: [create] }") $part) }}
{{- end }}
{{- $ca := include "strongroom.caSecret" . }}
{{- if and $ca (ne (include "strongroom.part.namespace" $part) .Release.Namespace) }}
{{- /* A pod mounts only secrets of its own namespace, so the CA is copied there. */}}
{{- $source := (lookup "v1" "Secret" .Release.Namespace $ca).data | default dict }}
{{- if include "strongroom.createsCertificate" . }}{{ $source = (include "strongroom.certificate" . | fromYaml).tls }}{{ end }}
{{- $ca = print (include "strongroom.part.name" $part) "-ca" }}
{{- with get $source "ca.crt" }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $ca }}
  namespace: {{ quote $values.namespace }}
  labels: {{ include "strongroom.part.labels" $part | nindent 4 }}
data:
  ca.crt: {{ . }}
{{- end }}
{{- end }}
{{- $files := include "strongroom.caVolume" $ca | fromYaml }}
{{- $volumes := prepend $files.volumes (dict "name" "provider" "hostPath" (dict "path" $values.providersDir "type" "DirectoryOrCreate")) }}
{{- $mounts := prepend $files.mounts (dict "name" "provider" "mountPath" "/provider") }}
{{- $pod := merge (dict "args" $args "volumes" $volumes "mounts" $mounts) $part }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {{ include "strongroom.part.metadata" $part | nindent 2 }}
spec:
  {{- include "strongroom.part.pods" $pod | nindent 2 }}
      automountServiceAccountToken: {{ $values.requestTokens }}
      containers:
        - {{ include "strongroom.part.container" $pod | indent 10 | trim }}
          ports:
            - { name: metrics, containerPort: 8080 }
{{- end }}
