/** The `listener` and `grpc_listener` blocks of a configuration. */

import { isIP } from "node:net";
import type { ForwardedForOptions, ProxyProtocolOptions } from "@strongroom/api";
import type { CoreRequest } from "@strongroom/core";
import type { HclObject } from "@strongroom/hcl";
import { ConfigError, ObjectReader } from "@strongroom/hcl/config";
import { DEFAULT_JSON_LIMITS } from "@strongroom/logical";
import { Networks } from "@strongroom/runtime";
import { expandAddress } from "./address-template.ts";
import { finishBlock } from "./other-keys.ts";

type TlsVersion = "TLSv1.2" | "TLSv1.3";

export interface TlsFilesConfig {
  readonly certFile: string;
  readonly keyFile: string;
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
  /** The authorities of `requireClientCert`. */
  readonly clientCaFile: string | undefined;
  readonly requireClientCert: boolean;
  /** Interval in milliseconds for checking the files for changes; undefined: only on SIGHUP. */
  readonly reloadIntervalMs: number | undefined;
}

export interface ListenerConfig {
  /** Empty: all interfaces, IPv6 and IPv4. */
  readonly host: string;
  readonly port: number;
  /** `"disabled"` is plain text; `"generated"` is a certificate of the CA that the node creates at its first start. */
  readonly tls: TlsFilesConfig | "disabled" | "generated";
  /** More host names and addresses for a generated certificate; absent if there are none. */
  readonly altNames?: readonly string[];
  readonly disableClientCerts: boolean;
  /** The address for the cluster port, as `host:port`, if the listener sets it. */
  readonly clusterAddress: string | undefined;
  readonly maxRequestBytes: number;
  readonly maxRequestDurationMs: number;
  readonly readHeaderTimeoutMs: number;
  readonly readTimeoutMs: number;
  readonly idleTimeoutMs: number;
  readonly maxConnections: number;
  readonly unauthenticatedMetrics: boolean;
  /** The ceremonies that clients may start and cancel without a token; absent if there are none. */
  readonly openCeremonies?: CoreRequest["openCeremonies"];
  /** Undefined: the header is not read. */
  readonly forwardedFor: ForwardedForOptions | undefined;
  /** Undefined: connections begin with the client's first byte. */
  readonly proxyProtocol: ProxyProtocolOptions | undefined;
}

export type ListenerDefaults = Pick<ListenerConfig, "port" | "maxRequestDurationMs">;

const MAX_REQUEST_BYTES = 256 * 1024 * 1024;
const DEFAULT_RELOAD_INTERVAL_MS = 10_000;
const RELOAD_INTERVAL_MS_MIN = 1_000;
const ALT_NAMES_MAX = 50;
const HOST_NAME_MAX = 253;

/** Blocks named `key`, in the order of the file. Throws `ConfigError`. */
export function readListeners(
  reader: ObjectReader,
  key: "listener" | "grpc_listener",
  defaults: ListenerDefaults,
  warnings: string[],
): readonly ListenerConfig[] {
  return reader.blocks(key).map(({ label, body, at }) => {
    if (label !== "tcp") {
      throw new ConfigError(`${key} ${JSON.stringify(label)} is not known; the only one is "tcp"`, at);
    }
    return readListener(new ObjectReader(body, `${key} "tcp"`, warnings), body, defaults, warnings);
  });
}

/** An address with its templates replaced; `override` takes precedence over the file's. */
export function readAddress(reader: ObjectReader, key: string, override?: string): string | undefined {
  const inFile = reader.string(key);
  const text = override ?? inFile;
  return text === undefined ? undefined : expandAddress(key, text);
}

function readListener(
  reader: ObjectReader,
  body: HclObject,
  defaults: ListenerDefaults,
  warnings: string[],
): ListenerConfig {
  const address = readAddress(reader, "address") ?? `127.0.0.1:${defaults.port}`;
  const hostPort = splitAddress(address, defaults.port, body);
  const tls = readTls(reader, body);
  const config: ListenerConfig = {
    ...hostPort,
    tls,
    ...readAltNames(reader, tls),
    disableClientCerts: reader.boolean("tls_disable_client_certs") ?? false,
    clusterAddress: readAddress(reader, "cluster_address"),
    maxRequestBytes: readRequestSize(reader),
    maxRequestDurationMs: reader.durationMs("max_request_duration") || defaults.maxRequestDurationMs,
    readHeaderTimeoutMs: reader.durationMs("http_read_header_timeout") ?? 10_000,
    readTimeoutMs: reader.durationMs("http_read_timeout") ?? 30_000,
    idleTimeoutMs: reader.durationMs("http_idle_timeout") ?? 300_000,
    maxConnections: reader.integer("max_connections", 1, 1_000_000) ?? 10_000,
    unauthenticatedMetrics: readTelemetry(reader, warnings),
    ...readOpenCeremonies(reader),
    forwardedFor: readForwardedFor(reader, body),
    proxyProtocol: readProxyProtocol(reader, body),
  };
  finishBlock(reader, "listener");
  return config;
}

