/** The blocks `listener`, `api_proxy` and `cache`. */
import { getCiphers } from "node:tls";
import type { Section } from "./section.ts";

const SERVICE_ACCOUNT_TOKEN = "/var/run/secrets/kubernetes.io/serviceaccount/token";

export interface ListenerTls {
  readonly certFile: string;
  readonly keyFile: string;
  readonly minVersion: "TLSv1.2" | "TLSv1.3";
  readonly maxVersion: "TLSv1.2" | "TLSv1.3";
  /** The suites of TLS 1.2 as a list for OpenSSL. */
  readonly ciphers: string | undefined;
  readonly clientCaFile: string | undefined;
  readonly requiresClientCert: boolean;
}

export interface SocketFile {
  readonly path: string;
  readonly mode: number | undefined;
  readonly user: string | undefined;
  readonly group: string | undefined;
}

export interface ListenerConfig {
  /** An empty host means all interfaces. */
  readonly address: { readonly host: string; readonly port: number } | SocketFile;
  readonly tls: ListenerTls | undefined;
  readonly requiresRequestHeader: boolean;
  /** The names in `Host` for which the auto-auth token is used, in lower case. A leading `*` matches any text. */
  readonly allowedHosts: readonly string[] | undefined;
  /** The origins of the web pages that may use the auto-auth token, or `*`. */
  readonly allowedOrigins: readonly string[];
  readonly metricsOnly: boolean;
  readonly allowsQuit: boolean;
  readonly maxRequestBytes: number;
  readonly maxRequestDurationMs: number;
  readonly readHeaderTimeoutMs: number;
  readonly readTimeoutMs: number;
  readonly idleTimeoutMs: number;
}

/** Says which requests get the auto-auth token. */
export type TokenUse = "never" | "if-missing" | "force";

export interface ApiProxyConfig {
  readonly tokenUse: TokenUse | undefined;
  readonly prependsNamespace: boolean;
}

export interface PersistConfig {
  readonly directory: string;
  readonly keyFile: string;
  /** True if the key is a service account's token, which Kubernetes replaces from time to time. */
  readonly keyRotates: boolean;
  readonly exitsOnError: boolean;
}

export interface CacheConfig {
  readonly tokenUse: TokenUse | undefined;
  readonly persist: PersistConfig | undefined;
}

const REQUEST_BYTES = { default: 32 * 2 ** 20, max: 2 ** 30 } as const;
const ADMIT_ALL = "set tls_require_and_verify_client_cert = false";
const TLS_VERSIONS = ["tls10", "tls11", "tls12", "tls13"] as const;
const TLS13_SUITES = ["TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256", "TLS_AES_128_GCM_SHA256"];

