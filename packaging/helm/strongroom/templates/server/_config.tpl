{{/* The configuration that a running pod depends on. A change of it replaces the pods. */}}
{{- define "strongroom.config" -}}
cluster_name = {{ .Release.Name | quote }}
{{- if .Values.server.ui }}
ui           = true
{{- end }}
{{- with .Values.server.workers }}
workers      = {{ . }}
{{- end }}

listener "tcp" {
  address         = "[::]:8200"
  cluster_address = "[::]:8201"
  {{- with include "strongroom.listenerTls" . }}
  {{- . | nindent 2 }}
  {{- end }}
  {{- if .Values.serverTelemetry.serviceMonitor.enabled }}
  telemetry {
    unauthenticated_metrics_access = true
  }
  {{- end }}
}

grpc_listener "tcp" {
  address = "[::]:8202"
  {{- with include "strongroom.listenerTls" . }}
  {{- . | nindent 2 }}
  {{- end }}
}
{{- with include "strongroom.backupsConfig" . }}

{{ . }}
{{- end }}
{{- with .Values.server.seal }}

{{ tpl . $ | trim }}
{{- end }}
{{- with .Values.server.extraConfig }}

{{ tpl . $ | trim }}
{{- end }}
{{- end -}}

{{/* An upgrade with --reuse-values lacks the chart's defaults, and those of the server are the same. */}}
{{- define "strongroom.backupsConfig" -}}
{{- $values := .Values.server.backups | default dict }}
{{- with $values.bucket }}
{{- $parts := trimPrefix "s3://" . | splitList "/" }}
{{- $keys := dict "aws_s3_bucket" (first $parts) "path_prefix" (rest $parts | join "/") }}
{{- $names := dict "region" "aws_s3_region" "endpoint" "aws_s3_endpoint" "forcePathStyle" "aws_s3_force_path_style" "caCertificate" "aws_s3_ca_certificate" "serverSideEncryption" "aws_s3_server_side_encryption" "kmsKey" "aws_s3_kms_key" "interval" "interval" }}
{{- range $name, $key := $names }}{{ with get $values $name }}{{ $_ := set $keys $key . }}{{ end }}{{ end }}
{{- with $values.retain }}{{ $_ := set $keys "retain" (int .) }}{{ end }}
{{- if hasKey $values "logWindow" }}{{ $_ := set $keys "log_window" (toString $values.logWindow) }}{{ end }}
{{- if $values.secretName }}{{ $_ := set $keys "credentials_directory" "/etc/strongroom-backups" }}{{ end -}}
backups {
  {{- include "strongroom.hclKeys" $keys | trim | nindent 2 }}
}
{{- end }}
{{- end -}}

{{/* The secret with the bucket's access key, if the release has one. */}}
{{- define "strongroom.backupsSecret" -}}
{{- with .Values.server.backups }}{{ if .bucket }}{{ .secretName | default "" }}{{ end }}{{ end -}}
{{- end -}}

{{/* How "pod" finds its cluster while its volume is empty. A member does not depend on it, so a change replaces no pod. */}}
{{- define "strongroom.podConfig" -}}
{{- $root := .root }}
{{- $server := $root.Values.server }}
{{- $fullname := include "strongroom.fullname" $root }}
{{- $isFirst := eq .pod (print $fullname "-0") }}
{{- $founds := include "strongroom.founds" $root }}
{{- with and $isFirst ($server.backups | default dict).beginAnew -}}
begin_anew = {{ toRawJson . }}

{{ end -}}
{{- if not $server.seal -}}
join_file = "/etc/strongroom-join/{{ .pod }}"

{{ else if and $isFirst (include "strongroom.setsItselfUp" $root) -}}
# Once the release has had a cluster, join.required exists beside this file. The pod then founds no other.
join_file = "/etc/strongroom-set-up/join"

{{ end -}}
storage "raft" {
  # Not the root of the volume, which may have a lost+found.
  path = "/var/lib/strongroom/data"
  {{- if $server.ha.nonVoter }}
  retry_join_as_non_voter = true
  {{- end }}
  {{- range $server.ha.retryJoin }}

  retry_join {
    {{- include "strongroom.hclKeys" . | trim | nindent 4 }}
  }
  {{- end }}
  {{- /* The first of the list may found the cluster. With key shares, only that pod needs the list, to ask the others. */}}
  {{- if or $server.seal (and $isFirst $founds) }}
  {{- $addresses := list }}
  {{- range $i := untilStep (and $isFirst (not $founds) | ternary 1 0) (max 1 (int $server.ha.replicas) | int) 1 }}
  {{- $addresses = append $addresses (include "strongroom.apiAddress" (dict "root" $root "pod" (printf "%s-%d" $fullname $i))) }}
  {{- end }}
  {{- /* The Service also leads to the pods that the cluster has gained without Helm. */}}
  {{- range append $addresses (include "strongroom.address" $root) }}

  retry_join {
    leader_api_addr = "{{ . }}"
    {{- if not $root.Values.global.tlsDisable }}
    leader_ca_cert_file = "/etc/strongroom-tls/ca.crt"
    {{- end }}
  }
  {{- end }}
  {{- end }}
  {{- if and $isFirst (include "strongroom.restores" $root) }}

  restore {
    {{- include "strongroom.hclKeys" $server.restore | trim | nindent 4 }}
  }
  {{- end }}
}
{{- end -}}

{{/* Not empty if pod 0 restores. An upgrade with --reuse-values cannot remove a key, so from_backups=false ends a restore. */}}
{{- define "strongroom.restores" -}}
{{- with .Values.server.restore }}{{ if or .file .storage_type (ne (toString .from_backups) "false") }}yes{{ end }}{{ end -}}
{{- end -}}

{{/* Not empty if pod 0 may start a new cluster. */}}
{{- define "strongroom.founds" -}}
{{- with .Values.server.ha }}{{ if and .bootstrap (not .nonVoter) (not .retryJoin) }}yes{{ end }}{{ end -}}
{{- end -}}

{{/* Not empty if the configuration has an initialize block. */}}
{{- define "strongroom.setsItselfUp" -}}
{{- if regexMatch `(?m)^\s*initialize\s` (include "strongroom.config" .) }}yes{{ end -}}
{{- end -}}
