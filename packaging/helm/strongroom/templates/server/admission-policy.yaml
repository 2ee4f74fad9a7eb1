{{- $isWanted := .Values.server.ha.admissionPolicy }}
{{- if not (kindIs "bool" $isWanted) }}
{{- $isWanted = and (or .Values.server.authDelegator.enabled .Values.injector.enabled) (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}
{{- end }}
{{- if and $isWanted (not .Values.global.externalVaultAddr) }}
{{- $replicas := include "strongroom.admission.replicas" . | fromYaml }}
{{- $restart := include "strongroom.admission.restart" . | fromYaml }}
{{- range $subject, $rule := dict "replicas" $replicas "restart" $restart }}
{{- $name := printf "%s-%s-%s" $.Release.Namespace (include "strongroom.fullname" $) $subject }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{ include "strongroom.labels" $ | nindent 4 }}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: { kubernetes.io/metadata.name: {{ quote $.Release.Namespace }} }
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: {{ toJson $rule.resources }}
        resourceNames: [{{ include "strongroom.fullname" $ | quote }}]
        operations: [UPDATE]
  variables: {{ toYaml $rule.variables | nindent 4 }}
  validations: {{ toYaml $rule.validations | nindent 4 }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{ include "strongroom.labels" $ | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [{{ $rule.action }}]
{{- end }}
{{- end }}

{{- define "strongroom.admission.replicas" }}
action: Deny
resources: [statefulsets, statefulsets/scale]
variables:
  - { name: wanted, expression: "object.?spec.?replicas.orValue(0)" }
validations:
  # "kubernetes scale" sets the annotation once the last pods no longer vote.
  - expression: >-
      variables.wanted == 0 || variables.wanted >= oldObject.?spec.?replicas.orValue(0) ||
      object.metadata.?annotations[?"strongroom.io/shrink-to"].orValue("") == string(variables.wanted)
    message: >-
      Fewer replicas can end the majority of the cluster. Run:
      {{ include "strongroom.command" (dict "root" . "name" "scale") }} NUMBER
{{- end }}

{{- define "strongroom.admission.restart" }}
action: Warn
resources: [statefulsets]
variables:
  - { name: key, expression: '"kubectl.kubernetes.io/restartedAt"' }
validations:
  - expression: >-
      object.spec.template.metadata.?annotations[?variables.key].orValue("") in
      ["", oldObject.spec.template.metadata.?annotations[?variables.key].orValue("")]
    message: >-
      This only marks the pods as outdated. To restart them, run:
      {{ include "strongroom.command" (dict "root" . "name" "restart") }}
{{- end }}
