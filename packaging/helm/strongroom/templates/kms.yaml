{{- $values := .Values.kms }}
{{- if $values.enabled }}
{{- $part := dict "root" . "part" "kms" }}
{{- $address := required "kms.enabled needs global.externalVaultAddr: without the plugin, the API server cannot read the secrets that a Strongroom in this cluster needs to start" .Values.global.externalVaultAddr }}
{{- $args := list "-endpoint=/run/strongroom/kms.sock" (print "-key=" $values.key) (print "-address=" $address) }}
{{ include "strongroom.part.account" $part }}
---
# These pods must start while the API server can decrypt nothing: they use no secret, token or network of the cluster.
apiVersion: apps/v1
kind: DaemonSet
metadata: {{ include "strongroom.part.metadata" $part | nindent 2 }}
spec:
  {{- include "strongroom.part.pods" $part | nindent 2 }}
      automountServiceAccountToken: false
      hostNetwork: true
      dnsPolicy: Default
      containers:
        - {{ include "strongroom.part.container" (merge (dict "args" $args "health" "127.0.0.1:8209") $part) | indent 10 | trim }}
          volumeMounts:
            - { name: socket, mountPath: /run/strongroom }
            - { name: credentials, mountPath: /etc/strongroom-kms, readOnly: true }
      volumes:
        - name: socket
          hostPath: { path: {{ quote $values.socketDir }}, type: DirectoryOrCreate }
        - name: credentials
          hostPath: { path: {{ quote $values.credentialsDir }}, type: Directory }
{{- end }}
