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
    # The image of the server and of all parts.
    repository: strongroom
    # The image's tag. Default: the chart's appVersion.
    tag: ""
    # Says when a machine pulls the image.
    pullPolicy: IfNotPresent
  # The secrets for a private registry.
  imagePullSecrets: []

  ha:
    # The number of nodes, an odd one. The cluster works while a majority of them is up. Change it with `strongroom
    # kubernetes scale`, and then here. The chart refuses a number that drops a member, except 0, which stops all pods.
    replicas: 3
    # Adds a ValidatingAdmissionPolicy that refuses fewer replicas also from `helm rollback`, `helm template` and `kubectl
    # scale`. It needs Kubernetes 1.30, and an installer with rights in the whole cluster. With null it is added if
    # server.authDelegator or the injector is on, which need such rights too.
    admissionPolicy: null
    disruptionBudget:
      # Adds a PodDisruptionBudget, so that evictions leave a majority.
      enabled: true
      # The number of pods that may be evicted at once. Default: as many as the cluster can lose.
      maxUnavailable: null
    # Whether pod 0 may start a new cluster. It does so only with an empty volume, and while no other pod answers as
    # initialized. Set this to false once the cluster is initialized: with key shares, pod 0 then always waits for a join
    # token. The change replaces no pod.
    bootstrap: true
    # The secret with a join token for each new pod, under the pod's name. Not needed with a seal stanza. Default:
    # SERVICE-join.
    joinSecretName: ""
    # For a second site: the pods join another cluster as permanent non-voters.
    nonVoter: false
    # The members of that cluster, with the keys of retry_join. Not needed with join tokens. An example of an item: `{
    # leader_api_addr: "https://strongroom.example.com:8200", leader_ca_cert_file: /etc/main-site/ca.crt }`
    retryJoin: []
    # The URL at which other sites reach a pod, such as `https://$(POD_NAME).west.example.com:8200`. Default: that of
    # the headless service.
    apiAddr: ""
    # The address at which nodes of other sites reach a pod, such as `$(POD_NAME).west.example.com:8201`. Default: that
    # of the headless service.
    clusterAddr: ""

  backups:
    # The folder for the backups, the archived log and the audit records, as `s3://BUCKET/FOLDER`. It sets the schedule
    # main, also in a release that runs. While it has backups, pod 0 starts no new cluster. A change replaces the pods.
    bucket: ""
    # A secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. The pods follow its changes. Default: the
    # identity of the pods' service account.
    secretName: ""
    # The bucket's region. Default: the region that the store names.
    region: ""
    # The address of the store, if it is not AWS.
    endpoint: ""
    # Names the bucket in the path, not in the host name.
    forcePathStyle: false
    # The store's CA in PEM. Default: the authorities of the system.
    caCertificate: ""
    # Asks the store to encrypt each file with AES256.
    serverSideEncryption: false
    # Asks the store to encrypt each file with this KMS key.
    kmsKey: ""
    # The time between two backups.
    interval: 1h
    # The number of backups to keep.
    retain: 48
    # How far back a restore can stop at any moment. 0 archives no log.
    logWindow: 24h
    # Lets pod 0 start an empty cluster beside earlier backups. It is the time of the newest one, which the refusal
    # names, so it does not cover those of the new cluster.
    beginAnew: ""

  # The backup from which pod 0 starts if its volume is empty and no other pod is initialized, with the keys of the
  # restore block. `{ from_backups: true }` takes the bucket of server.backups. Give the credentials of another bucket
  # through extraSecretEnvironmentVars or the service account.
  restore: {}
  # restore: { storage_type: aws-s3, aws_s3_bucket: backups, aws_s3_region: eu-west-1, path_prefix: strongroom }
  # restore: { storage_type: local, path_prefix: /var/backups/strongroom, until: "2026-01-02T14:02:30Z" }

  # How pods join and unseal themselves: a seal stanza as in Vault's configuration. Without it, new pods need join tokens, and
  # restarted pods wait for key shares.
  seal: ""
  # seal: |
  #   seal "awskms" {
  #     region     = "eu-central-1"
  #     kms_key_id = "alias/strongroom"
  #   }

  # More configuration, added to what the chart writes. A change replaces the pods.
  extraConfig: ""

  tls:
    # A secret of the type kubernetes.io/tls, with ca.crt. The certificate must name `SERVICE.NAMESPACE.svc` and
    # `*.SERVICE-internal.NAMESPACE.svc`. Pods reload it. Without a secret, a Job creates SERVICE-tls, and keeps the
    # CA's key in SERVICE-tls-ca, which no pod mounts. `strongroom kubernetes renew-certificate` replaces either.
    secretName: ""
    # The lifetime of the certificate that the Job creates. It issues a new one under the same CA if the lifetime
    # or the names have changed, and a CronJob does so once less than a third is left. The CA lasts twice as long, and at
    # least 20 years. Safari needs 825 days or less. With cert-manager, this is the lifetime of the CA that the chart adds.
    days: 3650
    # Lets an upgrade change the CA at once. Clients then fail until they have the new one.
    allowNewCA: false
    certManager:
      # Lets cert-manager issue and renew the certificate.
      enabled: false
      # An issuer that supplies ca.crt, such as `{ kind: ClusterIssuer, name: company }`. Without one, the chart adds an
      # issuer with a CA of its own.
      issuerRef: {}
      # Gives that issuer the CA in SERVICE-tls-ca, for a release that has begun without cert-manager.
      keepCA: false

  # Serves the web console at /ui/.
  ui: true

  # The number of threads that serve requests. Default: one a core, as far as the memory limit allows. The default limit
  # allows two.
  workers: null
  resources:
    # The resources that the container reserves.
    requests: { cpu: 500m, memory: 1Gi }
    # The most that the container may use.
    limits: { memory: 1536Mi }
  # The resources of the containers of the chart's Jobs and its CronJob. Default: `{ requests: { cpu: 25m, memory: 96Mi },
  # limits: { cpu: 1, memory: 256Mi } }`
  jobResources: null

  dataStorage:
    # The size of each pod's data volume. Change it with `strongroom kubernetes volumes`, and then here.
    size: 10Gi
    # The volume's StorageClass. Default: that of the Kubernetes cluster.
    storageClass: null
    # The access mode of the volume's claim.
    accessMode: ReadWriteOnce
    # Annotations of the volume's claim.
    annotations: {}
  auditStorage:
    # Gives each pod a volume for audit devices of the type file, at /var/log/strongroom. A release that runs gets it
    # with `strongroom kubernetes volumes`.
    enabled: false
    # The size of that volume.
    size: 10Gi
    # The volume's StorageClass. Default: that of the Kubernetes cluster.
    storageClass: null
    # The access mode of the volume's claim.
    accessMode: ReadWriteOnce
    # Annotations of the volume's claim.
    annotations: {}
  backupStorage:
    # An existing claim that all pods mount at /var/backups/strongroom, for scheduled backups and for restore. The
    # claim must be ReadWriteMany, and is lost with the namespace.
    claimName: ""

  # Whether two pods may share a machine: required (never), preferred or none.
  podAntiAffinity: required
  # Replaces that rule. An empty string or null removes it.
  affinity: {}
  # Rules that spread the pods, such as over zones.
  topologySpreadConstraints: []
  # The labels of the machines that may run the pods.
  nodeSelector: {}
  # The taints that the pods tolerate.
  tolerations: []
  # The PriorityClass of the pods.
  priorityClassName: ""
  # The time that a stopping pod gets before it is killed.
  terminationGracePeriodSeconds: 30
  # How long a stopping pod goes on serving, until Kubernetes no longer routes to it.
  preStopSleepSeconds: 5
  statefulSet:
    securityContext:
      # Replaces the chart's security context of the pods.
      pod: {}
      # Replaces the chart's security context of the container.
      container: {}
  # With RollingUpdate, a Job replaces each outdated pod while all others serve. With OnDelete, you run `strongroom
  # kubernetes restart`.
  updateStrategyType: RollingUpdate

  # Annotations of the pods.
  annotations: {}
  # More labels of the pods.
  extraLabels: {}
  # More variables of the server, by name.
  extraEnvironmentVars: {}
  # Variables from secrets. An example of an item: `{ envName: AWS_SECRET_ACCESS_KEY, secretName: kms, secretKey: secret
  # }`
  extraSecretEnvironmentVars: []
  # The source of a volume with the programs of plugins, which becomes the server's `plugin_directory`. An example:
  # `{ persistentVolumeClaim: { claimName: plugins } }`
  plugins: {}
  # More volumes of the pods, such as one with a company's CA.
  volumes: []
  # The container's mounts of those volumes.
  volumeMounts: []

  service:
    # The type of the Service for clients.
    type: ClusterIP
    # Annotations of that Service.
    annotations: {}
  ingress:
    # Adds an Ingress for HTTPS. Its controller must speak TLS to the pods, which usually takes an annotation.
    enabled: false
    # The class of the Ingress.
    ingressClassName: ""
    # Annotations of the Ingress.
    annotations: {}
    # The hosts of the Ingress. An example of an item: `{ host: strongroom.example.com, paths: [/] }`
    hosts: []
    # The `tls` entries of the Ingress.
    tls: []
  serviceAccount:
    # Creates the server's service account.
    create: true
    # The account's name. Default: the release's name.
    name: ""
    # Annotations of the account, such as a cloud's role for the seal.
    annotations: {}
  authDelegator:
    # Lets the service account review tokens and read namespaces and service accounts, for the kubernetes auth method.
    enabled: false
  networkPolicy:
    # Admits other pods only to the ports for clients.
    enabled: false

