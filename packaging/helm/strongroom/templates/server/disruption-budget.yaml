{{- if not .Values.global.externalVaultAddr }}
{{- with .Values.server.ha }}
{{- if and .disruptionBudget.enabled (gt (int .replicas) 1) }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "strongroom.fullname" $ }}
  labels: {{ include "strongroom.labels" $ | nindent 4 }}
spec:
  maxUnavailable: {{ kindIs "invalid" .disruptionBudget.maxUnavailable | ternary (div (sub (int .replicas) 1) 2) .disruptionBudget.maxUnavailable }}
  selector:
    matchLabels: {{ include "strongroom.selector" $ | nindent 6 }}
{{- end }}
{{- end }}
{{- end }}
