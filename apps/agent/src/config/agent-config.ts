/** The configuration of the agent and the proxy, from files with the keys of Vault and OpenBao. */
import { resolve } from "node:path";
import type { HclObject } from "@strongroom/hcl";
import { ConfigError, interpretSources } from "@strongroom/hcl/config";
import { LOG_LEVEL_NAMES, type LogLevel, logLevelOf } from "@strongroom/runtime";
import {
  type AutoAuthConfig,
  type Environment,
  readAutoAuth,
  readTlsFiles,
  type TlsFiles,
} from "./auto-auth-config.ts";
import {
  type CacheConfig,
  type ListenerConfig,
  readApiProxy,
  readCache,
  readListener,
  type TokenUse,
} from "./proxy-config.ts";
import { Section } from "./section.ts";
import {
  type ExecConfig,
  readEnvTemplate,
  readExec,
  readTemplate,
  readTemplateSettings,
  type TemplateConfig,
  type TemplateSettings,
  type TemplateSource,
} from "./template-config.ts";

/** The values of flags and variables, by the name of the key that each replaces. */
export interface Overrides {
  readonly address?: string | undefined;
  readonly namespace?: string | undefined;
  readonly caCert?: string | undefined;
  readonly caCertBytes?: string | undefined;
  readonly caPath?: string | undefined;
  readonly clientCert?: string | undefined;
  readonly clientKey?: string | undefined;
  readonly tlsServerName?: string | undefined;
  readonly tlsSkipVerify?: boolean | undefined;
  readonly numRetries?: number | undefined;
  readonly exitAfterAuth?: boolean | undefined;
  readonly logLevel?: string | undefined;
  readonly logFormat?: string | undefined;
  readonly logFile?: string | undefined;
  readonly logRotateBytes?: number | undefined;
  readonly logRotateMs?: number | undefined;
  readonly logRotateMaxFiles?: number | undefined;
}

export interface ClusterConfig extends TlsFiles {
  readonly addresses: readonly string[];
  readonly namespace: string | undefined;
  /** The namespace of the auth method, if one is given. */
  readonly loginNamespace: string | undefined;
  readonly caCertBytes: string | undefined;
  readonly caPath: string | undefined;
  readonly serverName: string | undefined;
  readonly skipVerify: boolean;
  readonly retries: number;
}

export interface LogFileConfig {
  readonly path: string;
  readonly maxBytes: number;
  readonly maxAgeMs: number;
  /** The number of rotated files to keep. 0 keeps all, and -1 keeps none. */
  readonly maxFiles: number;
}

interface LogConfig {
  readonly level: LogLevel;
  readonly format: "standard" | "json";
  readonly file: LogFileConfig | undefined;
}

export interface AgentConfig {
  readonly cluster: ClusterConfig;
  readonly autoAuth: AutoAuthConfig | undefined;
  readonly templates: readonly TemplateConfig[];
  readonly envTemplates: readonly TemplateSource[];
  readonly templateSettings: TemplateSettings;
  readonly exec: ExecConfig | undefined;
  readonly listeners: readonly ListenerConfig[];
  readonly tokenUse: TokenUse;
  readonly prependsNamespace: boolean;
  readonly cache: CacheConfig | undefined;
  readonly exitAfterAuth: boolean;
  readonly pidFile: string | undefined;
  readonly readyFile: string | undefined;
  readonly log: LogConfig;
  /** Notes on keys that have no effect. */
  readonly warnings: readonly string[];
}

export interface ConfigContext {
  readonly program: "agent" | "proxy";
  readonly overrides: Overrides;
  readonly environment: Environment;
}

const DEFAULT_RETRIES = 12;
const TELEMETRY_WITHOUT_SINK = new Set(["prometheus_retention_time", "disable_hostname", "enable_hostname_label"]);
/** Each of these keys makes Vault's agent send its metrics to another system. */
const TELEMETRY_SINK =
  /^(?:statsd_address|statsite_address|dogstatsd_addr|circonus_(?:api_token|submission_url)|stackdriver_project_id)$/;