# Keeps Secrets current from ExternalSecret objects.
controller:
  # Installs the controller.
  enabled: false
  # The number of pods.
  replicas: 2
  # Lets a Job create the CustomResourceDefinitions that the cluster lacks. It never changes or deletes one.
  installCRDs: true
  # Serve only stores of this class, to run beside external-secrets.
  controllerClass: ""
  # Serve only this namespace, with a Role in place of a ClusterRole.
  watchNamespace: ""
  # Serve only the objects of these namespaces, and leave the others to another controller. Default: all.
  onlyNamespaces: []
  # Let the roles view, edit and admin of Kubernetes read and write the kinds that are served. With null, this is on
  # unless the controller has a watchNamespace.
  aggregateRoles: null
  serviceAccountTokens:
    # Lets the controller create tokens of service accounts, which stores with a serviceAccountRef log in with.
    enabled: true
    # Limits that to these accounts. Default: all.
    names: []
  externalSecrets:
    # Serves ExternalSecrets, their stores, and VaultDynamicSecrets. Turn this off to serve only SealedSecrets.
    enabled: true
  clusterExternalSecrets:
    # Also serves ClusterExternalSecrets. Beside external-secrets, read docs/guides/kubernetes/move.md before you turn
    # on this or the next three.
    enabled: false
  pushSecrets:
    # Also serves PushSecrets.
    enabled: false
  passwordGenerator:
    # Also serves the generator Password.
    enabled: false
  openBaoProvider:
    # Also serves stores with the provider openBao.
    enabled: false
  # Allow the annotation strongroom.io/restart, which needs the right to patch workloads.
  restartWorkloads: true
  sealedSecrets:
    # Also opens SealedSecrets, with a key in transit.
    enabled: false
    # That key, as MOUNT/NAME.
    key: transit/sealed-secrets
    # The role with which the controller's service account logs in.
    role: sealed-secrets
    # The mount of the kubernetes auth method for that login.
    authMount: kubernetes
    # The groups that may run kubeseal against this controller.
    groups: ["system:authenticated"]
  resources:
    # The resources that the container reserves.
    requests: { cpu: 50m, memory: 128Mi }
    # The most that the container may use.
    limits: { memory: 512Mi }
  # The labels of the machines that may run the pods.
  nodeSelector: {}
  # The taints that the pods tolerate.
  tolerations: []
  # The PriorityClass of the pods.
  priorityClassName: ""
  # Annotations of the pods.
  annotations: {}
  # More labels of the pods.
  extraLabels: {}
  # More volumes of the pods, such as one with a company's CA.
  volumes: []
  # The container's mounts of those volumes.
  volumeMounts: []
  # More flags of the command.
  extraArgs: []

