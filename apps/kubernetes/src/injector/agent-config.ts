/** Builds the agent's configuration from annotations. It is sent as JSON, in which their text stays text. */
import { LOGIN_TYPES, MACHINE_LOGINS } from "@strongroom/delivery/logins";
import { LOG_LEVEL_NAMES } from "@strongroom/runtime";
import { type Annotations, isUrl, refuse } from "./annotations.ts";
import type { SecretFiles } from "./secret-files.ts";

/** The volume that only the agent mounts. */
export const HOME = "/home/vault";
export const READY_FILE: string = `${HOME}/ready`;

/** The settings for pods whose annotations do not replace them. */
export interface ServerDefaults {
  readonly address: string;
  readonly authPath: string;
  readonly namespace?: string | undefined;
  /** The CA of `address`, in PEM. */
  readonly caCert?: string | undefined;
}

export interface ConfigParts {
  readonly server: ServerDefaults;
  readonly files: SecretFiles;
  readonly isSidecar: boolean;
  /** The service account's token in the agent's container, if it has one. */
  readonly accountToken: string | undefined;
}

export interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: object;
}

export interface AgentConfig {
  readonly config: object;
  /** The CA to pass on, unless the pod brings its own. */
  readonly caCert: string | undefined;
}

const RETRIES = { min: 0, max: 1000 };
const PORTS = { min: 1, max: 65_535 };
const LOG_FORMATS = ["standard", "json"];

/** Throws `SetupError`. */
export function readAgentConfig(annotations: Annotations, parts: ConfigParts): AgentConfig {
  const { server, files, isSidecar } = parts;
  const authType = annotations.choice("auth-type", MACHINE_LOGINS) ?? "kubernetes";
  const retries = annotations.integer("client-max-retries", RETRIES);
  const vault = {
    ...readServer(annotations, server),
    namespace: annotations.text("namespace") ?? server.namespace,
    // The agent reads 0 as its default, and -1 as no retry.
    retry: retries === undefined ? undefined : { num_retries: retries || -1 },
  };
  const sink = (path: string, mode: string): object => ({ type: "file", config: { path, mode } });
  const config = {
    vault,
    auto_auth: {
      method: {
        type: authType,
        mount_path: annotations.text("auth-path") ?? (authType === "kubernetes" ? server.authPath : authType),
        config: readCredentials(annotations, authType, parts.accountToken),
        min_backoff: annotations.duration("auth-min-backoff"),
        max_backoff: annotations.duration("auth-max-backoff"),
        exit_on_err: annotations.boolean("agent-auto-auth-exit-on-err"),
      },
      sink: [
        sink(`${HOME}/.vault-token`, "0600"),
        ...(files.tokenFile ? [sink(files.tokenFile.path, files.tokenFile.mode)] : []),
      ],
      revoke_on_shutdown: isSidecar ? annotations.boolean("agent-revoke-on-shutdown") : undefined,
    },
    template: files.templates,
    template_config: {
      // A sidecar that ends during an outage could not renew its leases afterwards.
      exit_on_retry_failure: annotations.boolean("template-config-exit-on-retry-failure") ?? !isSidecar,
      apply_removals: annotations.boolean("template-config-apply-removals"),
      static_secret_render_interval: annotations.duration("template-static-secret-render-interval"),
    },
    log_level: annotations.choice("log-level", LOG_LEVEL_NAMES),
    log_format: annotations.choice("log-format", LOG_FORMATS),
    ...(isSidecar && readSidecar(annotations)),
  };
  return { config, caCert: caToPass(vault, server) };
}

/**
 * Returns the server's settings for an agent whose configuration is in a ConfigMap. Variables take precedence over that
 * file, so an empty `service` leaves the address and the CA to it. Throws `SetupError`.
 */
export function readServerVariables(
  annotations: Annotations,
  server: ServerDefaults,
): Pick<AgentConfig, "caCert"> & { readonly env: readonly Variable[] } {
  const given = readServer(annotations, server);
  const usesFile = annotations.raw("service") === "";
  const values = {
    VAULT_ADDR: usesFile ? undefined : given.address,
    VAULT_CACERT: given.ca_cert,
    VAULT_CAPATH: given.ca_path,
    VAULT_CLIENT_CERT: given.client_cert,
    VAULT_CLIENT_KEY: given.client_key,
    VAULT_TLS_SERVER_NAME: given.tls_server_name,
    VAULT_SKIP_VERIFY: given.tls_skip_verify?.toString(),
    VAULT_MAX_RETRIES: annotations.integer("client-max-retries", RETRIES)?.toString(),
    VAULT_LOG_LEVEL: annotations.choice("log-level", LOG_LEVEL_NAMES),
    VAULT_LOG_FORMAT: annotations.choice("log-format", LOG_FORMATS),
  };
  return {
    env: Object.entries(values).flatMap(([name, value]) => (value === undefined ? [] : { name, value })),
    caCert: usesFile ? undefined : caToPass(given, server),
  };
}

