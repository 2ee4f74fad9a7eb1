/** The description of each key that the parsers of this folder read. A test compares the two. */
import type { BlockDescription } from "@strongroom/hcl/config";

const TEMPLATES = 'Accepts `{{ GetPrivateIP }}`, `{{ GetPublicIP }}` and `{{ GetInterfaceIP "eth0" }}`.';

const BUCKET_KEYS: BlockDescription["keys"] = {
  aws_s3_bucket: "The bucket, which is required for S3.",
  aws_s3_region: ["The bucket's region.", "the region that the store names"],
  aws_s3_endpoint: "The address of another store with the API of S3.",
  aws_s3_disable_tls: ["Uses plain HTTP.", "`false`"],
  aws_s3_force_path_style: ["Puts the bucket into the path of URLs, not into the host.", "`false`"],
  aws_s3_ca_certificate: ["The store's CA in PEM.", "the system's authorities"],
  aws_access_key_id: ["The id of an access key.", "the environment's, or the machine's role"],
  aws_secret_access_key: "The secret of that key.",
  aws_session_token: "The session token of a temporary key.",
  credentials_directory:
    "A folder with the files `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and optionally `AWS_SESSION_TOKEN`, in place of those three keys.",
};

export const SERVER_BLOCKS: readonly BlockDescription[] = [
  {
    path: "",
    title: "Top level",
    keys: {
      api_addr: [
        `The URL at which clients and other nodes reach this node's HTTPS listener. ${TEMPLATES}`,
        "from the first listener",
      ],
      cluster_addr: [
        `The \`host:port\` at which other nodes reach this node. After a change the node tells the others; change one node at a time. ${TEMPLATES}`,
        "from `cluster_address`, or else the host of `api_addr`",
      ],
      cluster_name: ["The cluster's name, which `operator init` stores.", "random"],
      join: "A join token. It is used only if the data directory is empty, and the server ends if it is refused.",
      join_file:
        "A file with the join token. A new node waits until the cluster accepts the token; a member does not need the file.",
      begin_anew:
        "Lets `init` create a cluster although a store that the configuration schedules has backups. It is the time of the newest one, which the refusal names.",
      workers: [
        "The number of threads that serve requests, up to 256. It is 1 where threads cannot share a port.",
        "one for each core, within the memory limit",
      ],
      default_lease_ttl: [
        "The lifetime of tokens and leases, for mounts without their own. Use the same value on all nodes.",
        "`768h`",
      ],
      max_lease_ttl: [
        "Their longest lifetime with renewals, for mounts without their own. Use the same value on all nodes.",
        "`768h`",
      ],
      default_max_request_duration: [
        "The time limit of a request, for listeners without `max_request_duration`.",
        "`90s`",
      ],
      log_level: ["`trace`, `debug`, `info`, `notice`, `warn` or `error`.", "`info`"],
      log_format: ["`standard` or `json`.", "`standard`"],
      pid_file: "A file that gets the process id after the start.",
      plugin_directory: [
        "The directory with the programs of plugins. Each node needs the same files.",
        "`/usr/local/libexec/strongroom`",
      ],
      ui: ["Serves the web console at `/ui/`.", "`false`"],
      telemetry:
        "A block whose settings for Prometheus are accepted. Other sinks are ignored: Prometheus reads `/v1/sys/metrics`.",
      grpc_listener: "A listener for gRPC, with the keys of `listener` and the default port 8202. It can be repeated.",
      backend: "An old name of the block `storage`.",
    },
  },
  {
    path: "storage",
    title: '`storage "raft"`',
    about: "This block is required, and `raft` is the only type.",
    keys: {
      path: "The data directory, which is created with mode 0700. Required.",
      node_id: ["The node's name, unique in the cluster.", "the host's name"],
      heartbeat_interval: ["The time between a leader's heartbeats, at least `10ms`.", "`50ms`"],
      election_timeout: [
        "The silence of the leader after which the others elect another: at least four heartbeats, at most `60s`.",
        "`300ms`",
      ],
      min_free_bytes: [
        "The free space below which the disk counts as nearly full. Audit records and backups leave a multiple of it. A quarter of it is the reserve, and 0 disables all this. On a disk below 2.5 GiB the default is a tenth of the disk, but at least 96 MiB or a quarter of the disk.",
        "256 MiB",
      ],
      retry_join_as_non_voter: ["Joins the cluster as a permanent non-voter, also with a join token.", "`false`"],
      max_entry_size: ["Accepted for Vault's files. A row never has more than 1 MiB.", "1 MiB"],
    },
  },
  {
    path: "storage.retry_join",
    title: "`retry_join`",
    about: "This block of the storage names a member that a new node asks for admission. It can be repeated.",
    keys: {
      leader_api_addr: "The URL of a member's API, or a DNS name that leads to several members. Required.",
      leader_ca_cert_file: ["The file with the CA of that listener.", "the system's authorities"],
      leader_ca_cert: "That CA in PEM, in place of a file.",
      leader_client_cert_file: "The file with a client certificate, for a listener that requires one.",
      leader_client_cert: "That certificate in PEM, in place of a file.",
      leader_client_key_file: "The file with the key of the client certificate.",
      leader_client_key: "That key in PEM, in place of a file.",
      leader_tls_servername: ["The name in the listener's certificate.", "the host of the URL"],
    },
  },
  {
    path: "storage.restore",
    title: "`restore`",
    about:
      "This block of the storage names the backup that an empty first node restores at its start. It needs one of `file`, `storage_type` and `from_backups`.",
    keys: {
      file: "The path of one snapshot. It excludes the keys for a folder or a bucket.",
      storage_type: "`local` or `aws-s3`.",
      from_backups: ["Takes the bucket and its credentials from the `backups` block.", "`false`"],
      path_prefix: "The folder, on the disk or in the bucket.",
      backup: ["The name of a file in the folder, which is restored without the archived log.", "the newest moment"],
      timeline: ["The timeline to restore, as `snapshot list` shows it.", "the one that has replaced all others"],
      until: ["Leaves out the writes after this time, such as `2026-01-02T14:02:30Z`.", "the newest moment"],
      file_prefix:
        "Limits the search for the newest backup to names with this beginning. Set it if several clusters share the folder.",
      hold: ["Has no effect: every restored cluster starts on hold.", "`true`"],
      accept_unsigned: ["Accepts a snapshot of a stopped node, which has no signature.", "`false`"],
      ...BUCKET_KEYS,
    },
  },
  {
    path: "listener",
    title: '`listener "tcp"`',
    about: "At least one `listener` is required, for HTTPS. It can be repeated.",
    keys: {
      address: [
        `The \`host:port\` to listen on. Without a host it is all interfaces, with IPv4 and IPv6. ${TEMPLATES}`,
        "`127.0.0.1:8200`",
      ],
      cluster_address: [
        `In the first listener, the \`host:port\` on which the node accepts other nodes. ${TEMPLATES}`,
        "the port of `address` + 1",
      ],
      tls_disable: ["Serves plain HTTP.", "`false`"],
      tls_cert_file: [
        "The server's certificate, followed by those of its intermediate CAs.",
        "generated by the cluster",
      ],
      tls_key_file: "The certificate's key, without a passphrase.",
      tls_alt_names:
        "Up to 50 more host names and IP addresses for a generated certificate, such as that of a load balancer.",
      tls_auto_reload: ["Loads the certificate files again when they change.", "`true`"],
      tls_auto_reload_interval: ["The time between checks of those files, at least `1s`.", "`10s`"],
      tls_min_version: ["`tls12` or `tls13`. Older versions are raised to `tls12`.", "`tls12`"],
      tls_max_version: ["`tls12` or `tls13`.", "`tls13`"],
      tls_client_ca_file: "The CAs that the listener names to clients, and that a required certificate must come from.",
      tls_require_and_verify_client_cert: [
        "Refuses connections without a client certificate. Without `tls_client_ca_file` the system's CAs are trusted.",
        "`false`",
      ],
      tls_disable_client_certs: [
        "Does not ask for client certificates, which the auth method `cert` needs.",
        "`false`",
      ],
      x_forwarded_for_authorized_addrs:
        "The addresses and networks of proxies. Their `X-Forwarded-For` gives the client's address for audit records, bound networks and limits.",
      x_forwarded_for_hop_skips: ["The number of addresses at the end of that header that belong to proxies.", "`0`"],
      x_forwarded_for_client_cert_header: "The header in which these proxies send the client's certificate.",
      x_forwarded_for_reject_not_authorized: [
        "Refuses a request that has `X-Forwarded-For` but comes from another address. With `false` the header is ignored.",
        "`true`",
      ],
      x_forwarded_for_reject_not_present: [
        "Refuses a request without that header, if proxies are named. With `false` the connection's address counts.",
        "`true`",
      ],
      proxy_protocol_behavior: [
        "Accepts the PROXY protocol, versions 1 and 2. `use_always` accepts it from all addresses. `allow_authorized` accepts it from authorized ones, while others connect without it. `deny_unauthorized` also refuses the others. A connection without the header keeps its own address.",
        "off",
      ],
      proxy_protocol_authorized_addrs: "The addresses and networks of load balancers. Not needed with `use_always`.",
      max_request_size: [
        "The largest body of a request with a token. 0 means the default, and a negative number 256 MiB.",
        "32 MiB",
      ],
      max_request_duration: ["The time after which a request gets an error.", "`default_max_request_duration`"],
      http_read_header_timeout: ["The time to receive the headers.", "`10s`"],
      http_read_timeout: [
        "The time to receive a request. A client that sends nothing for 10 s within a body is disconnected earlier.",
        "`30s`",
      ],
      http_idle_timeout: ["The time after which an idle connection is closed.", "`5m`"],
      max_connections: ["The connections of each worker. More are refused.", "10,000"],
      disable_unauthed_generate_root_endpoints: [
        "With `false`, `sys/generate-root/attempt` needs no token on this HTTP listener.",
        "`true`",
      ],
      disable_unauthed_rekey_endpoints: [
        "With `false`, `init` and `verify` below `sys/rekey/` and `sys/rekey-recovery-key/` need no token on this HTTP listener.",
        "`true`",
      ],
      "telemetry.unauthenticated_metrics_access": ["Serves metrics without a token on this listener.", "`false`"],
    },
  },
  {
    path: "seal",
    title: '`seal "TYPE"`',
    about:
      "This block names a key service that unseals the node. Without one, custodians unseal it with key shares. It can be repeated, and each type has further keys.",
    keys: {
      name: ["The seal's name in logs and metrics. Two seals need different names.", "the type"],
      priority: ["The order in which a node tries the seals, from 1.", "`1000`"],
      disabled: ["Marks the old seal during a change of the seal. It then only decrypts.", "`false`"],
    },
  },
  {
    path: "limits",
    title: "`limits`",
    about:
      "These are the resources that the clients of one worker share. A lone client gets 9/16 of each. Raise the node's memory with them.",
    keys: {
      response_memory: [
        "The memory for requests in progress and their results. A request counts with 4 KiB and up to 64 KiB of its body, and then with its result until the client has taken it. Unsent messages of streams count too, and each watched lease with 512 bytes.",
        "128 MiB",
      ],
      streams: [
        "The open watches, event subscriptions, monitors and overviews. An audit tail counts as 100.",
        "24,000; with several workers 12,000",
      ],
      job_memory: ["The memory that the runs of scheduled jobs keep, such as the list of a link.", "256 MiB"],
      audit_rate: ["The bytes of audit records that requests cause in one second.", "128 MiB"],
      password_hashes: ["The passwords that wait for their hash. Tenants take turns at the hashing thread.", "128"],
      audit_searches: [
        "The audit searches that run or wait on the node. The root namespace runs two at once. All tenants together run two, and each of them one.",
        "32",
      ],
    },
  },
  {
    path: "user_lockout",
    title: '`user_lockout "TYPE"`',
    about:
      "This block applies to auth mounts without settings of their own. TYPE is `all`, `approle`, `ldap`, `okta`, `radius` or `userpass`. Use the same values on all nodes.",
    keys: {
      lockout_threshold: ["The number of failed logins that lock a name out.", "`5`"],
      lockout_duration: ["The time for which the name stays locked out.", "`15m`"],
      lockout_counter_reset: ["The time without a failure after which the count starts again.", "`15m`"],
      disable_lockout: ["Locks no name out.", "`false`"],
    },
  },
  {
    path: "audit_stream",
    title: "`audit_stream`",
    about: "This block sets where and how long the node keeps its own audit records.",
    keys: {
      path: ["An absolute path, which no other node uses.", "`audit` in the data directory"],
      fsync: ["Syncs the records before the response is sent, so that they survive a power failure.", "`false`"],
      segment_size: ["The size in bytes at which a stream continues in a new file.", "64 MiB"],
      segment_age: ["The age at which a stream continues in a new file.", "`24h`"],
      retention_size: [
        "The size in bytes above which the oldest files of the busiest tenants are deleted, even if a device has not received them. At least twice `segment_size`. A disk with little room keeps less.",
        "4 GiB or half of the volume, whichever is less",
      ],
      retention_age: ["The age at which files are deleted, if all devices have received them.", "`720h`"],
      file_directories: [
        "A list of the directories in which audit devices and backups may write. The data directory and `path` are always refused.",
        "all but the system's",
      ],
    },
  },
  {
    path: "audit",
    title: '`audit "TYPE" "PATH"`',
    about:
      "This block declares an audit device. The leader enables it when the cluster is unsealed, and again if it was disabled. A device that exists keeps its options.",
    keys: {
      description: "A text for `audit list`.",
      local: ["Stored and returned, without an effect.", "`false`"],
      options: "A block with the device's options, as for `audit enable`.",
    },
  },
  {
    path: "backups",
    title: "`backups`",
    about:
      "This block sets the backup schedule `main`, which the API then does not change. The leader applies it once the cluster is in use, and again when its credentials change. While the folder has backups, the node creates no new cluster.",
    keys: {
      path_prefix: ["The folder in the bucket.", "the top"],
      interval: ["The time between two backups.", "`1h`"],
      retain: ["The number of backups to keep.", "48"],
      log_window: ["How far back a restore can stop at any moment. 0 archives no log.", "`24h`"],
      ...BUCKET_KEYS,
      aws_s3_server_side_encryption: ["Asks the store to encrypt each file with AES256.", "`false`"],
      aws_s3_kms_key: "Asks the store to encrypt each file with this KMS key.",
    },
  },
  {
    path: "initialize.request",
    title: '`initialize "NAME"`',
    about:
      'This block has `request "NAME"` blocks with the keys below. A new cluster with a key service runs them once, in the order of the file. An object with `eval_source` stands for a value: `env` takes `env_var` and `require_present`; `file` takes `path`; `request` and `response` take `initialize_name`, `request_name` or `response_name`, and `field_selector`. Its `eval_type` is a type such as `string`, `int`, `bool` or `[]string`. The sources `cel` and `template` are not supported.',
    keys: {
      operation: "`create`, `read`, `update`, `patch`, `delete` or `list`. Required.",
      path: "The path after `/v1/`. Required.",
      data: "The request's body.",
      token: ['The token of the request, or `""` for none.', "a root token that is revoked afterwards"],
      allow_failure: ["Continues if the request fails.", "`false`"],
      when: ["With `false`, the request is skipped.", "`true`"],
    },
  },
];
