{{- /*
Installs the definitions of the served kinds that the cluster lacks. The next upgrade finds them and leaves them out, and
Helm keeps them then, as it does at an uninstall. files/crds.yaml is the output of "strongroom kubernetes crds".
*/ -}}
{{- if and .Values.controller.enabled .Values.controller.installCRDs }}
{{- $kinds := include "strongroom.controller.kinds" . | fromYaml }}
{{- range .Files.Get "files/crds.yaml" | trimPrefix "---\n" | splitList "\n---\n" }}
{{- $crd := fromYaml . }}
{{- $isWanted := has $crd.spec.names.plural (get $kinds $crd.spec.group | default list) }}
{{- $exists := and $isWanted (lookup $crd.apiVersion $crd.kind "" $crd.metadata.name) }}
{{- /* Argo CD cannot look objects up, but passes the kinds that the cluster serves. */}}
{{- range $crd.spec.versions }}
{{- $exists = or $exists ($.Capabilities.APIVersions.Has (printf "%s/%s/%s" $crd.spec.group .name $crd.spec.names.kind)) }}
{{- end }}
{{- if and $isWanted (not $exists) }}
{{- $keep := dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Prune=false,Delete=false" }}
{{- $_ := set $crd.metadata "annotations" $keep }}
---
{{ toYaml $crd }}
{{- end }}
{{- end }}
{{- end }}
