{{/* The kinds that the values turn on: a list of their plurals for each API group. */}}
{{- define "strongroom.controller.kinds" -}}
{{- $values := .Values.controller }}
{{- if dig "externalSecrets" "enabled" true $values }}
external-secrets.io:
  - externalsecrets
  - secretstores
  {{- if not $values.watchNamespace }}
  - clustersecretstores
  {{- end }}
  {{- if dig "clusterExternalSecrets" "enabled" false $values }}
  - clusterexternalsecrets
  {{- end }}
  {{- if dig "pushSecrets" "enabled" false $values }}
  - pushsecrets
  {{- end }}
generators.external-secrets.io:
  - vaultdynamicsecrets
  {{- if dig "passwordGenerator" "enabled" false $values }}
  - passwords
  {{- end }}
{{- end }}
{{- if $values.sealedSecrets.enabled }}
bitnami.com: [sealedsecrets]
{{- end }}
{{- end -}}

{{- define "strongroom.controller.rules" -}}
{{- $values := .Values.controller }}
{{- range $group, $kinds := include "strongroom.controller.kinds" . | fromYaml }}
- { apiGroups: [{{ $group }}], resources: [{{ join ", " $kinds }}], verbs: [list, watch] }
{{- if not (hasPrefix "generators." $group) }}
- { apiGroups: [{{ $group }}], resources: [{{ join "/status, " $kinds }}/status], verbs: [patch] }
{{- end }}
{{- end }}
- { apiGroups: [""], resources: [secrets], verbs: [get, list, watch, create, update, delete] }
- { apiGroups: [""], resources: [events], verbs: [create] }
{{- if dig "externalSecrets" "enabled" true $values }}
{{- $isWide := not $values.watchNamespace }}
- { apiGroups: [external-secrets.io], resources: [externalsecrets], verbs: [patch] }
- { apiGroups: [""], resources: [configmaps], verbs: [get] }
# The controller warns about objects of these kinds that no controller answers.
- { apiGroups: [external-secrets.io], resources: [pushsecrets{{ if $isWide }}, clusterexternalsecrets{{ end }}], verbs: [list, watch] }
- { apiGroups: [bitnami.com], resources: [sealedsecrets], verbs: [list, watch] }
{{- if $isWide }}
- { apiGroups: [""], resources: [namespaces], verbs: [list, watch] }
{{- end }}
{{- if dig "serviceAccountTokens" "enabled" true $values }}
- apiGroups: [""]
  resources: [serviceaccounts/token]
  {{- with dig "serviceAccountTokens" "names" list $values }}
  resourceNames: {{ toJson . }}
  {{- end }}
  verbs: [create]
{{- end }}
{{- if $values.restartWorkloads }}
- { apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [patch] }
{{- end }}
{{- if dig "clusterExternalSecrets" "enabled" false $values }}
- { apiGroups: [external-secrets.io], resources: [clusterexternalsecrets], verbs: [patch] }
- { apiGroups: [external-secrets.io], resources: [externalsecrets], verbs: [create, update, delete] }
- { apiGroups: [""], resources: [namespaces], verbs: [patch] }
{{- end }}
{{- if dig "pushSecrets" "enabled" false $values }}
- { apiGroups: [external-secrets.io], resources: [pushsecrets, secretstores{{ if $isWide }}, clustersecretstores{{ end }}], verbs: [patch] }
{{- end }}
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
{{- $servesStores := dig "externalSecrets" "enabled" true $values }}
{{- $args := list (print "-name=" (include "strongroom.part.name" $part)) }}
{{- with $values.controllerClass }}{{ $args = append $args (print "-controller-class=" .) }}{{ end }}
{{- with $values.watchNamespace }}{{ $args = append $args (print "-watch-namespace=" .) }}{{ end }}
{{- range $values.onlyNamespaces }}{{ $args = append $args (print "-only-namespace=" .) }}{{ end }}
{{- if not $servesStores }}
{{- if not $values.sealedSecrets.enabled }}
{{- fail "controller.externalSecrets.enabled=false needs controller.sealedSecrets.enabled, or the controller would serve nothing" }}
{{- end }}
{{- $args = append $args "-external-secrets=false" }}
{{- end }}
{{- $switches := dict "clusterExternalSecrets" "-cluster-external-secrets" "pushSecrets" "-push-secrets" "passwordGenerator" "-password-generator" "openBaoProvider" "-openbao-provider" }}
{{- range $name, $flag := $switches }}
{{- if dig $name "enabled" false $values }}
{{- if not $servesStores }}{{ fail (printf "controller.%s.enabled needs controller.externalSecrets.enabled" $name) }}{{ end }}
{{- $args = append $args $flag }}
{{- end }}
{{- end }}
{{- if and $values.watchNamespace (has "-cluster-external-secrets" $args) }}
{{- fail "controller.clusterExternalSecrets.enabled does not work with controller.watchNamespace: use controller.onlyNamespaces" }}
{{- end }}
{{- $ca := include "strongroom.caSecret" . }}
{{- if and $ca $servesStores }}
{{- $addresses := list (include "strongroom.address" .) }}
{{- if not .Values.global.externalVaultAddr }}
{{- $service := include "strongroom.fullname" . }}
{{- $host := print $service "." .Release.Namespace }}
{{- range list (print $host ".svc." .Values.global.clusterDomain) $host $service }}
{{- $addresses = append $addresses (printf "https://%s:8200" .) }}
{{- end }}
{{- end }}
{{- range $addresses }}{{ $args = append $args (printf "-store-ca=%s=/etc/strongroom-ca/ca.crt" .) }}{{ end }}
{{- end }}
{{- with $values.sealedSecrets }}
{{- if .enabled }}
{{- $sealing := list (print "-sealing-key=" .key) "-sealing-listen=:8081" "-method=kubernetes" (print "-role=" .role) (print "-auth-mount=" .authMount) }}
{{- $args = concat $args $sealing (include "strongroom.addressFlags" $ | fromYamlArray) }}
{{- end }}
{{- end }}
{{- $pod := merge (dict "args" $args) (include "strongroom.caVolume" . | fromYaml) $part }}
{{ include "strongroom.part.account" $part }}
{{ include "strongroom.part.grant" (merge (dict "namespace" $values.watchNamespace "rules" (include "strongroom.controller.rules" .)) $part) }}
{{ include "strongroom.part.grant" (merge (dict "namespace" .Release.Namespace "suffix" "-own" "rules" (include "strongroom.controller.ownRules" $part)) $part) }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{ include "strongroom.part.metadata" $part | nindent 2 }}
spec:
  replicas: {{ $values.replicas }}
  {{- include "strongroom.part.pods" $pod | nindent 2 }}
      containers:
        - {{ include "strongroom.part.container" $pod | indent 10 | trim }}
          ports:
            - { name: metrics, containerPort: 8080 }
            {{- if $values.sealedSecrets.enabled }}
            - { name: sealing, containerPort: 8081 }
            {{- end }}
{{- end }}