# Adds the agent to pods with vault.hashicorp.com annotations. Needs Kubernetes 1.29.
injector:
  # Installs the injector.
  enabled: false
  # The number of pods.
  replicas: 2
  # The path of the auth method with which agents log in, unless an annotation names another.
  authPath: auth/kubernetes
  # While no replica answers, Ignore admits annotated pods without their agent, and Fail refuses them. Pods with the label
  # strongroom.io/inject: "true" are always refused then.
  failurePolicy: Ignore
  # Selects the namespaces whose pods the injector reviews. Default: all.
  namespaceSelector: {}
  # Uses the network of the machine, for an API server that cannot reach pods, as with some network plugins on EKS. Both
  # ports must be free there.
  hostNetwork: false
  # The port of the webhook.
  port: 8443
  # The port of the metrics.
  metricsPort: 8080
  # The resources of agents whose annotations name none: cpuRequest, cpuLimit, memRequest, memLimit, ephemeralRequest
  # and ephemeralLimit. "" sets none. An example: `{ cpuRequest: 25m, cpuLimit: 500m, memRequest: 96Mi, memLimit: 256Mi
  # }`
  agentDefaults: {}
  resources:
    # The resources that the container reserves.
    requests: { cpu: 50m, memory: 96Mi }
    # The most that the container may use.
    limits: { memory: 256Mi }
  # The labels of the machines that may run the pods.
  nodeSelector: {}
  # The taints that the pods tolerate.
  tolerations: []
  # The PriorityClass of the pods.
  priorityClassName: ""
  # Annotations of the pods.
  annotations: {}
  # More labels of the pods.
  extraLabels: {}
  # More volumes of the pods, such as one with a company's CA.
  volumes: []
  # The container's mounts of those volumes.
  volumeMounts: []
  # More flags of the command.
  extraArgs: []

