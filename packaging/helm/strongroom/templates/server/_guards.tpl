{{/* Refusals of harmful upgrades. Only this file looks at the cluster, and no object of the release depends on that. "helm template" skips them. */}}

{{- define "strongroom.running" -}}
{{ lookup "apps/v1" "StatefulSet" .Release.Namespace (include "strongroom.fullname" .) | toJson }}
{{- end -}}

{{/* The oldest release whose pods work beside those of this one. */}}
{{- define "strongroom.previousRelease" -}}
0.7.0
{{- end -}}

{{/* Not empty if a version or an image's tag names a release before that one. */}}
{{- define "strongroom.isTooOld" -}}
{{- with regexFind `^v?\d+\.\d+\.\d+` (toString .) }}
{{- if semverCompare (print "<" (include "strongroom.previousRelease" .)) . }}yes{{ end }}
{{- end }}
{{- end -}}

{{/* The Jobs run the servers' image, and the Job that restarts the pods needs them to serve together. */}}
{{- define "strongroom.guardRelease" -}}
{{- $oldest := include "strongroom.previousRelease" . }}
{{- if include "strongroom.isTooOld" .Values.server.image.tag }}
{{- fail (printf "This chart needs an image of %s or later. Set server.image.tag=%s" $oldest .Chart.AppVersion) }}
{{- end }}
{{- $running := include "strongroom.running" . | fromJson }}
{{- $versions := list (dig "metadata" "labels" "app.kubernetes.io/version" "" $running) }}
{{- range dig "spec" "template" "spec" "containers" list $running }}
{{- if eq .name "strongroom" }}{{ $versions = append $versions (splitList "@" .image | first | splitList ":" | last) }}{{ end }}
{{- end }}
{{- range and (dig "spec" "replicas" 0 $running) (int $.Values.server.ha.replicas) $versions | default list }}
{{- if include "strongroom.isTooOld" . }}
{{- fail (printf "The pods are of release %s, and only those of %s or later upgrade while they serve. Stop them with server.ha.replicas=0: see \"Upgrade by a full stop\" in docs/guides/kubernetes/operate.md" . $oldest) }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The name of the secret behind "volume" of the StatefulSet "of". */}}
{{- define "strongroom.mounted" -}}
{{- range dig "spec" "template" "spec" "volumes" list .of }}{{ if eq .name $.volume }}{{ dig "secret" "secretName" "" . }}{{ end }}{{ end }}
{{- end -}}

