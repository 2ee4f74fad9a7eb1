{{- $values := .Values.injector }}
{{- if $values.enabled }}
{{- if semverCompare "<1.29.0-0" .Capabilities.KubeVersion.Version }}
{{- fail "injector.enabled needs Kubernetes 1.29 or newer, which runs an init container as a sidecar" }}
{{- end }}
{{- $part := dict "root" . "part" "injector" }}
{{- $name := include "strongroom.part.clusterName" $part }}
{{- $args := list (print "-name=" $name) "-listen=:8443" (print "-agent-image=" (include "strongroom.image" .)) (print "-auth-path=" $values.authPath) }}
{{- $args = concat $args (include "strongroom.addressFlags" . | fromYamlArray) }}
{{- if .Values.global.openshift }}{{ $args = append $args "-platform-user" }}{{ end }}
{{- $rule := "- { apiGroups: [%q], resources: [%s], resourceNames: [%s], verbs: [get, update] }" }}
{{ include "strongroom.part.account" $part }}
{{ include "strongroom.part.grant" (merge (dict "rules" (printf $rule "admissionregistration.k8s.io" "mutatingwebhookconfigurations" $name)) $part) }}
{{ include "strongroom.part.grant" (merge (dict "namespace" .Release.Namespace "rules" (printf $rule "" "secrets" $name)) $part) }}
---
# The injector keeps its certificate here. It need not be allowed to create secrets, since this one exists.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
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
      service: { name: {{ include "strongroom.part.name" $part }}, namespace: {{ $.Release.Namespace }}, port: 8443, path: /mutate }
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
  {{- include "strongroom.part.pods" $part | nindent 2 }}
      containers:
        - {{ include "strongroom.part.container" (merge (dict "args" $args) $part) | indent 10 | trim }}
          ports:
            - { name: metrics, containerPort: 8080 }
            - { name: https, containerPort: 8443 }
          lifecycle: {{ include "strongroom.preStop" (dict "root" . "seconds" 5) | nindent 12 }}
      {{- with include "strongroom.caSecret" . }}
          volumeMounts:
            - { name: ca, mountPath: /etc/strongroom-ca, readOnly: true }
      volumes: {{ include "strongroom.caVolume" . | nindent 8 }}
      {{- end }}
{{- end }}