/** Parses HCL or JSON. Throws `ConfigError` with the file and the line. */
export function parseAgentConfig(
  sources: readonly { readonly name: string; readonly source: string }[],
  context: ConfigContext,
): AgentConfig {
  return interpretSources(sources, (trees) => {
    const warnings: string[] = [];
    const at = { line: 1, column: 1 };
    const root: HclObject = { kind: "object", entries: trees.flatMap((tree) => tree.entries), at };
    return { ...readRoot(new Section(root, "the configuration", warnings), context), warnings };
  });
}

function readRoot(root: Section, { program, overrides, environment }: ConfigContext): Omit<AgentConfig, "warnings"> {
  if (program === "proxy") {
    const reason = "the proxy renders no templates. Run `strongroom agent`";
    root.refuse({ template: reason, env_template: reason, template_config: reason, exec: reason });
  }
  const autoAuth = root.optional("auto_auth", (section) => readAutoAuth(section, environment));
  const apiProxy = root.merged("api_proxy", readApiProxy);
  const cache = root.optional("cache", readCache);
  const config = {
    cluster: root.merged("vault", (section) => readCluster(section, overrides, autoAuth?.method.namespace)),
    autoAuth,
    templates: root.each("template", readTemplate),
    envTemplates: root.labelled("env_template", readEnvTemplate),
    templateSettings: root.merged("template_config", readTemplateSettings),
    exec: root.optional("exec", readExec),
    listeners: root.typed("listener", readListener),
    tokenUse: apiProxy.tokenUse ?? cache?.tokenUse ?? "never",
    prependsNamespace: apiProxy.prependsNamespace,
    cache,
    exitAfterAuth: pick(root.boolean("exit_after_auth"), overrides.exitAfterAuth) ?? false,
    pidFile: root.text("pid_file"),
    readyFile: root.text("ready_file"),
    log: readLog(root, overrides, program),
  };
  for (const { key, value, at } of root.sections("telemetry").flatMap((telemetry) => telemetry.entries)) {
    if (TELEMETRY_WITHOUT_SINK.has(key)) continue;
    const advice = `scrape /${program}/v1/metrics?format=prometheus`;
    if (TELEMETRY_SINK.test(key) && !(value.kind === "string" && value.value === "")) {
      throw new ConfigError(`${key} is not supported: ${advice}`, at);
    }
    root.warn(at, `${key} in telemetry has no effect: ${advice}`);
  }
  const connections = "idle connections close after 4 s";
  root.ignore({ disable_idle_connections: connections, disable_keep_alives: connections });
  root.skip("disable_mlock");
  root.finish();
  const conflict = conflictIn(config);
  if (conflict !== undefined) throw new ConfigError(conflict);
  return config;
}

function readCluster(section: Section, overrides: Overrides, loginNamespace: string | undefined): ClusterConfig {
  const at = section.at("address") ?? section.at("addresses");
  const inFile = [...(section.texts("address") ?? []), ...(section.texts("addresses") ?? [])];
  const given = overrides.address?.split(",") ?? (inFile.length > 0 ? inFile : ["https://127.0.0.1:8200"]);
  const files = readTlsFiles(section);
  const caPath = section.text("ca_path");
  const replacesCa = (overrides.caCert ?? overrides.caPath ?? overrides.caCertBytes) !== undefined;
  const retries = section.merged("retry", (retry) => retry.integer("num_retries", -1, 1_000_000)) || DEFAULT_RETRIES;
  return {
    addresses: given.map((text) => addressOf(text.trim(), overrides.address === undefined ? at : undefined)),
    namespace: pick(section.text("namespace") ?? loginNamespace, overrides.namespace),
    loginNamespace: loginNamespace && pick(loginNamespace, overrides.namespace),
    caCert: replacesCa ? overrides.caCert : files.caCert,
    caPath: replacesCa ? overrides.caPath : caPath,
    caCertBytes: overrides.caCertBytes,
    clientCert: overrides.clientCert ?? files.clientCert,
    clientKey: overrides.clientKey ?? files.clientKey,
    serverName: pick(section.text("tls_server_name"), overrides.tlsServerName),
    skipVerify: pick(section.boolean("tls_skip_verify"), overrides.tlsSkipVerify) ?? false,
    retries: overrides.numRetries ?? Math.max(0, retries),
  };
}

