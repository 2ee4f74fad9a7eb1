{{- if not .Values.global.externalVaultAddr }}
{{- $tls := .Values.server.tls }}
{{- if and $tls.certManager.enabled (not .Values.global.tlsDisable) }}
{{- $fullname := include "strongroom.fullname" . }}
{{- $issuer := $tls.certManager.issuerRef }}
{{- if not $issuer }}
{{- $issuer = dict "kind" "Issuer" "name" (print $fullname "-ca") }}
{{- $authority := print $fullname "-tls-ca" }}
{{- if not $tls.certManager.keepCA }}
{{- $authority = $issuer.name }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $fullname }}-self-signed
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "strongroom.labels" . | nindent 4 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $issuer.name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "strongroom.labels" . | nindent 4 }}
spec:
  isCA: true
  commonName: {{ $fullname }} CA
  secretName: {{ $issuer.name }}
  duration: {{ mul (int $tls.days) 24 }}h
  # Clients that have the old certificate then still trust the renewed one.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { kind: Issuer, name: {{ $fullname }}-self-signed }
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $issuer.name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "strongroom.labels" . | nindent 4 }}
spec:
  ca: { secretName: {{ $authority }} }
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ quote $fullname }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "strongroom.labels" . | nindent 4 }}
spec:
  secretName: {{ include "strongroom.tlsSecret" . | quote }}
  dnsNames: {{ include "strongroom.certificateNames" . | trim | nindent 4 }}
  ipAddresses: [127.0.0.1]
  issuerRef: {{ toYaml $issuer | nindent 4 }}
{{- end }}
{{- end }}