{{- define "strongroom.guardMembers" -}}
{{- $name := include "strongroom.fullname" . }}
{{- $former := include "strongroom.defaultName" . }}
{{- $other := lookup "apps/v1" "StatefulSet" .Release.Namespace $former }}
{{- if and (ne $former $name) (eq (dig "metadata" "labels" "app.kubernetes.io/instance" "" $other) .Release.Name) }}
{{- fail (printf "fullnameOverride would replace the StatefulSet %s by one with empty volumes: remove the value" $former) }}
{{- end }}
{{- $running := include "strongroom.running" . | fromJson }}
{{- if dig "metadata" "annotations" "strongroom.io/recovery" "" $running }}
{{- fail "A recovery has stopped the pods. Finish it with the command that began it" }}
{{- end }}
{{- $join := include "strongroom.joinSecret" . }}
{{- range and (ne $join (print $name "-join")) (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items | default list }}
{{- if and (ne .metadata.name $name) (not $.Values.server.seal) (eq $join (include "strongroom.mounted" (dict "of" . "volume" "join"))) }}
{{- fail (printf "The pods of %s could read this release's join tokens in %s. Set server.ha.joinSecretName=%s-join" .metadata.name $join $name) }}
{{- end }}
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

{{/* Describes templates of claims, with their sizes in bytes. */}}
{{- define "strongroom.claimFacts" -}}
{{- $units := dict "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "m" 0.001 }}
{{- range . }}
{{- $unit := regexFind "[A-Za-z]*$" .spec.resources.requests.storage }}
{{- $bytes := mulf (trimSuffix $unit .spec.resources.requests.storage) (get $units $unit | default 1) | int64 }}
{{- list .metadata.name .metadata.annotations .spec.accessModes .spec.storageClassName $bytes | toJson }}
{{- end }}
{{- end -}}

{{- define "strongroom.guardVolumes" -}}
{{- $wanted := include "strongroom.volumeClaims" . | fromYamlArray }}
{{- $present := dig "spec" "volumeClaimTemplates" $wanted (include "strongroom.running" . | fromJson) }}
{{- if ne (include "strongroom.claimFacts" $present) (include "strongroom.claimFacts" $wanted) }}
{{- $command := include "strongroom.command" (dict "root" . "name" "volumes") }}
{{- fail (printf "Helm cannot change the volumes of a StatefulSet: see \"Enlarge the volumes\" in docs/guides/kubernetes/operate.md. Give this command the values that differ, such as server.dataStorage.size=20Gi, and upgrade again: %s VALUE..." $command) }}
{{- end }}
{{- end -}}

{{- define "strongroom.guardRoles" -}}
{{- with include "strongroom.defaultRoles" . | fromYaml }}
{{- if and (lookup "v1" "ServiceAccount" $.Release.Namespace .account) (not (lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" .role)) }}{{ fail .refusal }}{{ end }}
{{- end }}
{{- end -}}

{{/* The certificates in the ca.crt of a secret, sorted and without white space, as a JSON list. */}}
{{- define "strongroom.trusted" -}}
{{- $text := dig "data" "ca.crt" "" . | b64dec | nospace }}
{{- regexFindAll "-BEGINCERTIFICATE-+[^-]+" $text -1 | uniq | sortAlpha | toJson }}
{{- end -}}

{{/* Another source of the certificate must keep the CA, or have one that the clients trust already. */}}
{{- define "strongroom.guardTrust" -}}
{{- $tls := .Values.server.tls }}
{{- $running := include "strongroom.running" . | fromJson }}
{{- $served := include "strongroom.mounted" (dict "of" $running "volume" "tls") }}
{{- if and $served (not .Values.global.tlsDisable) }}
{{- $fullname := include "strongroom.fullname" . }}
{{- $name := include "strongroom.tlsSecret" . }}
{{- $old := lookup "v1" "Secret" .Release.Namespace $served }}
{{- $notes := dig "metadata" "annotations" dict $old }}
{{- $renew := include "strongroom.command" (dict "root" . "name" "renew-certificate") }}
{{- $labels := dig "metadata" "labels" dict $old }}
{{- if and (hasPrefix "strongroom-" (get $labels "helm.sh/chart")) (not (get $notes "helm.sh/resource-policy")) (not (get $labels "strongroom.io/release")) }}
{{- fail (printf "Helm has rendered the secret %s, and would delete it now. Mark it first: see \"Upgrade by a full stop\" in docs/guides/kubernetes/operate.md" $served) }}
{{- end }}
{{- $trust := lookup "v1" "Secret" .Release.Namespace (print $fullname "-trust") }}
{{- $trusted := include "strongroom.trusted" ($trust | default $old) | fromJsonArray }}
{{- $authority := lookup "v1" "Secret" .Release.Namespace (print $fullname "-tls-ca") }}
{{- $hasKey := and (dig "data" "tls.crt" "" $authority) (contains (get $authority.data "tls.crt" | b64dec | nospace) (dig "data" "ca.crt" "" $old | b64dec | nospace)) }}
{{- $issuer := get $notes "cert-manager.io/issuer-name" }}
{{- $overlap := printf "Let them trust the new CA first: %s -trust=FILE" $renew }}
{{- $way := "" }}
{{- if not $old }}
{{- if and (include "strongroom.issuesCertificate" .) (not $authority) (dig "status" "readyReplicas" 0 $running) }}{{ $way = print "Restore the secret " $served }}{{ end }}
{{- else if and $tls.certManager.enabled $tls.certManager.issuerRef }}
{{- if and (ne $issuer (toString $tls.certManager.issuerRef.name)) (not $trust) }}{{ $way = $overlap }}{{ end }}
{{- else if and $tls.certManager.enabled (not $tls.certManager.keepCA) }}
{{- if or $hasKey (ne $issuer (print $fullname "-ca")) }}{{ $way = "Set server.tls.certManager.keepCA=true" }}{{ end }}
{{- else if or $tls.certManager.enabled (and $issuer (not $tls.secretName)) }}
{{- if not $hasKey }}{{ $way = printf "The release lacks the key of its CA. It gets a new one with: %s -new-ca" $renew }}{{ end }}
{{- else if ne $name $served }}
{{- $new := include "strongroom.trusted" (lookup "v1" "Secret" .Release.Namespace $name) | fromJsonArray }}
{{- $after := and $trust $new (concat $trusted $new | uniq) | default $new }}
{{- if not (deepEqual $after $trusted) }}{{ $way = printf "The secret %s must exist, with its ca.crt. %s" $name $overlap }}{{ end }}
{{- end }}
{{- if and $way (not $tls.allowNewCA) }}
{{- fail (printf "This upgrade would change the CA, and cut off the clients. %s. To change it at once, set server.tls.allowNewCA=true" $way) }}
{{- end }}
{{- end }}
{{- end -}}
