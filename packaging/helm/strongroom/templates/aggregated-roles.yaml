{{- /* Adds the controller's kinds to the roles view, edit and admin of Kubernetes. */ -}}
{{- $values := .Values.controller }}
{{- if $values.enabled }}
{{- $part := dict "root" . "part" "controller" }}
{{- $name := include "strongroom.part.clusterName" $part }}
{{- include "strongroom.guardRoles" . }}
{{- if or $values.aggregateRoles (include "strongroom.defaultRoles" .) }}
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
rules:
  {{- range $group, $kinds := include "strongroom.controller.kinds" $ | fromYaml }}
  - { apiGroups: [{{ $group }}], resources: [{{ join ", " $kinds }}], verbs: [{{ $verbs }}] }
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
