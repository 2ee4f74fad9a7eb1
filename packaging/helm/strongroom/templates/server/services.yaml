{{- if not .Values.global.externalVaultAddr }}
# For clients: all pods that are unsealed.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "strongroom.fullname" . | quote }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "strongroom.labels" . | nindent 4 }}
  {{- with .Values.server.service.annotations }}
  annotations: {{ toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.server.service.type }}
  selector: {{ include "strongroom.selector" . | nindent 4 }}
  ports:
    - { name: https, port: 8200, targetPort: https }
    - { name: grpc, port: 8202, targetPort: grpc }
---
# Gives each pod a name, by which the others reach it while it is sealed.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "strongroom.fullname" . }}-internal
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "strongroom.labels" . | nindent 4 }}
    strongroom/service: internal
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "strongroom.selector" . | nindent 4 }}
  ports:
    - { name: https, port: 8200, targetPort: https }
    - { name: cluster, port: 8201, targetPort: cluster }
    - { name: grpc, port: 8202, targetPort: grpc }
{{- end }}
