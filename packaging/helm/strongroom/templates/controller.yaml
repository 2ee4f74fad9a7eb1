{{- define "strongroom.controller.rules" -}}
{{- $values := .Values.controller }}
{{- $kinds := list "externalsecrets" "secretstores" }}
{{- if not $values.watchNamespace }}
{{- $kinds = append $kinds "clustersecretstores" }}
- { apiGroups: [""], resources: [namespaces], verbs: [list, watch] }
{{- end }}
- { apiGroups: [external-secrets.io], resources: [{{ join ", " $kinds }}], verbs: [list, watch] }
- { apiGroups: [external-secrets.io], resources: [{{ join "/status, " $kinds }}/status, externalsecrets], verbs: [patch] }
- { apiGroups: [generators.external-secrets.io], resources: [vaultdynamicsecrets], verbs: [list, watch] }
- { apiGroups: [""], resources: [secrets], verbs: [get, list, watch, create, update, delete] }
- { apiGroups: [""], resources: [configmaps], verbs: [get] }
- { apiGroups: [""], resources: [serviceaccounts/token, events], verbs: [create] }
{{- if $values.restartWorkloads }}
- { apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [patch] }
{{- end }}
{{- if $values.sealedSecrets.enabled }}
- { apiGroups: [bitnami.com], resources: [sealedsecrets], verbs: [list, watch] }
- { apiGroups: [bitnami.com], resources: [sealedsecrets/status], verbs: [patch] }
{{- end }}
{{- end -}}

{{- define "strongroom.controller.ownRules" -}}
- { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create] }
- { apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [{{ include "strongroom.part.name" . }}], verbs: [get, update] }
{{- if .root.Values.controller.watchNamespace }}
- { apiGroups: [""], resources: [secrets], verbs: [list, watch, create, update, delete] }
{{- end }}
{{- end -}}

{{- $values := .Values.controller }}
{{- if and $values.sealedSecrets.enabled (not $values.enabled) }}
{{- fail "controller.sealedSecrets.enabled needs controller.enabled" }}
{{- end }}
{{- if $values.enabled }}
{{- $part := dict "root" . "part" "controller" }}
{{- $args := list (print "-name=" (include "strongroom.part.name" $part)) }}
{{- with $values.controllerClass }}{{ $args = append $args (print "-controller-class=" .) }}{{ end }}
{{- with $values.watchNamespace }}{{ $args = append $args (print "-watch-namespace=" .) }}{{ end }}
{{- $ca := "" }}
{{- with $values.sealedSecrets }}
{{- if .enabled }}
{{- $ca = include "strongroom.caSecret" $ }}
{{- $sealing := list (print "-sealing-key=" .key) "-sealing-listen=:8081" "-method=kubernetes" (print "-role=" .role) (print "-auth-mount=" .authMount) }}
{{- $args = concat $args $sealing (include "strongroom.addressFlags" $ | fromYamlArray) }}
{{- end }}
{{- end }}
{{ include "strongroom.part.account" $part }}
{{ include "strongroom.part.grant" (merge (dict "namespace" $values.watchNamespace "rules" (include "strongroom.controller.rules" .)) $part) }}
{{ include "strongroom.part.grant" (merge (dict "namespace" .Release.Namespace "suffix" "-own" "rules" (include "strongroom.controller.ownRules" $part)) $part) }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{ include "strongroom.part.metadata" $part | nindent 2 }}
spec:
  replicas: {{ $values.replicas }}
  {{- include "strongroom.part.pods" $part | nindent 2 }}
      containers:
        - {{ include "strongroom.part.container" (merge (dict "args" $args) $part) | indent 10 | trim }}
          ports:
            - { name: metrics, containerPort: 8080 }
            {{- if $values.sealedSecrets.enabled }}
            - { name: sealing, containerPort: 8081 }
            {{- end }}
      {{- with $ca }}
          volumeMounts:
            - { name: ca, mountPath: /etc/strongroom-ca, readOnly: true }
      volumes: {{ include "strongroom.caVolume" . | nindent 8 }}
      {{- end }}
{{- end }}