/** As in Vault, 0 means the default; less than 0 means no limit. */
function readRequestSize(reader: ObjectReader): number {
  const at = reader.at("max_request_size");
  const bytes = reader.integer("max_request_size", -Number.MAX_SAFE_INTEGER, MAX_REQUEST_BYTES) ?? 0;
  if (bytes === 0) return DEFAULT_JSON_LIMITS.maxBytes;
  if (bytes < 0) {
    if (at !== undefined) reader.warn(at, `there is always a limit: max_request_size is ${MAX_REQUEST_BYTES}`);
    return MAX_REQUEST_BYTES;
  }
  if (bytes < 1024) throw new ConfigError(`max_request_size must be at least 1024, or 0 for the default`, at);
  return bytes;
}

function readTelemetry(reader: ObjectReader, warnings: string[]): boolean {
  const open = reader.sections("telemetry").map((section) => {
    const inner = new ObjectReader(section, `telemetry of ${reader.where}`, warnings);
    const unauthenticated = inner.boolean("unauthenticated_metrics_access") ?? false;
    finishBlock(inner, "listener.telemetry");
    return unauthenticated;
  });
  return open.includes(true);
}

function readOpenCeremonies(reader: ObjectReader): Pick<ListenerConfig, "openCeremonies"> {
  const openCeremonies = [
    ...(reader.boolean("disable_unauthed_generate_root_endpoints") === false ? (["generate-root"] as const) : []),
    ...(reader.boolean("disable_unauthed_rekey_endpoints") === false ? (["rekey"] as const) : []),
  ];
  return openCeremonies.length === 0 ? {} : { openCeremonies };
}

function readForwardedFor(reader: ObjectReader, body: HclObject): ForwardedForOptions | undefined {
  const authorized = readNetworks(reader, "x_forwarded_for_authorized_addrs", body);
  const config: ForwardedForOptions = {
    authorized,
    hopSkips: reader.integer("x_forwarded_for_hop_skips", 0, 100) ?? 0,
    rejectNotAuthorized: reader.boolean("x_forwarded_for_reject_not_authorized") ?? true,
    rejectNotPresent: reader.boolean("x_forwarded_for_reject_not_present") ?? true,
    clientCertHeader: reader.string("x_forwarded_for_client_cert_header")?.toLowerCase(),
  };
  return authorized.length === 0 ? undefined : config;
}

function readProxyProtocol(reader: ObjectReader, body: HclObject): ProxyProtocolOptions | undefined {
  const behavior = reader.choice("proxy_protocol_behavior", ["use_always", "allow_authorized", "deny_unauthorized"]);
  const authorized = readNetworks(reader, "proxy_protocol_authorized_addrs", body);
  if (behavior === undefined) return undefined;
  if (behavior !== "use_always" && authorized.length === 0) {
    throw new ConfigError(`${reader.where} needs proxy_protocol_authorized_addrs with ${behavior}`, body.at);
  }
  return { behavior, authorized };
}

function readNetworks(reader: ObjectReader, key: string, body: HclObject): readonly string[] {
  const networks = reader.texts(key) ?? [];
  if (Networks.parse(networks) === undefined) {
    throw new ConfigError(`${key} must be addresses and networks, as in "10.0.0.0/8"`, body.at);
  }
  return networks;
}

