{{- if not .Values.global.externalVaultAddr }}
{{- $server := .Values.server }}
{{- include "strongroom.guardRelease" . }}
{{- include "strongroom.guardMembers" . }}
{{- include "strongroom.guardVolumes" . }}
{{- include "strongroom.guardTrust" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "strongroom.fullname" . | quote }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "strongroom.labels" . | nindent 4 }}
    strongroom.io/release: {{ quote .Release.Name }}
  {{- with include "strongroom.restartChecksum" . }}
  annotations: { strongroom.io/template-checksum: {{ quote . }} }
  {{- end }}
spec:
  serviceName: {{ include "strongroom.fullname" . }}-internal
  replicas: {{ $server.ha.replicas }}
  # All pods start at once, because a pod is ready only when the cluster is unsealed.
  podManagementPolicy: Parallel
  # Kubernetes' rolling update would stop a sound pod while another is down. The Job in restart.yaml does that work.
  updateStrategy:
    type: OnDelete
  selector:
    matchLabels: {{ include "strongroom.selector" . | nindent 6 }}
  template: {{ include "strongroom.server.pods" . | nindent 4 }}
  volumeClaimTemplates: {{ include "strongroom.volumeClaims" . | indent 4 }}
{{- end }}