# The provider for the Secrets Store CSI driver, which must be installed. Its socket is a hostPath that belongs to root, so
# its namespace must allow privileged Pod Security. In all else the pods are restricted.
csi:
  # Installs the provider on each machine.
  enabled: false
  # The namespace of its pods. Default: the release's.
  namespace: ""
  # The name that a SecretProviderClass gives as its provider.
  provider: vault
  # The host's folder in which the driver looks for the sockets of providers.
  providersDir: /var/run/secrets-store-csi-providers
  # The mount of the kubernetes auth method, unless a SecretProviderClass names another.
  authMount: kubernetes
  # Only for a driver without tokenRequests: let the provider create tokens of all service accounts.
  requestTokens: false
  resources:
    # The resources that the container reserves.
    requests: { cpu: 25m, memory: 96Mi }
    # The most that the container may use.
    limits: { memory: 256Mi }
  # The labels of the machines that may run the pods.
  nodeSelector: {}
  # The taints that the pods tolerate.
  tolerations: []
  # The PriorityClass of the pods.
  priorityClassName: ""
  # Annotations of the pods.
  annotations: {}
  # More labels of the pods.
  extraLabels: {}
  # More volumes of the pods, such as one with a company's CA.
  volumes: []
  # The container's mounts of those volumes.
  volumeMounts: []
  # More flags of the command.
  extraArgs: []

# The KMS v2 plugin, on the machines of the control plane. It must not depend on this Kubernetes cluster, so it needs
# global.externalVaultAddr, and reads its credentials from the host. Pod Security is as for csi.
kms:
  # Installs the plugin.
  enabled: false
  # The namespace of its pods. Default: the release's.
  namespace: ""
  # The transit key, as MOUNT/NAME.
  key: transit/kubernetes
  # The host's folder for kms.sock, which the API server must mount too.
  socketDir: /run/strongroom
  # The host's folder with the CA and the credentials. The pod mounts it at /etc/strongroom-kms.
  credentialsDir: /etc/strongroom-kms
  # The address of the probes and metrics, in the network of the machine. The ServiceMonitor needs ":8209".
  healthAddress: 127.0.0.1:8209
  resources:
    # The resources that the container reserves.
    requests: { cpu: 25m, memory: 96Mi }
    # The most that the container may use.
    limits: { memory: 256Mi }
  # The labels of the machines that may run the pods.
  nodeSelector: { node-role.kubernetes.io/control-plane: "" }
  # The taints that the pods tolerate.
  tolerations: [{ operator: Exists }]
  # The PriorityClass of the pods.
  priorityClassName: system-node-critical
  # Annotations of the pods.
  annotations: {}
  # More labels of the pods.
  extraLabels: {}
  # More volumes of the pods, such as one with a company's CA.
  volumes: []
  # The container's mounts of those volumes.
  volumeMounts: []
  # More flags of the command, which needs those for the CA and the login. An example: `[-method=cert,
  # -ca-cert=/etc/strongroom-kms/ca.crt, -client-cert=/etc/strongroom-kms/tls.crt,
  # -client-key=/etc/strongroom-kms/tls.key]`
  extraArgs: []

serverTelemetry:
  serviceMonitor:
    # Lets the Prometheus operator collect the metrics of the server and the parts. Metrics are then served without a
    # token.
    enabled: false
    # The time between two scrapes.
    interval: 30s
    # The time limit of a scrape.
    scrapeTimeout: 10s
    # The labels by which the operator selects monitors.
    selectors: {}
