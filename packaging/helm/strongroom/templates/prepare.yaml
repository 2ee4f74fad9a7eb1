{{- /* The Job that makes what a render cannot know. It never undoes the work of a command, so it may run at any time. */ -}}
{{- $part := dict "root" . "part" "prepare" }}
{{- $name := include "strongroom.fullname" . }}
{{- $secrets := "\n- { apiGroups: [\"\"], resources: [secrets], resourceNames: %s, verbs: [%s] }" }}
{{- $args := list }}
{{- $rules := "" }}
{{- $claims := "" }}
{{- if not .Values.global.externalVaultAddr }}
{{- $claims = printf "%d pods, audit volume %t" (int .Values.server.ha.replicas) (not (empty .Values.server.auditStorage.enabled)) }}
{{- if include "strongroom.setsItselfUp" . }}{{ $args = append $args "-await-setup" }}{{ end }}
{{- $args = append $args (print "-release=" .Release.Name) }}
{{- $own := list (print $name "-state") }}
{{- if include "strongroom.issuesCertificate" . }}
{{- $own = concat $own (list (print $name "-tls") (print $name "-tls-ca")) }}
{{- $args = append $args (print "-days=" (int .Values.server.tls.days)) }}
{{- if .Values.server.tls.allowNewCA }}{{ $args = append $args "-allow-new-ca" }}{{ end }}
{{- range append (include "strongroom.certificateNames" . | fromYamlArray) "127.0.0.1" }}{{ $args = append $args (print "-host=" .) }}{{ end }}
{{- end }}
{{- /* OpenShift lets only those change the owners of a secret who may delete it. */}}
{{- $rules = print (printf $secrets (toJson $own) "get, patch, delete") `
- { apiGroups: [""], resources: [secrets], verbs: [create] }
- { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, patch] }
- { apiGroups: [""], resources: [pods], verbs: [get] }
- { apiGroups: [apps], resources: [statefulsets], verbs: [get, list] }` }}
{{- end }}
{{- with include "strongroom.caCopy" . }}
{{- $source := include "strongroom.caSecret" $ }}
{{- $args = concat $args (list (print "-copy-from=" $source) (print "-copy-to=" $.Values.csi.namespace)) }}
{{- $rules = print $rules (printf $secrets (list $source (print $name "-trust") | toJson) "get") }}
{{ include "strongroom.part.grant" (merge (dict "namespace" $.Values.csi.namespace "rules" (printf $secrets (list . | toJson) "get, patch")) $part) }}
{{- end }}
{{- if and .Values.controller.enabled .Values.controller.installCRDs }}
{{- range $group, $kinds := include "strongroom.controller.kinds" . | fromYaml }}
{{- range $kinds }}{{ $args = append $args (printf "-definition=%s.%s" . $group) }}{{ end }}
{{- end }}
{{ include "strongroom.part.grant" (merge (dict "rules" "- { apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [get, create] }") $part) }}
{{- end }}
{{- with $rules }}
{{ include "strongroom.part.grant" (merge (dict "namespace" $.Release.Namespace "rules" .) $part) }}
{{- end }}
{{- if $args }}
---
{{ include "strongroom.part.account" $part }}
---
{{- $program := dict "args" (concat (list "kubernetes" "prepare" (print "-name=" $name)) $args) }}
{{ include "strongroom.job" (merge (dict "program" $program "retries" 10000 "seconds" 86400 "after" $claims) $part) }}
{{- end }}
