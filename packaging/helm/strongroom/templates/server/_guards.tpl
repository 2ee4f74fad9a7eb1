{{/* Refusals of upgrades that would end the cluster or cut off its clients. They need "lookup", so "helm template" skips them. */}}

{{- define "strongroom.guardMembers" -}}
{{- $name := include "strongroom.fullname" . }}
{{- $former := include "strongroom.defaultName" . }}
{{- $other := lookup "apps/v1" "StatefulSet" .Release.Namespace $former }}
{{- if and (ne $former $name) (eq (dig "metadata" "labels" "app.kubernetes.io/instance" "" $other) .Release.Name) }}
{{- fail (printf "fullnameOverride would replace the StatefulSet %s by one with empty volumes: remove the value" $former) }}
{{- end }}
{{- $running := include "strongroom.running" . | fromJson }}
{{- if dig "metadata" "annotations" "strongroom.io/recovery" "" $running }}
{{- fail (printf "A recovery has stopped the pods, and they must not start before it ends. Run: %s" (include "strongroom.command" (dict "root" . "name" "recover"))) }}
{{- end }}
{{- $wanted := int .Values.server.ha.replicas }}
{{- $members := dig "spec" "replicas" 0 $running | int }}
{{- if not $members }}
{{- /* While no pod runs, the claims stand for the members. The claim of a member that has left was deleted. */}}
{{- range $i := untilStep $wanted (add $wanted 9 | int) 1 }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $name $i) }}
{{- if and $claim (not $claim.metadata.deletionTimestamp) }}{{ $members = add1 $i | int }}{{ end }}
{{- end }}
{{- end }}
{{- if and $wanted (lt $wanted $members) }}
{{- $scale := include "strongroom.command" (dict "root" . "name" "scale") }}
{{- fail (printf "server.ha.replicas=%d would drop members of a cluster of %d pods, which can end its majority. Set server.ha.replicas=%d. To shrink the cluster while it runs: %s %d" $wanted $members $members $scale $wanted) }}
{{- end }}
{{- end -}}

{{/* Not empty if the release has had a ready pod. After "helm uninstall", only the marks on its claims say so. */}}
{{- define "strongroom.wasReady" -}}
{{- $running := include "strongroom.running" . | fromJson }}
{{- if or (dig "status" "readyReplicas" 0 $running) (dig "metadata" "annotations" "strongroom.io/was-ready" "" $running) }}yes{{ end }}
{{- if not $running }}
{{- range $i := until (int (include "strongroom.podsMax" .)) }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" (include "strongroom.fullname" $) $i) }}
{{- if and (dig "metadata" "annotations" "strongroom.io/was-ready" "" $claim) (not (dig "metadata" "deletionTimestamp" "" $claim)) }}yes{{ end }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The certificates in the ca.crt of a secret, sorted and without white space, as a JSON list. */}}
{{- define "strongroom.trusted" -}}
{{- $text := dig "data" "ca.crt" "" . | b64dec | nospace }}
{{- regexFindAll "-BEGINCERTIFICATE-+[^-]+" $text -1 | uniq | sortAlpha | toJson }}
{{- end -}}

{{/* The name of the secret whose certificate the running pods serve. Empty if there is none. */}}
{{- define "strongroom.servedSecret" -}}
{{- range dig "spec" "template" "spec" "volumes" list (include "strongroom.running" . | fromJson) }}
{{- if eq .name "tls" }}{{ .secret.secretName }}{{ end }}
{{- end }}
{{- end -}}

{{/* Another source of the certificate must keep the CA, or have one that the clients trust already. */}}
{{- define "strongroom.guardTrust" -}}
{{- $tls := .Values.server.tls }}
{{- $served := include "strongroom.servedSecret" . }}
{{- $old := and $served (lookup "v1" "Secret" .Release.Namespace $served) }}
{{- if and $old (not .Values.global.tlsDisable) (not $tls.allowNewCA) }}
{{- $name := include "strongroom.tlsSecret" . }}
{{- $trusted := include "strongroom.trusted" $old }}
{{- $renew := include "strongroom.command" (dict "root" . "name" "renew-certificate") }}
{{- $trust := printf "Let the clients trust the new CA first: %s -trust=FILE" $renew }}
{{- $anyway := "To change the CA at once, set server.tls.allowNewCA=true" }}
{{- if and $tls.certManager.enabled (not (dig "metadata" "annotations" "cert-manager.io/certificate-name" "" $old)) }}
{{- if $tls.certManager.issuerRef }}
{{- if lt (fromJsonArray $trusted | len) 2 }}
{{- fail (printf "The issuer of cert-manager would replace the CA, and cut off the clients. %s. %s" $trust $anyway) }}
{{- end }}
{{- else if not (lookup "v1" "Secret" .Release.Namespace (include "strongroom.authoritySecret" .)) }}
{{- fail (printf "cert-manager needs the key of the CA, which this release lacks. Run first: %s -new-ca. %s" $renew $anyway) }}
{{- end }}
{{- else if and (ne $name $served) (ne $trusted (include "strongroom.trusted" (lookup "v1" "Secret" .Release.Namespace $name))) }}
{{- fail (printf "The move from the secret %s to %s would cut off the clients: ca.crt must have the same CAs in both. %s. Then copy ca.crt to %s. %s" $served $name $trust $name $anyway) }}
{{- end }}
{{- end }}
{{- end -}}
