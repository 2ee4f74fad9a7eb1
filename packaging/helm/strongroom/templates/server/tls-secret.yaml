{{- define "strongroom.createsCertificate" -}}
{{- $tls := .Values.server.tls -}}
{{- if not (or .Values.global.externalVaultAddr .Values.global.tlsDisable $tls.secretName $tls.certManager.enabled) }}yes{{ end -}}
{{- end -}}

{{/* The data of the secret. An upgrade keeps it. It is remembered, so that all templates get the same CA. */}}
{{- define "strongroom.certificate" -}}
{{- if not (hasKey .Values "generatedCertificate") }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace (include "strongroom.tlsSecret" .)).data }}
{{- if not $data }}
{{- $days := int .Values.server.tls.days }}
{{- $ca := genCA (printf "%s CA" (include "strongroom.fullname" .)) $days }}
{{- $names := include "strongroom.certificateNames" . | fromYamlArray }}
{{- $certificate := genSignedCert (first $names) (list "127.0.0.1") $names $days $ca }}
{{- $data = dict "ca.crt" (b64enc $ca.Cert) "tls.crt" (b64enc $certificate.Cert) "tls.key" (b64enc $certificate.Key) }}
{{- end }}
{{- $_ := set .Values "generatedCertificate" $data }}
{{- end }}
{{- toYaml .Values.generatedCertificate }}
{{- end -}}

{{- if include "strongroom.createsCertificate" . }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "strongroom.tlsSecret" . }}
  labels: {{ include "strongroom.labels" . | nindent 4 }}
type: kubernetes.io/tls
data: {{ include "strongroom.certificate" . | nindent 2 }}
{{- end }}
