/** The description of each key that the parsers of this folder read. A test compares the two. */
import type { BlockDescription } from "@strongroom/hcl/config";

type Keys = BlockDescription["keys"];

const LINEARIZABLE = "Accepted without an effect, since every read is current.";
const ROLE = "The role to log in with.";

const TLS_FILES: Keys = {
  ca_cert: "The file with the CA of the server.",
  client_cert: "The file with a client certificate.",
  client_key: "The file with that certificate's key.",
};

const TOKEN_USE: Keys = {
  use_auto_auth_token: [
    'With `true` a request without a token gets the agent\'s, and with `"force"` every request does.',
    "`false`",
  ],
  enforce_consistency: LINEARIZABLE,
  when_inconsistent: LINEARIZABLE,
};

const TEMPLATE_SOURCE: Keys = {
  contents: "The template's text.",
  source: "The file with the template, in place of `contents`.",
  left_delimiter: ["The text that opens an action.", "`{{`"],
  right_delimiter: ["The text that closes an action.", "`}}`"],
  error_on_missing_key: [
    "With `true`, even the test of a key that the secret lacks fails the rendering. With `false`, such a key prints `<no value>`.",
    "only a test may use it",
  ],
  sandbox_path: "The folder outside of which the template's functions may not use files.",
  function_denylist: "The functions that the template may not call.",
  function_blacklist: "An old name of `function_denylist`.",
};

function method(type: string, keys: Keys): BlockDescription {
  return { path: "auto_auth.method.config", title: `\`config\` of \`method "${type}"\``, keys };
}

