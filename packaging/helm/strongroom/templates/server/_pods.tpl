{{/* The template of the servers' pods. */}}
{{- define "strongroom.server.pods" -}}
{{- $server := .Values.server -}}
metadata:
  labels:
    {{- include "strongroom.selector" . | nindent 4 }}
    {{- with $server.extraLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    kubectl.kubernetes.io/default-container: strongroom
    checksum/config: {{ include "strongroom.config" . | sha256sum | quote }}
    {{- with $server.annotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  serviceAccountName: {{ include "strongroom.serviceAccount" . | quote }}
  terminationGracePeriodSeconds: {{ $server.terminationGracePeriodSeconds }}
  {{- include "strongroom.server.pod" . | nindent 2 }}
  {{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "strongroom.selector" . | fromYaml)) }}
  {{- if $server.affinity }}
  affinity: {{ toYaml $server.affinity | nindent 4 }}
  {{- else if and (kindIs "map" $server.affinity) (ne $server.podAntiAffinity "none") }}
  affinity:
    podAntiAffinity:
      {{- if eq $server.podAntiAffinity "preferred" }}
      preferredDuringSchedulingIgnoredDuringExecution:
        - { weight: 100, podAffinityTerm: {{ toJson $apart }} }
      {{- else }}
      requiredDuringSchedulingIgnoredDuringExecution:
        - {{ toJson $apart }}
      {{- end }}
  {{- end }}
  {{- with $server.topologySpreadConstraints }}
  topologySpreadConstraints: {{ toYaml . | nindent 4 }}
  {{- end }}
  initContainers:
    # Holds the server back while a recovery lets only another pod start. "kubernetes recover" works on the volumes here.
    - name: gate
      {{- include "strongroom.server.container" . | nindent 6 }}
      resources: {{ $server.resources | default dict | toJson }}
      command:
        - node
        - -e
        - |
          const { POD_NAME, ONLY_POD = POD_NAME } = process.env;
          process.on("SIGTERM", () => process.exit(1));
          if (ONLY_POD !== POD_NAME) setInterval(() => {}, 1e6, console.log("This pod waits for: strongroom kubernetes recover"));
      env:
        - name: POD_NAME
          valueFrom: { fieldRef: { fieldPath: metadata.name } }
        - name: ONLY_POD
          valueFrom: { secretKeyRef: { name: {{ include "strongroom.fullname" . }}-state, key: only-pod, optional: true } }
      volumeMounts:
        - { name: data, mountPath: /var/lib/strongroom }
        - { name: tmp, mountPath: /tmp }
        {{- if $server.auditStorage.enabled }}
        - { name: audit, mountPath: /var/log/strongroom }
        {{- end }}
  containers:
    - name: strongroom
      {{- include "strongroom.server.container" . | nindent 6 }}
      resources: {{ $server.resources | default dict | toJson }}
      args: [server, -config=/etc/strongroom]
      env:
        - name: POD_NAME
          valueFrom: { fieldRef: { fieldPath: metadata.name } }
        - name: STRONGROOM_POD_NAMESPACE
          valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
        - name: VAULT_RAFT_NODE_ID
          value: $(POD_NAME)
        - name: VAULT_API_ADDR
          value: {{ include "strongroom.apiAddress" (dict "root" . "pod" "$(POD_NAME)") | quote }}
        - name: VAULT_CLUSTER_ADDR
          value: {{ $server.ha.clusterAddr | default (printf "%s:8201" (include "strongroom.host" (dict "root" . "pod" "$(POD_NAME)"))) | quote }}
        # For commands in the pod. A token that one stores stays in memory.
        - { name: HOME, value: /home/strongroom }
        - { name: XDG_CACHE_HOME, value: /tmp/cache }
        - name: VAULT_ADDR
          value: {{ include "strongroom.scheme" . }}://127.0.0.1:8200
        {{- if not .Values.global.tlsDisable }}
        # A transit seal reads the variables that begin with VAULT_ too, but not these.
        - name: STRONGROOM_CACERT
          value: /etc/strongroom-tls/ca.crt
        - name: STRONGROOM_TLS_SERVER_NAME
          value: {{ include "strongroom.fullname" . }}.{{ .Release.Namespace }}.svc
        {{- end }}
        {{- range $name, $value := $server.extraEnvironmentVars }}
        - name: {{ quote $name }}
          value: {{ $value | quote }}
        {{- end }}
        {{- range $server.extraSecretEnvironmentVars }}
        - name: {{ quote .envName }}
          valueFrom: { secretKeyRef: { name: {{ quote .secretName }}, key: {{ quote .secretKey }} } }
        {{- end }}
      ports:
        - { name: https, containerPort: 8200 }
        - { name: cluster, containerPort: 8201 }
        - { name: grpc, containerPort: 8202 }
      {{- with int $server.preStopSleepSeconds }}
      {{- /* The API server refuses a sleep that is longer than the grace period. */}}
      {{- $seconds := min . (div (int $server.terminationGracePeriodSeconds) 2) | max 1 }}
      lifecycle: {{ include "strongroom.preStop" (dict "root" $ "seconds" $seconds) | nindent 8 }}
      {{- end }}
      startupProbe:
        {{- include "strongroom.alive" . | nindent 8 }}
        periodSeconds: 2
        # A starting node checks its whole table before it listens.
        failureThreshold: 300
      # A sealed node is alive: a restart would not unseal it.
      livenessProbe:
        {{- include "strongroom.alive" . | nindent 8 }}
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
      # Every unsealed node that reaches a leader serves all requests.
      readinessProbe:
        httpGet: { path: /v1/sys/health, port: https, scheme: {{ include "strongroom.scheme" . | upper }} }
        periodSeconds: 5
        timeoutSeconds: 3
      volumeMounts:
        - { name: data, mountPath: /var/lib/strongroom }
        - { name: config, mountPath: /etc/strongroom/strongroom.hcl, subPath: strongroom.hcl, readOnly: true }
        - { name: config, mountPath: /etc/strongroom/pod.hcl, subPathExpr: $(POD_NAME).hcl, readOnly: true }
        - { name: join, mountPath: /etc/strongroom-join, readOnly: true }
        - { name: home, mountPath: /home/strongroom }
        - { name: tmp, mountPath: /tmp }
        {{- if not .Values.global.tlsDisable }}
        - { name: tls, mountPath: /etc/strongroom-tls, readOnly: true }
        {{- end }}
        {{- if $server.auditStorage.enabled }}
        - { name: audit, mountPath: /var/log/strongroom }
        {{- end }}
        {{- if $server.backupStorage.claimName }}
        - { name: backups, mountPath: /var/backups/strongroom }
        {{- end }}
        {{- if include "strongroom.backupsSecret" . }}
        - { name: backups-key, mountPath: /etc/strongroom-backups, readOnly: true }
        {{- end }}
        {{- if include "strongroom.setsItselfUp" . }}
        - { name: set-up, mountPath: /etc/strongroom-set-up, readOnly: true }
        {{- end }}
        {{- if $server.plugins }}
        - { name: plugin-directory, mountPath: /usr/local/libexec/strongroom, readOnly: true }
        {{- end }}
        {{- with $server.volumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - name: config
      configMap: { name: {{ include "strongroom.fullname" . }}-config }
    - name: join
      secret: { secretName: {{ include "strongroom.joinSecret" . | quote }}, optional: true, defaultMode: 0440 }
    - name: home
      emptyDir: { medium: Memory, sizeLimit: 1Mi }
    - name: tmp
      emptyDir: {}
    {{- if not .Values.global.tlsDisable }}
    - name: tls
      secret: { secretName: {{ include "strongroom.tlsSecret" . | quote }}, defaultMode: 0440 }
    {{- end }}
    {{- with $server.backupStorage.claimName }}
    - name: backups
      persistentVolumeClaim: { claimName: {{ quote . }} }
    {{- end }}
    {{- with include "strongroom.backupsSecret" . }}
    {{- /* Optional, because a missing Secret must stop the backups and not the pods. */}}
    - name: backups-key
      secret: { secretName: {{ quote . }}, optional: true, defaultMode: 0440 }
    {{- end }}
    {{- if include "strongroom.setsItselfUp" . }}
    - name: set-up
      secret: { secretName: {{ include "strongroom.fullname" . }}-state, optional: true, items: [{ key: was-ready, path: join.required }] }
    {{- end }}
    {{- with $server.plugins }}
    - name: plugin-directory
      {{- toYaml . | nindent 6 }}
    {{- end }}
    {{- with $server.volumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end -}}