function readTls(reader: ObjectReader, body: HclObject): ListenerConfig["tls"] {
  const { where } = reader;
  const disabled = reader.boolean("tls_disable") ?? false;
  const certAt = reader.at("tls_cert_file") ?? reader.at("tls_key_file");
  const certFile = reader.string("tls_cert_file");
  const keyFile = reader.string("tls_key_file");
  const { minVersion, maxVersion } = readTlsVersions(reader, body);
  const clientCaFile = reader.string("tls_client_ca_file");
  const requireAt = reader.at("tls_require_and_verify_client_cert");
  const requireClientCert = reader.boolean("tls_require_and_verify_client_cert") ?? false;
  const noClientCerts = reader.boolean("tls_disable_client_certs") ?? false;
  const autoReload = reader.boolean("tls_auto_reload") ?? true;
  const reloadIntervalMs = reader.durationMs("tls_auto_reload_interval") ?? DEFAULT_RELOAD_INTERVAL_MS;
  if (disabled) {
    if (requireClientCert) {
      throw new ConfigError(`${where} disables TLS and requires client certificates; remove one of the two`, body.at);
    }
    if (certAt !== undefined) reader.warn(certAt, `${where} disables TLS: its certificate files are not used`);
    return "disabled";
  }
  if (noClientCerts && requireClientCert) {
    throw new ConfigError(`${where} both disables and requires client certificates`, body.at);
  }
  if (certFile === undefined && keyFile === undefined) {
    if (clientCaFile !== undefined || requireClientCert) {
      throw new ConfigError(`${where} needs tls_cert_file and tls_key_file to ask for client certificates`, body.at);
    }
    return "generated";
  }
  if (certFile === undefined || keyFile === undefined) {
    throw new ConfigError(`${where} needs both tls_cert_file and tls_key_file`, body.at);
  }
  if (requireClientCert && clientCaFile === undefined && requireAt !== undefined) {
    reader.warn(
      requireAt,
      "clients may show certificates of any authority that this system trusts; name yours in tls_client_ca_file",
    );
  }
  return {
    certFile,
    keyFile,
    minVersion,
    maxVersion,
    clientCaFile: noClientCerts ? undefined : clientCaFile,
    requireClientCert,
    reloadIntervalMs: autoReload ? Math.max(RELOAD_INTERVAL_MS_MIN, reloadIntervalMs) : undefined,
  };
}

function readAltNames(reader: ObjectReader, tls: ListenerConfig["tls"]): Pick<ListenerConfig, "altNames"> {
  const at = reader.at("tls_alt_names");
  const altNames = (reader.texts("tls_alt_names") ?? []).map((name) => name.toLowerCase());
  if (altNames.length === 0) return {};
  if (tls !== "generated") {
    throw new ConfigError("tls_alt_names is for a generated certificate, which this listener does not use", at);
  }
  if (altNames.length > ALT_NAMES_MAX) throw new ConfigError(`tls_alt_names has at most ${ALT_NAMES_MAX} names`, at);
  const bad = altNames.find((name) => !isHost(name));
  if (bad === undefined) return { altNames };
  throw new ConfigError(
    `tls_alt_names must be host names or IP addresses, without a port or a wildcard: ${JSON.stringify(bad)} is neither`,
    at,
  );
}

function isHost(name: string): boolean {
  if (isIP(name) !== 0) return !name.includes("%");
  return name.length <= HOST_NAME_MAX && name.split(".").every((label) => /^[a-z\d][a-z\d-]{0,62}$/.test(label));
}

function readTlsVersions(reader: ObjectReader, body: HclObject): Pick<TlsFilesConfig, "minVersion" | "maxVersion"> {
  const minAt = reader.at("tls_min_version");
  const min = reader.choice("tls_min_version", ["tls10", "tls11", "tls12", "tls13"]);
  const maxAt = reader.at("tls_max_version");
  const max = reader.choice("tls_max_version", ["tls10", "tls11", "tls12", "tls13"]);
  if ((min === "tls10" || min === "tls11") && minAt !== undefined)
    reader.warn(minAt, `tls_min_version is tls12: older versions are unsafe`);
  if ((max === "tls10" || max === "tls11") && maxAt !== undefined)
    reader.warn(maxAt, `tls_max_version is tls12: older versions are unsafe`);
  if (min === "tls13" && max !== undefined && max !== "tls13")
    throw new ConfigError(`tls_min_version of ${reader.where} is above its tls_max_version`, body.at);
  return {
    minVersion: min === "tls13" ? "TLSv1.3" : "TLSv1.2",
    maxVersion: max === undefined || max === "tls13" ? "TLSv1.3" : "TLSv1.2",
  };
}

/** `host:port`, `[v6]:port`, `host` or `:port`. */
function splitAddress(address: string, defaultPort: number, body: HclObject): { host: string; port: number } {
  const match = /^(?:\[([0-9a-fA-F:.%a-z]+)\]|([^:[\]/\s]*))(?::(\d{1,5}))?$/.exec(address);
  const port = match?.[3] === undefined ? defaultPort : Number(match[3]);
  if (match === null || port > 65_535) {
    throw new ConfigError(`the address ${JSON.stringify(address)} is not host:port`, body.at);
  }
  return { host: match[1] ?? match[2] ?? "", port };
}
