{{- if not .Values.global.externalVaultAddr }}
{{- $server := .Values.server }}
{{- if and (include "strongroom.restores" .) (not (include "strongroom.founds" .)) }}
{{- fail "server.restore starts a new cluster: it needs server.ha.bootstrap, and excludes nonVoter and retryJoin" }}
{{- end }}
{{- if and ($server.restore | default dict).from_backups (not (include "strongroom.backupsConfig" .)) }}
{{- fail "server.restore.from_backups needs server.backups.bucket" }}
{{- end }}
{{- range $key := and $server.restore (not (include "strongroom.restores" .)) (list "until" "timeline" "backup") | default list }}
{{- if get $server.restore $key }}{{ fail (printf "The next restore would use server.restore.%s again: remove it, or set it to an empty text" $key) }}{{ end }}
{{- end }}
{{- if and $server.ha.nonVoter $server.seal (not $server.ha.retryJoin) }}
{{- fail "server.ha.nonVoter with a seal needs the members of the main site in server.ha.retryJoin" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "strongroom.fullname" . }}-config
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "strongroom.labels" . | nindent 4 }}
data:
  strongroom.hcl: |
    {{- include "strongroom.config" . | nindent 4 }}
  {{- range $i := until (int (include "strongroom.podsMax" .)) }}
  {{- $pod := printf "%s-%d" (include "strongroom.fullname" $) $i }}
  {{ $pod }}.hcl: |
    {{- include "strongroom.podConfig" (dict "root" $ "pod" $pod) | nindent 4 }}
  {{- end }}
{{- end }}
