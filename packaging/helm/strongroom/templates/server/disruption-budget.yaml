{{- if not .Values.global.externalVaultAddr }}
{{- with .Values.server.ha }}
{{- if .disruptionBudget.enabled }}
{{- $isDefault := kindIs "invalid" .disruptionBudget.maxUnavailable }}
{{- /* A single pod has no majority to protect, and must not block a drain. */}}
{{- $spare := le (int .replicas) 1 | ternary 1 (div (sub (int .replicas) 1) 2) }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "strongroom.fullname" $ | quote }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "strongroom.labels" $ | nindent 4 }}
  {{- if $isDefault }}
  annotations: { strongroom.io/follows-replicas: "true" }
  {{- end }}
spec:
  maxUnavailable: {{ $isDefault | ternary $spare .disruptionBudget.maxUnavailable }}
  selector:
    matchLabels: {{ include "strongroom.selector" $ | nindent 6 }}
{{- end }}
{{- end }}
{{- end }}