export function readListener(section: Section, type: string): ListenerConfig {
  if (type !== "tcp" && type !== "unix") section.fail('is not supported: use "tcp" or "unix"');
  const quit = (api: Section): boolean => api.boolean("enable_quit") ?? false;
  const size =
    section.integer("max_request_size", -Number.MAX_SAFE_INTEGER, REQUEST_BYTES.max) || REQUEST_BYTES.default;
  // The agent's metrics never need a token.
  section.merged("telemetry", (telemetry) => telemetry.skip("unauthenticated_metrics_access"));
  section.ignore({ http_write_timeout: "max_request_duration limits the wait for a response" });
  return {
    address: type === "unix" ? readSocketFile(section) : readHostAndPort(section),
    tls: readTls(section, type),
    requiresRequestHeader: section.boolean("require_request_header") ?? false,
    allowedHosts: readNames(
      section,
      "allowed_hosts",
      /^(?:\*|(?:\*\.)?[\w.-]+)$/,
      "proxy.example.com or *.example.com",
    ),
    allowedOrigins:
      readNames(section, "allowed_origins", /^(?:\*|[a-z-]+:\/\/[^/*\s]+)$/, "https://app.example.com") ?? [],
    metricsOnly: section.choice("role", ["default", "metrics_only"]) === "metrics_only",
    allowsQuit: [section.merged("agent_api", quit), section.merged("proxy_api", quit)].includes(true),
    maxRequestBytes: size < 0 ? REQUEST_BYTES.max : size,
    maxRequestDurationMs: section.delayMs("max_request_duration") ?? 90_000,
    readHeaderTimeoutMs: section.delayMs("http_read_header_timeout") ?? 10_000,
    readTimeoutMs: section.delayMs("http_read_timeout") ?? 30_000,
    idleTimeoutMs: section.delayMs("http_idle_timeout") ?? 300_000,
  };
}

export function readApiProxy(section: Section): ApiProxyConfig {
  return {
    tokenUse: readTokenUse(section),
    prependsNamespace: section.boolean("prepend_configured_namespace") ?? false,
  };
}

export function readCache(section: Section): CacheConfig {
  const at = section.at("cache_static_secrets");
  if (section.boolean("cache_static_secrets") === true) {
    section.report("cache_static_secrets is not supported: each read of a KV secret goes to the cluster", at);
  }
  const [persist, second] = section.typed("persist", readPersist);
  if (second !== undefined) section.fail("has more than one persist");
  return { tokenUse: readTokenUse(section), persist };
}

function readPersist(section: Section, type: string): PersistConfig {
  if (type !== "file" && type !== "kubernetes") section.fail('is not supported: use "file" or "kubernetes"');
  // The file is always kept, so that any number of restarts issues nothing.
  section.skip("keep_after_import");
  const keyRotates = type === "kubernetes";
  return {
    directory: section.required("path"),
    keyFile: keyRotates
      ? (section.text("service_account_token_file") ?? SERVICE_ACCOUNT_TOKEN)
      : section.required("key_file"),
    keyRotates,
    exitsOnError: section.boolean("exit_on_err") ?? true,
  };
}

function readTokenUse(section: Section): TokenUse | undefined {
  // Every read is linearizable.
  section.skip("enforce_consistency", "when_inconsistent");
  const node = section.node("use_auto_auth_token");
  if (node === undefined) return undefined;
  const text = "value" in node ? String(node.value).toLowerCase() : "";
  if (text === "force") return "force";
  if (["true", "t", "1"].includes(text)) return "if-missing";
  if (["false", "f", "0"].includes(text)) return "never";
  return section.report('use_auto_auth_token must be true, false or "force"', node.at);
}

function readNames(section: Section, key: string, form: RegExp, example: string): string[] | undefined {
  const at = section.at(key);
  const names = section.texts(key)?.map((name) => name.toLowerCase());
  if (names?.some((name) => !form.test(name))) section.report(`${key} must list names such as ${example}`, at);
  return names;
}

function readHostAndPort(section: Section): ListenerConfig["address"] {
  const at = section.at("address");
  const match = /^(?:\[([^[\]]+)\]|([^:[\]/\s]*)):(\d{1,5})$/.exec(section.text("address") ?? "127.0.0.1:8200");
  if (match === null || Number(match[3]) > 65_535) section.report("address must be host:port", at);
  return { host: match?.[1] ?? match?.[2] ?? "", port: Number(match?.[3]) };
}

function readSocketFile(section: Section): SocketFile {
  return {
    path: section.required("address"),
    mode: section.mode("socket_mode"),
    user: section.text("socket_user"),
    group: section.text("socket_group"),
  };
}

function readTls(section: Section, type: string): ListenerTls | undefined {
  const [certFile, keyFile] = [section.text("tls_cert_file"), section.text("tls_key_file")];
  const disabled = section.boolean("tls_disable") ?? (type === "unix" && certFile === undefined);
  const caAt = section.at("tls_client_ca_file") ?? section.position;
  const clientCaFile = section.text("tls_client_ca_file");
  const chosen = section.boolean("tls_require_and_verify_client_cert");
  // The listener has no other use for a CA of clients.
  const requiresClientCert = chosen ?? clientCaFile !== undefined;
  const settings = {
    minVersion: section.choice("tls_min_version", TLS_VERSIONS) === "tls13" ? "TLSv1.3" : "TLSv1.2",
    maxVersion: (section.choice("tls_max_version", TLS_VERSIONS) ?? "tls13") === "tls13" ? "TLSv1.3" : "TLSv1.2",
    ciphers: readCipherSuites(section),
    clientCaFile,
  } as const;
  section.skip("tls_disable_client_certs", "tls_prefer_server_cipher_suites");
  if (disabled && requiresClientCert) {
    section.fail(`disables TLS and requires client certificates: remove tls_disable, or ${ADMIT_ALL}`);
  } else if (requiresClientCert && chosen === undefined) {
    section.warn(
      caAt,
      `tls_client_ca_file makes this listener refuse clients without a certificate. To admit them, ${ADMIT_ALL}; true ends this warning`,
    );
  }
  if (disabled) return undefined;
  if (certFile === undefined || keyFile === undefined) {
    return section.fail("needs tls_cert_file and tls_key_file, or tls_disable = true");
  }
  return { certFile, keyFile, requiresClientCert, ...settings };
}

/** Translates IANA's names to OpenSSL's. As in Vault, the list does not limit TLS 1.3. */
function readCipherSuites(section: Section): string | undefined {
  const at = section.at("tls_cipher_suites");
  const names = section.text("tls_cipher_suites")?.split(",");
  const suites = names?.map((given) => {
    const name = given.trim().toUpperCase();
    const suite = name.includes("_WITH_")
      ? name
          .replace(/^TLS_(?:RSA_WITH_)?|WITH_|CBC_/g, "")
          .replace("AES_", "AES")
          .replace("POLY1305_SHA256", "POLY1305")
          .replaceAll("_", "-")
      : name;
    if (getCiphers().includes(suite.toLowerCase())) return suite;
    section.report(`tls_cipher_suites has a suite that is not supported: ${JSON.stringify(given.trim())}`, at);
    return suite;
  });
  return suites && [...suites.filter((suite) => !suite.startsWith("TLS_")), ...TLS13_SUITES].join(":");
}
