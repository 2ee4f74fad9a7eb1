# The names are those of Vault's chart where both have the same setting.
# values.schema.json refuses all others.
global:
  # Serve plain HTTP. Only for a mesh that encrypts all traffic.
  tlsDisable: false
  # Leave the user and group ids to OpenShift.
  openshift: false
  # The DNS domain of the Kubernetes cluster, for the certificate.
  clusterDomain: cluster.local
  # The address of a Strongroom outside this release, for the parts below. It replaces the server.
  externalVaultAddr: ""
  # The secret with ca.crt of that address. Default: the authorities of the system.
  externalCaSecretName: ""

# The name of the server's objects. Default: the release's name, followed by -strongroom unless it contains that.
fullnameOverride: ""

server:
  image:
    repository: strongroom
    tag: ""            # default: the chart's appVersion
    pullPolicy: IfNotPresent
  imagePullSecrets: []

  ha:
    # An odd number. The cluster works while a majority of its nodes is up.
    replicas: 3
    disruptionBudget:
      enabled: true
      # Default: as many as the cluster can lose.
      maxUnavailable: null
    # Whether pod 0 may start a new cluster. It does so only with an empty volume, and while no other pod answers as
    # initialized. Set this to false once the cluster is initialized: with key shares, pod 0 then always waits for a join
    # token. The change replaces no pod.
    bootstrap: true
    # The secret with a join token for each new pod, under the pod's name. Not needed with a seal stanza.
    joinSecretName: strongroom-join
    # For a second site: the pods join another cluster as permanent non-voters.
    nonVoter: false
    # The members of that cluster, with the keys of retry_join. Not needed with join tokens.
    # - { leader_api_addr: "https://strongroom.example.com:8200", leader_ca_cert_file: /etc/main-site/ca.crt }
    retryJoin: []
    # The addresses at which other sites reach a pod, such as https://$(POD_NAME).west.example.com:8200 and
    # $(POD_NAME).west.example.com:8201. Default: those of the headless service.
    apiAddr: ""
    clusterAddr: ""

  # The backup from which pod 0 starts if its volume is empty and no other pod is initialized, with the keys of the
  # restore block. Give a bucket's credentials through extraSecretEnvironmentVars or the service account.
  restore: {}
  # restore: { storage_type: aws-s3, aws_s3_bucket: backups, aws_s3_region: eu-west-1, path_prefix: strongroom }
  # restore: { storage_type: local, path_prefix: /var/backups/strongroom }

  # How pods join and unseal themselves: a seal stanza as in Vault's configuration. Without it, new pods need join tokens, and
  # restarted pods wait for key shares.
  seal: ""
  # seal: |
  #   seal "awskms" {
  #     region     = "eu-central-1"
  #     kms_key_id = "alias/strongroom"
  #   }

  # More configuration, added to what the chart writes.
  extraConfig: ""

  # A secret of the type kubernetes.io/tls, with ca.crt. The certificate must name SERVICE.NAMESPACE.svc and
  # *.SERVICE-internal.NAMESPACE.svc. Without a secret, the chart creates one, SERVICE-tls, with a CA and a certificate for
  # this many days. To replace these, delete the secret and upgrade the release.
  tls:
    secretName: ""
    days: 3650
    # Let cert-manager issue the certificate. Tools that run "helm template" need this or secretName, because each run
    # would create another CA. Without an issuer, the chart adds one with a CA of its own.
    certManager:
      enabled: false
      issuerRef: {}    # { kind: ClusterIssuer, name: company }

  # Serves the web console at /ui/.
  ui: true

  # Default: one a core, as far as the memory limit allows. The limit below allows two.
  workers: null
  resources:
    requests: { cpu: 500m, memory: 1Gi }
    limits: { memory: 1536Mi }

  dataStorage:
    size: 10Gi
    storageClass: null
    accessMode: ReadWriteOnce
    annotations: {}
  # A volume for audit devices of the type file, at /var/log/strongroom.
  auditStorage:
    enabled: false
    size: 10Gi
    storageClass: null
    accessMode: ReadWriteOnce
    annotations: {}
  # An existing claim that all pods mount at /var/backups/strongroom, for scheduled backups and for restore. The leader
  # writes the backups, so it must be ReadWriteMany.
  backupStorage:
    claimName: ""

  # Whether two pods may share a machine: required (never), preferred or none.
  podAntiAffinity: required
  # Replaces that rule. An empty string or null removes it.
  affinity: {}
  topologySpreadConstraints: []
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  terminationGracePeriodSeconds: 30
  # How long a stopping pod goes on serving, until Kubernetes no longer routes to it.
  preStopSleepSeconds: 5
  # These replace the chart's security contexts.
  statefulSet:
    securityContext:
      pod: {}
      container: {}
  # With RollingUpdate, the next pod is replaced when the last one is unsealed and ready.
  updateStrategyType: RollingUpdate

  annotations: {}
  extraLabels: {}
  extraEnvironmentVars: {}
  # - { envName: AWS_SECRET_ACCESS_KEY, secretName: kms, secretKey: secret }
  extraSecretEnvironmentVars: []
  volumes: []
  volumeMounts: []

  service:
    type: ClusterIP
    annotations: {}
  # An Ingress for HTTPS. Its controller must speak TLS to the pods, which usually takes an annotation.
  ingress:
    enabled: false
    ingressClassName: ""
    annotations: {}
    hosts: []          # - { host: strongroom.example.com, paths: [/] }
    tls: []
  serviceAccount:
    create: true
    name: ""           # default: the release's name
    annotations: {}
  # Let the service account review tokens and read namespaces and service accounts, for the kubernetes auth method.
  authDelegator:
    enabled: false
  # Admit other pods only to the ports for clients.
  networkPolicy:
    enabled: false

