{{- if not .Values.global.externalVaultAddr }}
{{- if .Values.server.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "strongroom.fullname" . | quote }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "strongroom.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{ include "strongroom.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { port: https, protocol: TCP }
        - { port: grpc, protocol: TCP }
    - from:
        - podSelector:
            matchLabels: {{ include "strongroom.selector" . | nindent 14 }}
      ports:
        - { port: cluster, protocol: TCP }
{{- end }}
{{- end }}
