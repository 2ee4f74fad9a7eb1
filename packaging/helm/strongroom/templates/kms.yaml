{{- define "strongroom.kms.volumes" -}}
volumes:
  - { name: socket, hostPath: { path: {{ quote .socketDir }}, type: DirectoryOrCreate } }
  - { name: credentials, hostPath: { path: {{ quote .credentialsDir }}, type: Directory } }
mounts:
  - { name: socket, mountPath: /run/strongroom }
  - { name: credentials, mountPath: /etc/strongroom-kms, readOnly: true }
{{- end -}}

{{- $values := .Values.kms }}
{{- if $values.enabled }}
{{- $part := dict "root" . "part" "kms" }}
{{- $address := required "kms.enabled needs global.externalVaultAddr: without the plugin, the API server cannot read the secrets that a Strongroom in this cluster needs to start" .Values.global.externalVaultAddr }}
{{- $args := list "-endpoint=/run/strongroom/kms.sock" (print "-key=" $values.key) (print "-address=" $address) }}
{{- $pod := merge (dict "args" $args "health" (include "strongroom.kms.health" .)) (include "strongroom.kms.volumes" $values | fromYaml) $part }}
{{ include "strongroom.part.account" $part }}
---
# These pods must start while the API server can decrypt nothing: they use no secret, token or network of the cluster.
apiVersion: apps/v1
kind: DaemonSet
metadata: {{ include "strongroom.part.metadata" $part | nindent 2 }}
spec:
  {{- include "strongroom.part.pods" $pod | nindent 2 }}
      automountServiceAccountToken: false
      hostNetwork: true
      dnsPolicy: Default
      containers:
        - {{ include "strongroom.part.container" $pod | indent 10 | trim }}
{{- end }}
