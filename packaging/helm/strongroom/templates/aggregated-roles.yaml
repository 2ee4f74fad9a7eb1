{{- /* Adds the controller's kinds to the roles view, edit and admin of Kubernetes. */ -}}
{{- $values := .Values.controller }}
{{- if $values.enabled }}
{{- $part := dict "root" . "part" "controller" }}
{{- $name := include "strongroom.part.clusterName" $part }}
{{- $isWanted := $values.aggregateRoles }}
{{- $isGuess := false }}
{{- if not (kindIs "bool" $isWanted) }}
{{- if $values.watchNamespace }}
{{- /* The installer may have no rights outside the two namespaces. */}}
{{- $isWanted = false }}
{{- else if lookup "v1" "ServiceAccount" .Release.Namespace "" }}
{{- /* A new controller gets the roles, and one that runs keeps what it has. */}}
{{- $isNew := not (lookup "v1" "ServiceAccount" .Release.Namespace (include "strongroom.part.name" $part)) }}
{{- $isWanted = or $isNew (lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" (print $name "-view")) }}
{{- else }}
{{- /* Argo CD renders each upgrade as an installation and cannot look objects up, but passes the kinds of the cluster. */}}
{{- $isGuess = true }}
{{- $isWanted = .Release.IsInstall }}
{{- range list "external-secrets.io/v1/ExternalSecret" "external-secrets.io/v1beta1/ExternalSecret" "bitnami.com/v1alpha1/SealedSecret" }}
{{- if $.Capabilities.APIVersions.Has . }}{{ $isWanted = false }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{- if $isWanted }}
{{- range $role, $verbs := dict "view" "get, list, watch" "edit" "create, update, patch, delete, deletecollection" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-{{ $role }}
  labels:
    {{- include "strongroom.part.labels" $part | nindent 4 }}
    # Kubernetes passes the rules of view on to edit, and those of edit on to admin.
    rbac.authorization.k8s.io/aggregate-to-{{ $role }}: "true"
  {{- if $isGuess }}
  annotations: { argocd.argoproj.io/sync-options: Prune=false }
  {{- end }}
rules:
  {{- range $group, $kinds := include "strongroom.controller.kinds" $ | fromYaml }}
  - { apiGroups: [{{ $group }}], resources: [{{ join ", " $kinds }}], verbs: [{{ $verbs }}] }
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
