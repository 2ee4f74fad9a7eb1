/** The configuration of the agent and the proxy, from files with the keys of Vault and OpenBao. */
import { resolve } from "node:path";
import type { RolloutSettings } from "@strongroom/delivery";
import type { HclObject } from "@strongroom/hcl";
import { ConfigError, interpretSources, parseConfigSource } from "@strongroom/hcl/config";
import {
  asError,
  caOverRemoteHttp,
  findUnusedCa,
  LOG_LEVEL_NAMES,
  type LogLevel,
  logLevelOf,
} from "@strongroom/runtime";
import {
  type AutoAuthConfig,
  type Environment,
  readAutoAuth,
  readTlsFiles,
  type TlsFiles,
} from "./auto-auth-config.ts";
import { ALL_BLOCKS, hintFor, type KeysByBlock } from "./key-hints.ts";
import {
  type CacheConfig,
  type ListenerConfig,
  readApiProxy,
  readCache,
  readListener,
  type TokenUse,
} from "./proxy-config.ts";
import { readRollout } from "./rollout-config.ts";
import { Notes, Section } from "./section.ts";
import {
  type ExecConfig,
  readDefaultMode,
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
  readonly timeoutMs?: number | undefined;
  readonly exitAfterAuth?: boolean | undefined;
  readonly logLevel?: string | undefined;
  readonly logFormat?: string | undefined;
  readonly logFile?: string | undefined;
  readonly logRotateBytes?: number | undefined;
  readonly logRotateMs?: number | undefined;
  readonly logRotateMaxFiles?: number | undefined;
}

