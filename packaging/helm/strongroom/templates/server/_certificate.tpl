{{- define "strongroom.createsCertificate" -}}
{{- $tls := .Values.server.tls -}}
{{- if not (or .Values.global.externalVaultAddr .Values.global.tlsDisable $tls.secretName $tls.certManager.enabled) }}yes{{ end -}}
{{- end -}}

{{/* The secret with the CA's certificate and key. No pod mounts it. */}}
{{- define "strongroom.authoritySecret" -}}
{{ include "strongroom.fullname" . }}-tls-ca
{{- end -}}

{{/*
Reads a certificate, given as the value of a secret. Helm has no parser, so the dates and the names are searched in its DER.
Takes "crt" and "names". Returns "from" and "to" in Unix seconds, and the names that it "lacks", as JSON.
*/}}
{{- define "strongroom.readCertificate" -}}
{{- $der := regexReplaceAll "-+[A-Z ]+-+" (b64dec .crt) "" | nospace | b64dec }}
{{- $dates := list }}
{{- range regexFindAll "(?:[0-9]{2})?[0-9]{12}Z" $der 2 }}
{{- $dates = append $dates (print "20" . | trunc -15 | toDate "20060102150405Z07" | unixEpoch) }}
{{- end }}
{{- $lacks := list }}
{{- range .names }}
{{- $encoded := lt (len .) 128 | ternary (printf "%c%s" (len .) .) . }}
{{- if not (contains $encoded $der) }}{{ $lacks = append $lacks . }}{{ end }}
{{- end }}
{{- dict "from" (first $dates | default "0") "to" (last $dates | default "0") "lacks" $lacks | toJson }}
{{- end -}}

{{/*
The data of the secrets "tls" and "authority". An upgrade keeps the CA, and the certificate while it fits the values. The result
is remembered, so that all templates get the same one.
*/}}
{{- define "strongroom.certificate" -}}
{{- if not (hasKey .Values "generatedCertificate") }}
{{- $name := include "strongroom.tlsSecret" . }}
{{- $tls := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
{{- $authority := (lookup "v1" "Secret" .Release.Namespace (include "strongroom.authoritySecret" .)).data | default dict }}
{{- $names := include "strongroom.certificateNames" . | fromYamlArray }}
{{- $days := int .Values.server.tls.days }}
{{- $now := now | unixEpoch }}

{{- $fault := "is missing" }}
{{- $isOld := false }}
{{- with get $tls "tls.crt" }}
{{- $read := include "strongroom.readCertificate" (dict "crt" . "names" $names) | fromJson }}
{{- $seconds := sub $read.to $read.from }}
{{- $itsDays := div (add $seconds 43200) 86400 | int }}
{{- $isOld = lt (sub $read.to $now) (div $seconds 3) }}
{{- $fault = "" }}
{{- if ne $itsDays $days }}{{ $fault = printf "lasts %d days, not the %d of server.tls.days" $itsDays $days }}{{ end }}
{{- with $read.lacks }}{{ $fault = printf "lacks the name %s" (first .) }}{{ end }}
{{- end }}

{{- /* The key must be that of a CA which the clients trust, and which outlives the new certificate. */}}
{{- $caCert := get $authority "tls.crt" }}
{{- $trust := get $tls "ca.crt" | default (print (b64dec $caCert) (get $authority "next.crt" | b64dec) | b64enc) }}
{{- $canIssue := and $caCert (contains (b64dec $caCert | nospace) (b64dec $trust | nospace)) }}
{{- $obstacle := "this release lacks the key of its CA" }}
{{- if $canIssue }}
{{- $ends := (include "strongroom.readCertificate" (dict "crt" $caCert "names" list) | fromJson).to }}
{{- $canIssue = gt (sub $ends $now) (mul $days 86400) }}
{{- $obstacle = "its CA would end before a new certificate" }}
{{- end }}

{{- $ca := "" }}
{{- if and $canIssue (or $fault $isOld) }}
{{- $ca = buildCustomCert $caCert (get $authority "tls.key") }}
{{- else if $fault }}
{{- if and (eq (include "strongroom.servedSecret" .) $name) (not .Values.server.tls.allowNewCA) }}
{{- $way := printf "Upgrade with the former values, and then run: %s -new-ca -days=%d" (include "strongroom.command" (dict "root" . "name" "renew-certificate")) $days }}
{{- if not $tls }}{{ $way = printf "Bring the secret back with: helm rollback -n %s %s %d" .Release.Namespace .Release.Name (sub .Release.Revision 1) }}{{ end }}
{{- fail (printf "The certificate in the secret %s %s, and %s. A new CA would cut off the clients. %s" $name $fault $obstacle $way) }}
{{- end }}
{{- $ca = genCA (printf "%s CA %s" (include "strongroom.fullname" .) (randAlphaNum 8)) (max 7300 (mul $days 2) | int) }}
{{- $authority = dict "tls.crt" (b64enc $ca.Cert) "tls.key" (b64enc $ca.Key) }}
{{- $trust = b64enc $ca.Cert }}
{{- end }}
{{- if $ca }}
{{- $issued := genSignedCert (first $names | trunc 64) (list "127.0.0.1") $names $days $ca }}
{{- $tls = dict "ca.crt" $trust "tls.crt" (b64enc $issued.Cert) "tls.key" (b64enc $issued.Key) }}
{{- end }}
{{- $_ := set .Values "generatedCertificate" (dict "tls" $tls "authority" $authority) }}
{{- end }}
{{- toYaml .Values.generatedCertificate }}
{{- end -}}