# Keeps Secrets current from ExternalSecret objects.
controller:
  enabled: false
  replicas: 2
  # Install the CustomResourceDefinitions that the cluster lacks. The chart never changes or deletes one.
  installCRDs: true
  # Serve only stores of this class, to run beside external-secrets.
  controllerClass: ""
  # Serve only this namespace, with a Role in place of a ClusterRole.
  watchNamespace: ""
  # Serve only the objects of these namespaces, and leave the others to another controller. Default: all.
  onlyNamespaces: []
  # Let the roles view, edit and admin of Kubernetes read and write the kinds that are served. With null, a new controller
  # gets this unless it has a watchNamespace, and an upgrade keeps what the release has.
  aggregateRoles: null
  # Let the controller create tokens of service accounts, which stores with a serviceAccountRef log in with.
  serviceAccountTokens:
    enabled: true
    names: []          # default: all accounts
  # ExternalSecrets, their stores, and VaultDynamicSecrets. Turn this off to serve only SealedSecrets.
  externalSecrets:
    enabled: true
  # Further kinds, and the provider openBao. Beside external-secrets, read docs/guides/kubernetes/move.md first.
  clusterExternalSecrets:
    enabled: false
  pushSecrets:
    enabled: false
  passwordGenerator:
    enabled: false
  openBaoProvider:
    enabled: false
  # Allow the annotation strongroom.io/restart, which needs the right to patch workloads.
  restartWorkloads: true
  # Also open SealedSecrets, with a key in transit. The controller logs in with its service account and this role.
  sealedSecrets:
    enabled: false
    key: transit/sealed-secrets
    role: sealed-secrets
    authMount: kubernetes
    # The groups that may run kubeseal against this controller.
    groups: ["system:authenticated"]
  resources:
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 512Mi }
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  # For the pods and their container.
  annotations: {}
  extraLabels: {}
  volumes: []
  volumeMounts: []
  extraArgs: []

# Adds the agent to pods with vault.hashicorp.com annotations. Needs Kubernetes 1.29.
injector:
  enabled: false
  replicas: 2
  authPath: auth/kubernetes
  # While no replica answers, Ignore admits annotated pods without their agent, and Fail refuses them. Pods with the label
  # strongroom.io/inject: "true" are always refused then.
  failurePolicy: Ignore
  namespaceSelector: {}
  # Use the network of the machine, for an API server that cannot reach pods. Both ports must be free there.
  hostNetwork: false
  port: 8443
  metricsPort: 8080
  # The resources of agents whose annotations name none: cpuRequest, cpuLimit, memRequest, memLimit, ephemeralRequest and
  # ephemeralLimit. "" sets none.
  agentDefaults: {}    # { cpuRequest: 25m, cpuLimit: 500m, memRequest: 96Mi, memLimit: 256Mi }
  resources:
    requests: { cpu: 50m, memory: 96Mi }
    limits: { memory: 256Mi }
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  # For the pods and their container.
  annotations: {}
  extraLabels: {}
  volumes: []
  volumeMounts: []
  extraArgs: []

# The provider for the Secrets Store CSI driver, which must be installed. Its socket is a hostPath that belongs to root, so
# its namespace must allow privileged Pod Security. In all else the pods are restricted.
csi:
  enabled: false
  namespace: ""        # default: the release's
  # The name that a SecretProviderClass gives as its provider.
  provider: vault
  providersDir: /var/run/secrets-store-csi-providers
  authMount: kubernetes
  # Only for a driver without tokenRequests: let the provider create tokens of all service accounts.
  requestTokens: false
  resources:
    requests: { cpu: 25m, memory: 96Mi }
    limits: { memory: 256Mi }
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  # For the pods and their container.
  annotations: {}
  extraLabels: {}
  volumes: []
  volumeMounts: []
  extraArgs: []

# The KMS v2 plugin, on the machines of the control plane. It must not depend on this Kubernetes cluster, so it needs
# global.externalVaultAddr, and reads its credentials from the host. Pod Security is as for csi.
kms:
  enabled: false
  namespace: ""        # default: the release's
  key: transit/kubernetes
  # The host's folder for kms.sock, which the API server must mount too.
  socketDir: /run/strongroom
  # The host's folder with the CA and the credentials. The pod mounts it at /etc/strongroom-kms.
  credentialsDir: /etc/strongroom-kms
  # The address of the probes and metrics, in the network of the machine. The ServiceMonitor needs ":8209".
  healthAddress: 127.0.0.1:8209
  resources:
    requests: { cpu: 25m, memory: 96Mi }
    limits: { memory: 256Mi }
  nodeSelector: { node-role.kubernetes.io/control-plane: "" }
  tolerations: [{ operator: Exists }]
  priorityClassName: system-node-critical
  # For the pods and their container.
  annotations: {}
  extraLabels: {}
  volumes: []
  volumeMounts: []
  # The flags for the CA and the login.
  # [-method=cert, -ca-cert=/etc/strongroom-kms/ca.crt, -client-cert=/etc/strongroom-kms/tls.crt, -client-key=/etc/strongroom-kms/tls.key]
  extraArgs: []

serverTelemetry:
  # For the Prometheus operator, with the server and the parts. Metrics are then served without a token.
  serviceMonitor:
    enabled: false
    interval: 30s
    scrapeTimeout: 10s
    selectors: {}      # labels that the operator selects monitors by
