/** A node's settings for `sys/config/state/sanitized`. Each is named here, so that a new secret cannot leak. */
import type { JsonMembers } from "@strongroom/core";
import type { ListenerSettings, NodeSettings } from "../settings/settings.ts";

/** Vault shows the times of lockouts in this unit. 0 stands for the default. */
const NANOSECONDS = 1e9;

export function sanitizedSettings(settings: NodeSettings): JsonMembers {
  const seals = settings.seal.keyServices.map(({ type, name, disabled }) => ({ type, name, disabled }));
  return {
    api_addr: settings.apiAddress,
    cluster_addr: `https://${settings.clusterAddress}`,
    cluster_name: settings.clusterName,
    default_lease_ttl: settings.leaseTtls.defaultLeaseTtlSeconds,
    max_lease_ttl: settings.leaseTtls.maxLeaseTtlSeconds,
    user_lockout_configs: Object.entries(settings.userLockout).map(([type, lockout]) => ({
      type,
      lockout_threshold: lockout.thresholdCount ?? 0,
      lockout_duration: (lockout.durationSeconds ?? 0) * NANOSECONDS,
      lockout_counter_reset: (lockout.counterResetSeconds ?? 0) * NANOSECONDS,
      disable_lockout: lockout.disabled === true,
    })),
    log_level: settings.logLevel,
    log_format: settings.logFormat,
    plugin_directory: settings.pluginDirectory ?? "",
    enable_ui: settings.ui === true,
    workers: settings.workers,
    listeners: settings.listeners.map(listenerBody),
    grpc_listeners: settings.grpcListeners.map(listenerBody),
    seals: seals.length > 0 ? seals : [{ type: "shamir", disabled: false }],
    storage: { type: "raft", raft: { path: settings.dataDirectory, node_id: settings.name } },
  };
}

function listenerBody(listener: ListenerSettings): JsonMembers {
  const { host, port, tls, maxRequestBytes, maxRequestDurationMs, forwardedFor, proxyProtocol } = listener;
  return {
    type: "tcp",
    config: {
      address: host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`,
      max_request_size: maxRequestBytes,
      max_request_duration: maxRequestDurationMs / 1000,
      tls_disable: tls === undefined,
      tls_require_and_verify_client_cert: tls?.requireClientCert === true,
      ...(forwardedFor && {
        x_forwarded_for_authorized_addrs: forwardedFor.authorized,
        x_forwarded_for_hop_skips: forwardedFor.hopSkips ?? 0,
        x_forwarded_for_client_cert_header: forwardedFor.clientCertHeader ?? "",
      }),
      ...(proxyProtocol && {
        proxy_protocol_behavior: proxyProtocol.behavior,
        proxy_protocol_authorized_addrs: proxyProtocol.authorized,
      }),
    },
  };
}
