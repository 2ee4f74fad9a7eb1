{{- $isWanted := .Values.server.ha.admissionPolicy }}
{{- if not (kindIs "bool" $isWanted) }}
{{- $isWanted = and (or .Values.server.authDelegator.enabled .Values.injector.enabled) (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}
{{- end }}
{{- if and $isWanted (not .Values.global.externalVaultAddr) }}
{{- $name := printf "%s-%s-replicas" .Release.Namespace (include "strongroom.fullname" .) }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{ include "strongroom.labels" . | nindent 4 }}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: { kubernetes.io/metadata.name: {{ quote .Release.Namespace }} }
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [{{ include "strongroom.fullname" . | quote }}]
        operations: [UPDATE]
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
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{ include "strongroom.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
