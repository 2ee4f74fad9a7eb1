{{- $values := .Values.injector }}
{{- if $values.enabled }}
{{- if semverCompare "<1.29.0-0" .Capabilities.KubeVersion.Version }}
{{- fail "injector.enabled needs Kubernetes 1.29 or newer, which runs an init container as a sidecar" }}
{{- end }}
{{- $part := dict "root" . "part" "injector" }}
{{- $name := include "strongroom.part.clusterName" $part }}
{{- $port := $values.port | default 8443 | int }}
{{- $metricsPort := $values.metricsPort | default 8080 | int }}
{{- $args := list (print "-name=" $name) (print "-listen=:" $port) (print "-agent-image=" (include "strongroom.image" .)) (print "-auth-path=" $values.authPath) }}
{{- $args = concat $args (include "strongroom.addressFlags" . | fromYamlArray) }}
{{- if .Values.global.openshift }}{{ $args = append $args "-platform-user" }}{{ end }}
{{- $defaults := $values.agentDefaults | default dict }}
{{- range $key, $flag := dict "cpuRequest" "requests-cpu" "memRequest" "requests-mem" "ephemeralRequest" "requests-ephemeral" "cpuLimit" "limits-cpu" "memLimit" "limits-mem" "ephemeralLimit" "limits-ephemeral" }}
{{- if and (hasKey $defaults $key) (not (kindIs "invalid" (get $defaults $key))) }}
{{- $args = append $args (printf "-agent-%s=%v" $flag (get $defaults $key)) }}
{{- end }}
{{- end }}
{{- $files := include "strongroom.caVolume" . | fromYaml }}
{{- $pod := merge (dict "args" $args "health" (print ":" $metricsPort)) $files $part }}
{{- $rule := "- { apiGroups: [%q], resources: [%s], resourceNames: [%s], verbs: [get, update] }" }}
{{ include "strongroom.part.account" $part }}
{{- $clusterRules := printf $rule "admissionregistration.k8s.io" "mutatingwebhookconfigurations" $name }}
{{- if $files.volumes }}
{{- /* The injector passes a new CA on to running agents, in an annotation of their pods. */}}
{{- $clusterRules = print $clusterRules "\n- { apiGroups: [\"\"], resources: [pods], verbs: [list, patch] }" }}
{{- end }}
{{ include "strongroom.part.grant" (merge (dict "rules" $clusterRules) $part) }}
{{ include "strongroom.part.grant" (merge (dict "namespace" .Release.Namespace "rules" (printf $rule "" "secrets" $name)) $part) }}
---
# The injector keeps its certificate here. It need not be allowed to create secrets, since this one exists.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "strongroom.part.labels" $part | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata: {{ include "strongroom.part.metadata" $part | nindent 2 }}
spec:
  selector: {{ include "strongroom.part.selector" $part | nindent 4 }}
  ports:
    - { name: https, port: 8443, targetPort: https }
---
# The injector writes the caBundle of both webhooks. Other pods never wait for it.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: {{ $name }}
  labels: {{ include "strongroom.part.labels" $part | nindent 4 }}
webhooks:
  {{- range $way := list "label" "annotation" }}
  - name: {{ $way }}.injector.strongroom.io
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 10
    clientConfig:
      service: { name: {{ include "strongroom.part.name" $part }}, namespace: {{ quote $.Release.Namespace }}, port: 8443, path: /mutate }
    rules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE], scope: Namespaced }
    {{- with $values.namespaceSelector }}
    namespaceSelector: {{ toYaml . | nindent 6 }}
    {{- end }}
    {{- if eq $way "label" }}
    failurePolicy: Fail
    objectSelector:
      matchExpressions:
        - { key: strongroom.io/inject, operator: Exists }
        - { key: strongroom.io/inject, operator: NotIn, values: ["false"] }
    {{- else }}
    failurePolicy: {{ $values.failurePolicy }}
    objectSelector:
      matchExpressions:
        - { key: strongroom.io/inject, operator: DoesNotExist }
    matchConditions:
      - name: asks-for-the-agent
        expression: >-
          has(object.metadata.annotations) && "vault.hashicorp.com/agent-inject" in object.metadata.annotations &&
          object.metadata.annotations["vault.hashicorp.com/agent-inject"] != "false"
    {{- end }}
  {{- end }}
{{- if gt (int $values.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{ include "strongroom.part.metadata" $part | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "strongroom.part.selector" $part | nindent 6 }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{ include "strongroom.part.metadata" $part | nindent 2 }}
spec:
  replicas: {{ $values.replicas }}
  {{- if $values.hostNetwork }}
  # A new pod may need the ports of an old one.
  strategy:
    rollingUpdate: { maxUnavailable: 1 }
  {{- end }}
  {{- include "strongroom.part.pods" $pod | nindent 2 }}
      {{- if $values.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      containers:
        - {{ include "strongroom.part.container" $pod | indent 10 | trim }}
          ports:
            - { name: metrics, containerPort: {{ $metricsPort }} }
            - { name: https, containerPort: {{ $port }} }
          lifecycle: {{ include "strongroom.preStop" (dict "root" . "seconds" 5) | nindent 12 }}
{{- end }}