export const AGENT_BLOCKS: readonly BlockDescription[] = [
  {
    path: "",
    title: "Top level of the agent",
    keys: {
      exit_after_auth: [
        "Exits with 0 once all sinks, files and commands are done. A mistake in a template or a failed command gives 1.",
        "`false`",
      ],
      pid_file: "A file that gets the process id.",
      ready_file: "† A file that gets the process id once the agent is ready.",
      log_level: ["`debug`, `info`, `warn` or `error`.", "`info`"],
      log_format: ["`standard` or `json`.", "`standard`"],
      log_file: "A file for the log, which always goes to standard error too.",
      log_rotate_bytes: ["The size at which the log continues in a new file.", "no limit"],
      log_rotate_duration: ["The age at which the log continues in a new file.", "`24h`"],
      log_rotate_max_files: ["The number of old log files to keep. 0 keeps all, and -1 none.", "`0`"],
      telemetry: "A block whose settings for Prometheus are accepted. Sinks such as `statsd_address` are refused.",
      disable_mlock: "Accepted without an effect.",
    },
  },
  {
    path: "vault",
    title: "`vault`",
    about: "This block names the cluster. Replaced certificate files are used without a restart.",
    keys: {
      address: ["The URL of a node.", "`https://127.0.0.1:8200`"],
      addresses: "† The URLs of several nodes, between which requests fail over.",
      namespace: "The namespace of the templates, and of the login unless the method names one.",
      ...TLS_FILES,
      ca_path: "A folder of files with CAs.",
      tls_server_name: "The name that the server's certificate must have.",
      tls_skip_verify: ["Does not verify the server's certificate.", "`false`"],
      "retry.num_retries": [
        "The retries of a proxied request, and of a template with `exit_on_retry_failure`. -1 means none.",
        "`12`",
      ],
    },
  },
  {
    path: "auto_auth",
    title: "`auto_auth`",
    about:
      'This block has one `method "TYPE"`, which logs in, and any number of `sink "file"` blocks, which receive each token.',
    keys: {
      enable_reauth_on_new_credentials: [
        "Logs in again within 5 s when the JWT or the client certificate is replaced. Without it, the next login reads them. Not with `aws`, `gcp`, `azure` or a method's `wrap_ttl`.",
        "`false`",
      ],
      revoke_on_shutdown: ["† Revokes the token and its leases when the agent stops.", "`false`"],
      sinks: "A list of objects with a `sink` each, as files in JSON have it.",
      "method.type": "The method's type, in place of the block's label.",
      "method.mount_path": ["The path of the auth method.", "the type"],
      "method.namespace": "The namespace of the auth method.",
      "method.min_backoff": ["The first pause after a failed login.", "`1s`"],
      "method.max_backoff": ["The longest pause after a failed login.", "`5m`"],
      "method.exit_on_err": ["Exits with 1 after a failed login.", "`false`"],
      "method.wrap_ttl": "Logs in once, and writes the wrapped token to the only sink. Its receiver renews it.",
      "sink.type": "`file`, in place of the block's label.",
      "sink.config.path": "The file that receives the token. Required.",
      "sink.config.mode": ["The file's mode.", "`0640`"],
      "sink.config.owner": "The file's user.",
      "sink.config.group": "The file's group.",
      "sink.wrap_ttl": "Writes a wrapping token with this lifetime in JSON, in place of the token.",
      "sink.dh_type": "With `curve25519`, the token is encrypted for the client's key.",
      "sink.dh_path": "The file to which the client writes its X25519 public key.",
      "sink.derive_key": ["Derives the encryption key from the shared secret and both public keys.", "`false`"],
      "sink.aad": "Additional data that the encryption authenticates.",
      "sink.aad_env_var": "The variable with that data, in place of `aad`.",
    },
  },
  method("approle", {
    role_id_file_path: "The file with the role ID. Required.",
    secret_id_file_path: "The file with the secret ID.",
    remove_secret_id_file_after_reading: ["Deletes that file once it is read.", "`true`"],
    secret_id_response_wrapping_path: "If the file has a wrapping token, the path at which it must have been created.",
  }),
  method("kubernetes", {
    role: `${ROLE} Required.`,
    token_path: ["The file with the token of a service account.", "the pod's token"],
  }),
  method("jwt", {
    role: ROLE,
    path: "The file with the JWT. Required.",
    remove_jwt_after_reading: ["Deletes that file once it is read.", "`true`"],
    remove_jwt_follows_symlinks: ["Deletes the target if the file is a symbolic link.", "`false`"],
    jwt_read_period: "Accepted without an effect, since each login reads the file.",
  }),
  {
    ...method("cert", {
      name: "The certificate role to log in with.",
      ...TLS_FILES,
      reload: "Accepted without an effect, since each login reads the files.",
      reload_period: "Accepted without an effect.",
    }),
    about: "The proxy never presents this certificate for its clients.",
  },
  method("aws", {
    type: ["Only `iam` is supported.", "`iam`"],
    role: ROLE,
    region: "The region of the STS endpoint for which the request is signed.",
    header_value: "The value that the auth method expects in `X-Vault-AWS-IAM-Server-ID`.",
    access_key: ["The id of an access key.", "the environment's, or the machine's role"],
    secret_key: "The secret of that key.",
    session_token: "The session token of a temporary key.",
    credential_poll_interval: "Accepted without an effect, since each login asks for the current credentials.",
    nonce: "Refused, since it belongs to the type `ec2`.",
  }),
  method("gcp", {
    type: "`gce` logs in as the instance, and `iam` as a service account.",
    role: `${ROLE} Required.`,
    service_account: "The email address of the service account, for `iam`.",
    credentials: "The text of a service account's key file, for `iam`.",
    jwt_exp: "The lifetime of the signed token in minutes, up to 60.",
    iam_endpoint: "Another URL of the API that signs the token.",
    project: "Accepted without an effect, since the account's address names its project.",
  }),
  method("azure", {
    role: `${ROLE} Required.`,
    resource: "The audience of the token, as the auth method expects it.",
    scope: "The same as a scope that ends in `/.default`.",
    client_id: "The client id of a user-assigned identity.",
    object_id: "The object id of a user-assigned identity.",
    subscription_id: "The subscription that the login names.",
    resource_group_name: "The resource group that the login names.",
    authenticate_from_environment: "Accepted without an effect, since the environment's identity always counts.",
  }),
  method("token_file", { token_file_path: "The file with an existing token. Required." }),
  {
    path: "template",
    title: "`template`",
    about: "Each of these blocks writes one file. A change can cause one reaction: a command, a signal or a request.",
    keys: {
      ...TEMPLATE_SOURCE,
      destination: "The file to write. Required.",
      create_dest_dirs: ["Creates the file's folders.", "`true`"],
      perms: ["The file's mode.", "that of the existing file, or `0640`"],
      user: ["The file's user.", "that of the existing file"],
      group: ["The file's group.", "that of the existing file"],
      uid: "Another name of `user`.",
      gid: "Another name of `group`.",
      backup: ["Keeps the previous file as `DESTINATION.bak`.", "`false`"],
      error_fatal: [
        "With `false`, the template is exempt from `exit_on_retry_failure`, unless the agent has `exit_after_auth`.",
        "`true`",
      ],
      "wait.min": 'Writes a change once it has been stable for this time. `wait = "2s:10s"` sets both bounds.',
      "wait.max": ["Writes a change after this time at the latest.", "four times `min`"],
      "wait.enabled": ["With `false`, changes are written at once.", "`true`"],
      "exec.command": "The command that runs after a change. A string goes to `/bin/sh`; a list runs without a shell.",
      "exec.timeout": ["The command's time limit.", "`30s`"],
      "exec.splay": "The longest random delay before a change, in place of that of `rollout`.",
      command: "The same as `exec.command`.",
      command_timeout: "The same as `exec.timeout`.",
      "signal.name": [
        "† The signal to send after a change. Without `pid_file` or `process_name` it goes to the program of `exec`.",
        "`SIGHUP`",
      ],
      "signal.pid_file": "† The file with the id of the process that gets the signal.",
      "signal.process_name": "† Selects each process of this name whose parent has another name, on Linux.",
      "http.url":
        "† The URL to request after a change. The reaction fails without a status 2xx, but the application need not listen before all files are first written.",
      "http.method": ["† `POST`, `PUT` or `GET`.", "`POST`"],
      "http.timeout": ["† The request's time limit.", "`30s`"],
    },
  },
  {
    path: "template_config",
    title: "`template_config`",
    keys: {
      lease_overlap: [
        "† The time for which a replaced credential stays valid after the command has succeeded.",
        "`30s`",
      ],
      static_secret_render_interval: [
        "The time between reads of a secret that no watch covers. A short one also shortens the checks of files, certificates and secret IDs.",
        "`5m`",
      ],
      lease_renewal_threshold: [
        "The share of its lifetime after which a credential is renewed or replaced, from 0.05. Lower it to outlast a longer outage. A higher one has no effect.",
        "two thirds",
      ],
      apply_removals: [
        "Drops a removed key or secret from files and variables at once, and not at the next start.",
        "`false`",
      ],
      exit_on_retry_failure: [
        "Exits with 1 after `num_retries` failures in a row, and at once for a mistake in a template.",
        "`false`",
      ],
    },
  },
  {
    path: "env_template",
    title: '`env_template "NAME"`',
    about: "Each of these blocks renders one variable for the program of `exec`.",
    keys: TEMPLATE_SOURCE,
  },
  {
    path: "exec",
    title: "`exec`",
    about: "This block names a program that the agent starts once all variables and files are rendered.",
    keys: {
      command: "The program and its arguments. Required.",
      env_folders:
        "† KV folders whose secrets become variables, as with `strongroom run FOLDER/`. An `env_template` overrides them.",
      restart_on_secret_changes: [
        "`always` restarts the program when a variable changes, and `never` does not.",
        "`always`",
      ],
      restart_stop_signal: ["The signal that the program's process group gets before a restart.", "`SIGTERM`"],
      stop_timeout: ["† The time between that signal and SIGKILL.", "`30s`"],
      splay: "The longest random delay before a restart, in place of that of `rollout`.",
      child_process_stdout: "A file for the program's standard output.",
      child_process_stderr: "A file for the program's standard error.",
    },
  },
  {
    path: "rollout",
    title: "`rollout`",
    about: "† This block lets several agents reload or restart in turn.",
    keys: {
      group: "The name that the instances share: up to 128 letters, digits, underscores, dots and hyphens.",
      max_unavailable: [
        "The number of instances that have a turn at once, up to 256. A bad value takes down this many.",
        "`1`",
      ],
      health_url:
        "The instance is healthy while a GET of this URL answers with 2xx. Redirects are not followed, and no proxy is used.",
      health_command:
        "The instance is healthy while this command exits with 0. It does not get the secrets, and its output is dropped.",
      min_healthy_time: [
        "The time for which every check must pass. Allow for the reload to take effect, and for the load balancer to notice.",
        "`5s`",
      ],
      health_timeout: ["The turn fails if the instance is not healthy this long after its restart or reload.", "`2m`"],
      splay: "The longest random delay before a change. It also works without a group.",
    },
  },
  {
    path: "listener",
    title: '`listener "tcp"` and `listener "unix"`',
    about: "Each of these blocks serves the API, health and metrics on a local address.",
    keys: {
      type: "`tcp` or `unix`, in place of the block's label.",
      address: ["The `host:port`, or the socket's file.", "`127.0.0.1:8200`"],
      socket_mode: "The mode of the socket's file.",
      socket_user: "The user of the socket's file.",
      socket_group: "The group of the socket's file.",
      tls_disable: ["Serves plain HTTP.", "`false`, except for a socket without a certificate"],
      tls_cert_file: "The listener's certificate.",
      tls_key_file: "The certificate's key.",
      tls_min_version: ["`tls12` or `tls13`.", "`tls12`"],
      tls_max_version: ["`tls12` or `tls13`.", "`tls13`"],
      tls_cipher_suites: "The suites of TLS 1.2 by IANA's names, with commas between them.",
      tls_client_ca_file: "The CAs of client certificates.",
      tls_require_and_verify_client_cert: [
        "Refuses connections without a client certificate.",
        "`true` with `tls_client_ca_file`",
      ],
      tls_disable_client_certs: "Accepted without an effect.",
      tls_prefer_server_cipher_suites: "Accepted without an effect.",
      require_request_header: ["Answers 412 to a request without `X-Vault-Request: true`.", "`false`"],
      allowed_hosts:
        '† The names in `Host` that get the agent\'s token, such as `["proxy.example.com", "*.apps.svc"]`, or `["*"]`.',
      allowed_origins: '† The web pages that get the agent\'s token, such as `["https://app.example.com"]`.',
      role: ["With `metrics_only`, the listener serves only metrics and health.", "`default`"],
      "agent_api.enable_quit": ["Allows `POST /agent/v1/quit`.", "`false`"],
      "proxy_api.enable_quit": "The same as `agent_api.enable_quit`.",
      max_request_size: ["The largest body of a request. A negative number means 1 GiB.", "32 MiB"],
      max_request_duration: ["The time to wait for the cluster's response.", "`90s`"],
      http_read_header_timeout: ["The time to receive the headers.", "`10s`"],
      http_read_timeout: ["The time to receive a request.", "`30s`"],
      http_idle_timeout: ["The time after which an idle connection is closed.", "`5m`"],
      "telemetry.unauthenticated_metrics_access":
        "Accepted without an effect, since the agent's metrics never need a token.",
    },
  },
  {
    path: "api_proxy",
    title: "`api_proxy`",
    keys: {
      ...TOKEN_USE,
      prepend_configured_namespace: ["Puts the agent's namespace before the client's.", "`false`"],
    },
  },
  {
    path: "cache",
    title: "`cache`",
    about:
      'With this block the proxy keeps and renews tokens and leases. With `persist "file"` or `persist "kubernetes"` in it, they survive a restart.',
    keys: {
      ...TOKEN_USE,
      cache_static_secrets: "Refused if it is `true`, since each read of a KV secret goes to the cluster.",
      "persist.type": "`file` or `kubernetes`, in place of the block's label.",
      "persist.path": "The folder of the encrypted cache. Required.",
      "persist.key_file":
        "† For `file`, a file of at least 32 random bytes. It is created if neither it nor the cache exists. Keep it on another volume. Required.",
      "persist.service_account_token_file": ["For `kubernetes`, the token that serves as the key.", "the pod's token"],
      "persist.exit_on_err": ["Ends the agent if the cache cannot be opened.", "`true`"],
      "persist.keep_after_import": "Accepted without an effect, since the file is always kept.",
    },
  },
];
