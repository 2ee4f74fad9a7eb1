{{- if not .Values.global.externalVaultAddr }}
{{- $server := .Values.server }}
{{- $former := include "strongroom.defaultName" . }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $former }}
{{- if and (ne $former (include "strongroom.fullname" .)) (eq (dig "metadata" "labels" "app.kubernetes.io/instance" "" $running) .Release.Name) }}
{{- fail (printf "fullnameOverride would replace the StatefulSet %s by one with empty volumes: remove the value" $former) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "strongroom.fullname" . }}
  labels: {{ include "strongroom.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "strongroom.fullname" . }}-internal
  replicas: {{ $server.ha.replicas }}
  # All pods start at once, because a pod is ready only when the cluster is unsealed.
  podManagementPolicy: Parallel
  updateStrategy:
    type: {{ $server.updateStrategyType }}
  selector:
    matchLabels: {{ include "strongroom.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "strongroom.labels" . | nindent 8 }}
        {{- with $server.extraLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/config: {{ include "strongroom.config" . | sha256sum }}
        {{- with $server.annotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "strongroom.serviceAccount" . }}
      terminationGracePeriodSeconds: {{ $server.terminationGracePeriodSeconds }}
      {{- with $server.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with $server.imagePullSecrets }}
      imagePullSecrets: {{ toYaml . | nindent 8 }}
      {{- end }}
      {{- with $server.statefulSet.securityContext.pod }}
      securityContext: {{ toYaml . | nindent 8 }}
      {{- else }}
      securityContext: {{ include "strongroom.podSecurity" . | nindent 8 }}
      {{- end }}
      {{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "strongroom.selector" . | fromYaml)) }}
      {{- if $server.affinity }}
      affinity: {{ toYaml $server.affinity | nindent 8 }}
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
      topologySpreadConstraints: {{ toYaml . | nindent 8 }}
      {{- end }}
      {{- with $server.nodeSelector }}
      nodeSelector: {{ toYaml . | nindent 8 }}
      {{- end }}
      {{- with $server.tolerations }}
      tolerations: {{ toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: strongroom
          image: {{ include "strongroom.image" . | quote }}
          imagePullPolicy: {{ $server.image.pullPolicy }}
          args:
            - server
            - -config=/etc/strongroom/strongroom.hcl
            - -config=/etc/strongroom/$(POD_NAME).hcl
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: VAULT_RAFT_NODE_ID
              value: $(POD_NAME)
            - name: VAULT_API_ADDR
              value: {{ include "strongroom.apiAddress" (dict "root" . "pod" "$(POD_NAME)") }}
            - name: VAULT_CLUSTER_ADDR
              value: {{ $server.ha.clusterAddr | default (printf "%s:8201" (include "strongroom.host" (dict "root" . "pod" "$(POD_NAME)"))) }}
            # For commands in the pod.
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
            - name: {{ $name }}
              value: {{ $value | quote }}
            {{- end }}
            {{- range $server.extraSecretEnvironmentVars }}
            - name: {{ .envName }}
              valueFrom: { secretKeyRef: { name: {{ .secretName }}, key: {{ .secretKey }} } }
            {{- end }}
          ports:
            - { name: https, containerPort: 8200 }
            - { name: cluster, containerPort: 8201 }
            - { name: grpc, containerPort: 8202 }
          {{- with $server.statefulSet.securityContext.container }}
          securityContext: {{ toYaml . | nindent 12 }}
          {{- else }}
          securityContext: {{ include "strongroom.containerSecurity" . | nindent 12 }}
          {{- end }}
          {{- with int $server.preStopSleepSeconds }}
          {{- /* The API server refuses a sleep that is longer than the grace period. */}}
          {{- $seconds := min . (div (int $server.terminationGracePeriodSeconds) 2) | max 1 }}
          lifecycle: {{ include "strongroom.preStop" (dict "root" $ "seconds" $seconds) | nindent 12 }}
          {{- end }}
          {{- with $server.resources }}
          resources: {{ toYaml . | nindent 12 }}
          {{- end }}
          startupProbe:
            {{- include "strongroom.alive" . | nindent 12 }}
            periodSeconds: 2
            # A starting node checks its whole table before it listens.
            failureThreshold: 300
          # A sealed node is alive: a restart would not unseal it.
          livenessProbe:
            {{- include "strongroom.alive" . | nindent 12 }}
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
            - { name: config, mountPath: /etc/strongroom, readOnly: true }
            - { name: join, mountPath: /etc/strongroom-join, readOnly: true }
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
            {{- with $server.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap: { name: {{ include "strongroom.fullname" . }}-config }
        - name: join
          secret: { secretName: {{ $server.ha.joinSecretName }}, optional: true, defaultMode: 0440 }
        - name: tmp
          emptyDir: {}
        {{- if not .Values.global.tlsDisable }}
        - name: tls
          secret: { secretName: {{ include "strongroom.tlsSecret" . }}, defaultMode: 0440 }
        {{- end }}
        {{- with $server.backupStorage.claimName }}
        - name: backups
          persistentVolumeClaim: { claimName: {{ . }} }
        {{- end }}
        {{- with $server.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    {{- include "strongroom.volumeClaim" (dict "name" "data" "storage" $server.dataStorage) | nindent 4 }}
    {{- if $server.auditStorage.enabled }}
    {{- include "strongroom.volumeClaim" (dict "name" "audit" "storage" $server.auditStorage) | nindent 4 }}
    {{- end }}
{{- end }}
