/** The environment variables that have no option, by topic, for help and the reference. */

type Variables = Readonly<Record<string, string>>;

/** Every command that calls a server reads these. */
export const CONNECTION_VARIABLES: Variables = {
  VAULT_TOKEN: "Token (default: the one that `login` stored in ~/.vault-token).",
  VAULT_CLIENT_TIMEOUT:
    "Time to wait for a response, in seconds or as a duration such as 2m; 0 for no limit (default 60s, and 10s in the agent). The agent and `run` add the time that a healthy node needs for a credential.",
  VAULT_MAX_RETRIES:
    "Number of retries of a failed request at each address (default 0). A read is retried if it may succeed later, a write only if it cannot take effect twice.",
  VAULT_PROXY_ADDR: "Proxy for all requests.",
  VAULT_HTTP_PROXY: "The same, unless VAULT_PROXY_ADDR is set.",
};

export const VARIABLES: Readonly<Record<string, Variables>> = {
  "Variables of the connection": CONNECTION_VARIABLES,
  "Variables of the server": {
    VAULT_API_ADDR: "Replaces `api_addr`.",
    VAULT_CLUSTER_ADDR: "Replaces `cluster_addr`.",
    VAULT_RAFT_PATH: "Replaces `path` of the storage.",
    VAULT_RAFT_NODE_ID: "Replaces `node_id` of the storage.",
    VAULT_RAFT_RETRY_JOIN_AS_NON_VOTER: "Turns on `retry_join_as_non_voter`, unless it is empty, `false` or `0`.",
    STRONGROOM_POD_NAMESPACE: "The Kubernetes namespace of the node. The chart sets it, for `backup_in_namespace`.",
    VAULT_SEAL_TYPE: "Type of a seal whose settings all come from variables, so that no `seal` block is needed.",
    NODE_OPTIONS: "With `--inspect` the server refuses to start, because a debugger can read all keys.",
  },
  "Variables of single programs": {
    STRONGROOM_AGENT_PERMS: "The `perms` of the agent's templates that have none. The injector sets it to 0644.",
    STRONGROOM_AGENT_CONFIG: "Configuration of an agent without `-config`, as text or in base64.",
    VAULT_CONFIG: "The same, unless STRONGROOM_AGENT_CONFIG is set.",
    VAULT_CACERT_BYTES: "CA of the server in PEM, for the agent and the proxy.",
    STRONGROOM_CONSUMER_HOST: "Host under which the agent and `run` report their versions (default: the host's name).",
    STRONGROOM_CONSUMER_INSTANCE: "Name that tells this consumer from the others of its host.",
    STRONGROOM_DISABLE_DISCOVERY:
      "With `true`, the client libraries, the agent, `run` and the controller use only the addresses that they were given.",
    STRONGROOM_COMMAND:
      "Set by the launcher: the path by which `setup` or `server` was called, for the unit of systemd and for `restart_due`.",
    STRONGROOM_IGNORED_SIGNALS: "Set by the launcher: the mask of signals that its caller ignores, as `nohup` does.",
    STRONGROOM_GRPC_ADDR: "gRPC listeners for the client libraries, as host:port with commas between them.",
    VAULT_AUTH_GITHUB_TOKEN: "Token for `login -method=github`.",
    VAULT_BRIDGE_TOKEN: "Token of the old server for `bridge open` (default: a prompt).",
    VAULT_REMOTE_TOKEN: "Token of the other server for `import` and `export` (default: a prompt).",
    VAULT_PASSPHRASE: "Passphrase of the file for `import` and `export` (default: a prompt).",
  },
  "Variables of outgoing connections": {
    SSL_CERT_FILE: "PEM file that replaces the system's bundle of authorities.",
    SSL_CERT_DIR:
      "Directories of PEM files, with colons between them, that replace /etc/ssl/certs and /etc/pki/tls/certs.",
    NODE_EXTRA_CA_CERTS: "PEM file with further authorities, read at the start.",
    HTTPS_PROXY:
      "Proxy for `https` addresses, such as `http://user:password@proxy:3128`. SOCKS is not supported. The names of the proxy variables may be in lower case.",
    HTTP_PROXY: "Proxy for `http` addresses.",
    NO_PROXY:
      "Exceptions, with commas between them: `example.com` (with subdomains), `.example.com` (only subdomains), `example.com:8443`, `10.0.0.1`, `10.0.0.0/8` or `*`.",
  },
};
