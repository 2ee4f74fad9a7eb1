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
{{- $files := include "strongroom.caVolume" . | fromYaml }}
{{- with include "strongroom.caCopy" . }}
{{- $secret := dict "secretName" . "items" (list (dict "key" "ca.crt" "path" "ca.crt")) }}
{{- $_ := set $files "volumes" (list (dict "name" "strongroom-ca" "secret" $secret)) }}
---
# The Job fills this secret, and so needs no right to create one in that namespace.
apiVersion: v1
kind: Secret
metadata:
  name: {{ . }}
  namespace: {{ quote $values.namespace }}
  labels: {{ include "strongroom.part.labels" $part | nindent 4 }}
{{- end }}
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