/** A pod that chooses plain HTTP gets no CA, which its agent would refuse. */
function caToPass(
  { address, ca_cert, ca_path }: ReturnType<typeof readServer>,
  server: ServerDefaults,
): string | undefined {
  const bringsTrust = (ca_cert ?? ca_path) !== undefined;
  return bringsTrust || /^http:/i.test(address) ? undefined : server.caCert;
}

function readServer(annotations: Annotations, server: ServerDefaults) {
  const [cert, key] = [annotations.text("client-cert"), annotations.text("client-key")];
  if ((cert === undefined) !== (key === undefined)) refuse("client-cert", "and client-key need each other");
  return {
    address: annotations.checked("service", isUrl, "a URL such as https://host:8200") ?? server.address,
    ca_cert: annotations.text("ca-cert"),
    ca_path: annotations.text("ca-key"),
    client_cert: cert,
    client_key: key,
    tls_server_name: annotations.text("tls-server-name"),
    tls_skip_verify: annotations.boolean("tls-skip-verify"),
  };
}

function readCredentials(annotations: Annotations, type: string, accountToken: string | undefined): object {
  const { required = [], optional = [] } = LOGIN_TYPES[type]?.agentKeys ?? {};
  const annotationOf = (key: string): string => `auth-config-${key.replaceAll("_", "-")}`;
  const spellingsOf = (key: string): string[] => [annotationOf(key), `auth-config-${key}`];
  const config = new Map<string, string | boolean | undefined>();
  for (const key of [...required, ...optional]) {
    const [dashed, plain] = spellingsOf(key).map((name) =>
      key.startsWith("remove_") ? annotations.boolean(name) : annotations.text(name),
    );
    config.set(key, (key === "role" ? annotations.text("role") : undefined) ?? dashed ?? plain);
  }
  for (const key of ["access_key", "secret_key", "session_token"].flatMap(spellingsOf)) {
    if (annotations.text(key) !== undefined)
      refuse(key, "is not supported: give the pod's service account a role in AWS");
  }
  const missing = required.find((key) => config.get(key) === undefined);
  if (missing !== undefined) refuse(missing === "role" ? "role" : annotationOf(missing), `is required for ${type}`);
  if (type === "kubernetes" && config.get("token_path") === undefined) {
    const advice = "is required, because the pod mounts no token of its service account";
    config.set("token_path", accountToken ?? refuse("agent-service-account-token-volume-name", advice));
  }
  return Object.fromEntries(config);
}

/** A sidecar always saves its token and leases, so that a restart of its container issues no new credentials. */
function readSidecar(annotations: Annotations): object {
  const persist = {
    type: "file",
    path: `${HOME}/cache`,
    key_file: `${HOME}/cache-key`,
    exit_on_err: annotations.boolean("agent-cache-exit-on-err") ?? false,
  };
  const isProxy = annotations.boolean("agent-cache-enable") ?? false;
  const allowsQuit = annotations.boolean("agent-enable-quit") ?? false;
  const port = annotations.integer("agent-cache-listener-port", PORTS) ?? 8200;
  const tokenUse = annotations.choice("agent-cache-use-auto-auth-token", ["true", "false", "force"]) ?? "true";
  const listener = {
    type: "tcp",
    address: `127.0.0.1:${port}`,
    tls_disable: true,
    agent_api: { enable_quit: allowsQuit },
  };
  const metricsPort = annotations.integer("agent-metrics-listener-port", PORTS);
  const listeners = [
    ...(isProxy || allowsQuit ? [listener] : []),
    ...(metricsPort
      ? [{ type: "tcp", address: `0.0.0.0:${metricsPort}`, tls_disable: true, role: "metrics_only" }]
      : []),
  ];
  return {
    ready_file: READY_FILE,
    cache: { persist },
    ...(isProxy && { api_proxy: { use_auto_auth_token: tokenUse } }),
    ...(listeners.length > 0 && { listener: listeners }),
  };
}
