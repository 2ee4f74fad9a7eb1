/**
 * Keys of Vault and OpenBao that this server does not implement. Harmless ones are ignored with a warning that says
 * what the server does instead. Keys whose loss would weaken security or lose data prevent the start, with the reason.
 */

import type { ObjectReader } from "@strongroom/hcl/config";

/** The empty path is the top level. */
type BlockPath = "" | "storage" | "listener" | "listener.telemetry";
/** By key: what the server does instead, or why it rejects the key. */
type KeyNotes = Readonly<Record<string, string>>;

const METRICS = "Prometheus reads metrics at /v1/sys/metrics";
const STDERR = "the server logs to standard error; systemd or a container runtime keeps and rotates that";
const PLUGIN_FILES = "put the program into plugin_directory, and run `strongroom plugin register`";
const PLUGIN_HASH = "the hash of a plugin is checked at each of its starts";
const ALL_NODES_SERVE = "every unsealed node serves requests";
const SAFE_TLS = "Node's defaults apply, which allow only ciphers and groups that are considered safe";
const AUTOPILOT = "autopilot checks the members several times a second";
const LOG = "the server decides how much of the log it keeps";
const ACME = "get certificates with an ACME client and name its files in tls_cert_file and tls_key_file";

/** The reason why `telemetry` at the top level is ignored: it names sinks that the server does not push to. */
export const IGNORED_TELEMETRY: string = METRICS;

export const OTHER_KEYS: Readonly<Record<"ignored" | "refused", Readonly<Record<BlockPath, KeyNotes>>>> = {
  ignored: {
    "": {
      allow_audit_log_prefixing: "audit devices write no prefix",
      allow_unauthenticated_workflows: "there are no workflows",
      adaptive_overload_protection: "an overloaded node always answers 429 or 503",
      cache_size: "the node's memory decides",
      detect_deadlocks: "requests take no locks",
      disable_cache: "reads are always current",
      disable_clustering: "the cluster port is always open; bind it to loopback with cluster_address",
      disable_indexing: "there are no indexes",
      disable_mlock: "memory is never locked; keep swap off or encrypted",
      disable_performance_standby: ALL_NODES_SERVE,
      disable_sealwrap: "everything is encrypted the same way",
      disable_standby_reads: "reads on all nodes are current",
      enable_post_unseal_trace: "there are no traces",
      enable_response_header_hostname: "responses do not name the node",
      enable_response_header_raft_node_id: "responses do not name the node",
      experiments: "there are none",
      ha_storage: 'storage "raft" is highly available',
      imprecise_lease_role_tracking: "recording the role of a login costs nothing",
      introspection_endpoint: "there is none",
      license_path: "no licence is needed",
      log_file: STDERR,
      log_requests_level: "audit devices record requests",
      log_rotate_bytes: STDERR,
      log_rotate_duration: STDERR,
      log_rotate_max_files: STDERR,
      plugin_auto_download: PLUGIN_FILES,
      plugin_auto_register: PLUGIN_FILES,
      plugin_download_behavior: PLUGIN_FILES,
      plugin_file_permissions: PLUGIN_HASH,
      plugin_file_uid: PLUGIN_HASH,
      plugin_tmpdir: "each plugin gets a private temporary directory",
      post_unseal_trace_directory: "there are no traces",
      raw_storage_endpoint: "there is none",
      reporting: "nothing is reported",
      service_registration: `${ALL_NODES_SERVE}, so a service may select them all`,
      unsafe_allow_api_audit_creation: "tokens with sudo may always enable audit devices",
    },
    storage: {
      autopilot_reconcile_interval: AUTOPILOT,
      autopilot_update_interval: AUTOPILOT,
      max_transaction_size: "the limit is fixed",
      performance_multiplier: "set heartbeat_interval and election_timeout",
      snapshot_interval: LOG,
      snapshot_threshold: LOG,
      trailing_logs: LOG,
    },
    listener: {
      custom_response_headers: "responses have only the server's own headers, with Strict-Transport-Security over TLS",
      disable_replication_status_endpoints: "there are none",
      disable_request_limiter: "an overloaded node always answers 429 or 503",
      http_write_timeout: "max_request_duration limits requests",
      inflight_requests_logging: "there is no such endpoint",
      max_json_array_element_count: "max_request_size limits requests",
      max_json_depth: "the limit is fixed",
      max_json_object_entry_count: "max_request_size limits requests",
      max_json_string_value_length: "max_request_size limits requests",
      max_request_json_memory: "max_request_size limits requests",
      max_request_json_strings: "max_request_size limits requests",
      profiling: "there is no such endpoint",
      redact_addresses: "sys/leader shows addresses to clients without a token",
      redact_cluster_name: "sys/health shows the cluster's name to clients without a token",
      redact_version: "sys/health shows the version to clients without a token",
      tls_cipher_suites: SAFE_TLS,
      tls_key_exchange_preferences: SAFE_TLS,
      tls_prefer_server_cipher_suites: SAFE_TLS,
      x_forwarded_for_client_cert_header_decoders: "the encoding is detected",
    },
    "listener.telemetry": {
      disallow_metrics: "sys/metrics needs a token with a policy for it",
      metrics_path: METRICS,
    },
  },
  refused: {
    "": {
      administrative_namespace_path: "only the root namespace manages the cluster",
      entropy: "keys come only from the operating system's random number generator",
      kms_library: 'name the library of an HSM in seal "pkcs11"',
      plugin: PLUGIN_FILES,
      replication: "clusters do not replicate each other",
      sentinel: "there are only ACL policies",
    },
    storage: {
      autopilot_redundancy_zone: "autopilot does not support zones",
      autopilot_upgrade_version: "autopilot does not transfer leadership for upgrades",
    },
    listener: {
      chroot_namespace: "every listener serves all namespaces",
      tls_acme_ca_directory: ACME,
      tls_acme_ca_root: ACME,
      tls_acme_cache_path: ACME,
      tls_acme_disable_alpn_challenge: ACME,
      tls_acme_disable_http_challenge: ACME,
      tls_acme_domains: ACME,
      tls_acme_eab_key_id: ACME,
      tls_acme_eab_mac_key: ACME,
      tls_acme_email: ACME,
    },
    "listener.telemetry": {
      metrics_only: "each listener serves the whole API",
    },
  },
};

/** Warns of the block's ignored keys. Throws `ConfigError` for a refused key, and for any other that was not read. */
export function finishBlock(reader: ObjectReader, block: BlockPath): void {
  reader.ignore(OTHER_KEYS.ignored[block]);
  reader.refuse(OTHER_KEYS.refused[block]);
  reader.finish();
}