function addressOf(text: string, at: ConfigError["at"]): string {
  const url = URL.parse(text);
  if (url?.protocol !== "http:" && url?.protocol !== "https:") {
    throw new ConfigError("the address must be a URL such as https://host:8200", at);
  }
  return url.origin + url.pathname.replace(/\/$/, "");
}

function readLog(root: Section, overrides: Overrides, program: string): LogConfig {
  const level = logLevelOf(pick(root.choice("log_level", LOG_LEVEL_NAMES), overrides.logLevel) ?? "info");
  if (level === undefined) throw new ConfigError("the log level must be debug, info, warn or error");
  const format =
    pick<string>(root.choice("log_format", ["standard", "json"]), overrides.logFormat?.toLowerCase()) ?? "standard";
  if (format !== "standard" && format !== "json") throw new ConfigError("the log format must be standard or json");
  const path = pick(root.text("log_file"), overrides.logFile);
  const rotation = {
    maxBytes: pick(root.integer("log_rotate_bytes", 0, Number.MAX_SAFE_INTEGER), overrides.logRotateBytes) || Infinity,
    maxAgeMs: pick(root.durationMs("log_rotate_duration"), overrides.logRotateMs) || 86_400_000,
    maxFiles: pick(root.integer("log_rotate_max_files", -1, 1_000_000), overrides.logRotateMaxFiles) ?? 0,
  };
  if (path === undefined) return { level, format, file: undefined };
  return { level, format, file: { path: path.endsWith("/") ? `${path}${program}.log` : path, ...rotation } };
}

/** Both arguments are evaluated, so that a key counts as read even if a flag replaces it. */
function pick<T>(inFile: T | undefined, override: T | undefined): T | undefined {
  return override ?? inFile;
}

/** Describes the first combination of blocks that cannot work. */
function conflictIn(config: Omit<AgentConfig, "warnings">): string | undefined {
  const { autoAuth, templates, envTemplates, exec, listeners, tokenUse, exitAfterAuth } = config;
  const needsToken = templates.length > 0 || exec !== undefined || tokenUse !== "never";
  if (autoAuth === undefined) {
    if (needsToken || exitAfterAuth) return "templates, exec, use_auto_auth_token and exit_after_auth need auto_auth";
    if (listeners.length === 0) return "the configuration needs auto_auth or a listener";
  } else if (autoAuth.method.wrapTtlSeconds !== undefined && needsToken) {
    return "a method with wrap_ttl leaves the agent no token for templates or use_auto_auth_token";
  } else if (!needsToken && autoAuth.sinks.length === 0) {
    return "auto_auth needs a sink, a template or use_auto_auth_token";
  }
  if (exec === undefined && envTemplates.length > 0) return "env_template needs exec";
  if (exec !== undefined && exitAfterAuth) return "exec cannot be combined with exit_after_auth";
  const unaimed = templates.find(
    ({ reaction }) => reaction?.kind === "signal" && (reaction.pidFile ?? reaction.processName) === undefined,
  );
  if (unaimed !== undefined && exec === undefined)
    return `the signal of ${unaimed.name} needs pid_file, process_name or exec`;
  const files = [
    ...templates.map(({ destination }) => destination),
    ...(autoAuth?.sinks ?? []).map(({ path }) => path),
  ];
  const names = [...files.map((file) => resolve(file)), ...envTemplates.map(({ name }) => name)];
  const twice = names.find((name, index) => name !== "/dev/null" && names.indexOf(name) !== index);
  return twice === undefined ? undefined : `${twice} is written by two blocks`;
}