export interface ClusterConfig extends TlsFiles {
  /** The reason why a given CA protects nothing. It fails the check, but not a start, which may be unattended. */
  readonly unusedCa: string | undefined;
  readonly addresses: readonly string[];
  readonly namespace: string | undefined;
  /** The namespace of the auth method, if one is given. */
  readonly loginNamespace: string | undefined;
  readonly caCertBytes: string | undefined;
  readonly caPath: string | undefined;
  readonly serverName: string | undefined;
  readonly skipVerify: boolean;
  readonly retries: number;
  /** Replaces the default time limit of a request. */
  readonly timeoutMs: number | undefined;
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
  readonly rollout: RolloutSettings;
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

export interface ConfigSource {
  readonly name: string;
  readonly source: string;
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

/** Parses HCL or JSON. Throws one `ConfigError` for all mistakes, each on a line with its file and position. */
export function parseAgentConfig(sources: readonly ConfigSource[], context: ConfigContext): AgentConfig {
  const { config, mistakes } = examineAgentConfig(sources, context);
  if (config === undefined || mistakes.length > 0) throw new ConfigError(mistakes.join("\n"));
  return config;
}

/** A configuration with mistakes is good only for further checks. After a syntax error there is none. */
export function examineAgentConfig(
  sources: readonly ConfigSource[],
  context: ConfigContext,
): { readonly config: AgentConfig | undefined; readonly mistakes: readonly string[] } {
  try {
    return interpretSources(sources, (trees, locate, sourceIndex) => {
      const { config, notes } = readTrees(trees, context);
      const unknown = notes.unknownKeys.map((one) => {
        const hint = hintFor(one, knownKeys());
        return new ConfigError(`${one.where} has no key ${JSON.stringify(one.key)}${hint}`, one.at);
      });
      const mistakes = [...notes.mistakes, ...unknown]
        .map((error) => ({ message: locate(error).message, file: sourceIndex(error), line: error.at?.line ?? 0 }))
        .sort((a, b) => a.file - b.file || a.line - b.line);
      return { config, mistakes: mistakes.map(({ message }) => message) };
    });
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return { config: undefined, mistakes: sources.flatMap(syntaxErrorOf) };
  }
}

function syntaxErrorOf(source: ConfigSource): readonly string[] {
  try {
    return interpretSources([source], () => []);
  } catch (error) {
    return [asError(error).message];
  }
}

/** Returns the keys that the readers ask for. */
export function knownKeys(): KeysByBlock {
  const context = { program: "agent", overrides: {}, environment: {} } as const;
  return readTrees([parseConfigSource(ALL_BLOCKS)], context).notes.knownKeys;
}

function readTrees(trees: readonly HclObject[], context: ConfigContext): { config: AgentConfig; notes: Notes } {
  const notes = new Notes();
  const root: HclObject = {
    kind: "object",
    entries: trees.flatMap((tree) => tree.entries),
    at: { line: 1, column: 1 },
  };
  const config = readRoot(new Section(root, { name: "the configuration", path: "" }, notes), context);
  return { config: { ...config, warnings: notes.warnings }, notes };
}

function readRoot(root: Section, { program, overrides, environment }: ConfigContext): Omit<AgentConfig, "warnings"> {
  if (program === "proxy") {
    const reason = "the proxy renders no templates. Run `strongroom agent`";
    root.refuse({ template: reason, env_template: reason, template_config: reason, exec: reason, rollout: reason });
  }
  const autoAuth = root.optional("auto_auth", (section) => readAutoAuth(section, environment));
  const apiProxy = root.merged("api_proxy", readApiProxy);
  const cache = root.optional("cache", readCache);
  const defaultMode = readDefaultMode(root, environment);
  const config = {
    cluster: root.merged("vault", (section) => readCluster(section, overrides, autoAuth?.method.namespace)),
    autoAuth,
    templates: root.each("template", (section) => readTemplate(section, defaultMode)),
    envTemplates: root.labelled("env_template", readEnvTemplate),
    templateSettings: root.merged("template_config", readTemplateSettings),
    exec: root.optional("exec", readExec),
    rollout: root.merged("rollout", readRollout),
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
      root.report(`${key} is not supported: ${advice}`, at);
    } else root.warn(at, `${key} in telemetry has no effect: ${advice}`);
  }
  const connections = "idle connections close after 4 s";
  root.ignore({ disable_idle_connections: connections, disable_keep_alives: connections });
  root.skip("disable_mlock");
  root.finish();
  for (const conflict of conflictsIn(config)) root.report(conflict);
  return config;
}

function readCluster(section: Section, overrides: Overrides, loginNamespace: string | undefined): ClusterConfig {
  const at = section.at("address") ?? section.at("addresses");
  const inFile = [...(section.texts("address") ?? []), ...(section.texts("addresses") ?? [])];
  const given = overrides.address?.split(",") ?? (inFile.length > 0 ? inFile : ["https://127.0.0.1:8200"]);
  const addresses = given.map((text) => addressOf(text.trim()));
  if (addresses.includes(undefined)) {
    section.report("the address must be a URL such as https://host:8200", overrides.address ? undefined : at);
  }
  const files = readTlsFiles(section);
  const caPath = section.text("ca_path");
  const replacesCa = (overrides.caCert ?? overrides.caPath ?? overrides.caCertBytes) !== undefined;
  const retries = section.merged("retry", (retry) => retry.integer("num_retries", -1, 1_000_000)) || DEFAULT_RETRIES;
  const authorities = {
    "-ca-cert or VAULT_CACERT": overrides.caCert ?? overrides.caCertBytes,
    "-ca-path or VAULT_CAPATH": overrides.caPath,
    ca_cert: files.caCert,
    ca_path: caPath,
  };
  const unusedCa = findUnusedCa(addresses.map((address = "") => caOverRemoteHttp(authorities, "address", address)));
  return {
    unusedCa,
    addresses: addresses.filter((address) => address !== undefined),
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
    timeoutMs: overrides.timeoutMs,
  };
}

function addressOf(text: string): string | undefined {
  const url = URL.parse(text);
  if (url?.protocol !== "http:" && url?.protocol !== "https:") return undefined;
  return url.origin + url.pathname.replace(/\/$/, "");
}

function readLog(root: Section, overrides: Overrides, program: string): LogConfig {
  const named = logLevelOf(pick(root.choice("log_level", LOG_LEVEL_NAMES), overrides.logLevel) ?? "info");
  const level = named ?? root.report("the log level must be debug, info, warn or error") ?? "info";
  const given = pick<string>(root.choice("log_format", ["standard", "json"]), overrides.logFormat?.toLowerCase());
  const format = given === "json" ? "json" : "standard";
  if (given !== undefined && given !== format) root.report("the log format must be standard or json");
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

/** Describes the combinations of blocks that cannot work. */
function* conflictsIn(config: Omit<AgentConfig, "warnings">): Generator<string, void> {
  const { autoAuth, templates, envTemplates, exec, listeners, tokenUse, exitAfterAuth } = config;
  const needsToken = templates.length > 0 || exec !== undefined || tokenUse !== "never";
  if (autoAuth === undefined) {
    if (needsToken || exitAfterAuth) yield "templates, exec, use_auto_auth_token and exit_after_auth need auto_auth";
    else if (listeners.length === 0) yield "the configuration needs auto_auth or a listener";
  } else if (autoAuth.method.wrapTtlSeconds !== undefined && needsToken) {
    yield "a method with wrap_ttl leaves the agent no token for templates or use_auto_auth_token";
  } else if (!needsToken && autoAuth.sinks.length === 0) {
    yield "auto_auth needs a sink, a template or use_auto_auth_token";
  }
  if (exec === undefined && envTemplates.length > 0) yield "env_template needs exec";
  if (exec !== undefined && exitAfterAuth) yield "exec cannot be combined with exit_after_auth";
  if (config.rollout.group !== undefined && templates.length === 0 && exec === undefined) {
    yield "rollout needs a template or exec";
  }
  for (const { name, reaction } of exec === undefined ? templates : []) {
    if (reaction?.kind === "signal" && (reaction.pidFile ?? reaction.processName) === undefined)
      yield `the signal of ${name} needs pid_file, process_name or exec`;
  }
  const files = [
    ...templates.map(({ destination }) => destination),
    ...(autoAuth?.sinks ?? []).map(({ path }) => path),
  ];
  const names = [...files.filter(Boolean).map((file) => resolve(file)), ...envTemplates.map(({ name }) => name)];
  const repeated = names.filter((name, index) => name !== "/dev/null" && names.indexOf(name) !== index);
  for (const name of new Set(repeated)) yield `${name} is written by two blocks`;
}
