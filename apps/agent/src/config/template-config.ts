/** The blocks `template`, `env_template`, `template_config` and `exec`. */
import { parseDurationMs } from "@strongroom/runtime";
import type { Environment } from "./auto-auth-config.ts";
import type { Section } from "./section.ts";

/** The settings that templates of files and of variables have in common. */
export interface TemplateSource {
  /** The destination or the variable, for logs and health. */
  readonly name: string;
  readonly text: { readonly contents: string } | { readonly file: string };
  readonly leftDelimiter: string | undefined;
  readonly rightDelimiter: string | undefined;
  readonly errorOnMissingKey: boolean | undefined;
  readonly sandboxPath: string | undefined;
  readonly functionDenylist: readonly string[];
}

export interface HttpReaction {
  readonly kind: "http";
  readonly url: string;
  readonly method: string;
  readonly timeoutMs: number;
}

/** What follows a change of a file. A signal without `pidFile` or `processName` goes to the program of `exec`. */
export type Reaction =
  | HttpReaction
  | { readonly kind: "command"; readonly command: readonly string[]; readonly timeoutMs: number }
  | {
      readonly kind: "signal";
      readonly signal: NodeJS.Signals;
      readonly pidFile: string | undefined;
      readonly processName: string | undefined;
    };

/** A change is written once the result has been stable for `minMs`, and after `maxMs` at the latest. */
interface Wait {
  readonly minMs: number;
  readonly maxMs: number;
}

export interface TemplateConfig extends TemplateSource {
  readonly destination: string;
  readonly createsDirectories: boolean;
  readonly mode: number | undefined;
  readonly user: string | undefined;
  readonly group: string | undefined;
  readonly backup: boolean;
  /** False exempts the template from `exit_on_retry_failure`. */
  readonly errorIsFatal: boolean;
  readonly wait: Wait | undefined;
  readonly reaction: Reaction | undefined;
  /** Replaces the `splay` of the `rollout` block. */
  readonly splayMs: number | undefined;
}

export interface TemplateSettings {
  readonly exitsOnRetryFailure: boolean;
  readonly appliesRemovals: boolean;
  readonly pollMs: number | undefined;
  readonly overlapMs: number;
  /** The share of a credential's lifetime after which it is renewed or replaced, if that is earlier than usual. */
  readonly renewalShare: number | undefined;
}

export interface ExecConfig {
  readonly command: readonly string[];
  /** Folders whose secrets become variables. Each ends in a slash. */
  readonly envFolders: readonly string[];
  readonly restarts: boolean;
  readonly stopSignal: NodeJS.Signals;
  /** The time between `stopSignal` and SIGKILL. */
  readonly stopTimeoutMs: number;
  readonly splayMs: number | undefined;
  readonly stdoutFile: string | undefined;
  readonly stderrFile: string | undefined;
}

const TIMEOUT_MS = 30_000;

/** Reads the variable with the mode of templates without `perms`. */
export function readDefaultMode(root: Section, environment: Environment): number | undefined {
  const text = environment["STRONGROOM_AGENT_PERMS"] ?? "";
  if (/^0?[0-7]{3}$/.test(text)) return Number.parseInt(text, 8);
  return text === "" ? undefined : root.report("STRONGROOM_AGENT_PERMS must be a file mode such as 0640");
}

export function readTemplate(section: Section, defaultMode: number | undefined): TemplateConfig {
  const destination = section.required("destination");
  return {
    ...readSource(section, destination),
    destination,
    createsDirectories: section.boolean("create_dest_dirs") ?? true,
    mode: section.mode("perms") ?? defaultMode,
    user: section.text("user") ?? section.text("uid"),
    group: section.text("group") ?? section.text("gid"),
    backup: section.boolean("backup") ?? false,
    errorIsFatal: section.boolean("error_fatal") ?? true,
    wait: readWait(section),
    ...readReaction(section),
  };
}

export function readEnvTemplate(section: Section, variable: string): TemplateSource {
  if (!/^[^=\0]+$/.test(variable)) section.fail("needs the name of a variable");
  section.ignore({ error_fatal: "the program cannot start without its variables" });
  return readSource(section, variable);
}

export function readTemplateSettings(section: Section): TemplateSettings {
  section.ignore({ max_connections_per_host: "the agent keeps at most 64 connections to a node" });
  return {
    exitsOnRetryFailure: section.boolean("exit_on_retry_failure") ?? false,
    appliesRemovals: section.boolean("apply_removals") ?? false,
    pollMs: section.delayMs("static_secret_render_interval"),
    overlapMs: section.delayMs("lease_overlap") ?? TIMEOUT_MS,
    renewalShare: readRenewalShare(section),
  };
}

export function readExec(section: Section): ExecConfig {
  return {
    command: section.command("command") ?? section.fail("needs command") ?? [],
    envFolders: (section.texts("env_folders") ?? []).map((folder) => folder.replace(/\/?$/, "/")),
    restarts: section.choice("restart_on_secret_changes", ["always", "never"]) !== "never",
    stopSignal: section.signal("restart_stop_signal") ?? "SIGTERM",
    stopTimeoutMs: section.delayMs("stop_timeout") ?? TIMEOUT_MS,
    splayMs: section.delayMs("splay"),
    stdoutFile: section.text("child_process_stdout"),
    stderrFile: section.text("child_process_stderr"),
  };
}

/** A threshold is the share of a lifetime by which a credential must be replaced. Delivery meets any from two thirds. */
function readRenewalShare(section: Section): number | undefined {
  const at = section.at("lease_renewal_threshold");
  const given = section.text("lease_renewal_threshold");
  if (at === undefined || given === undefined) return undefined;
  const share = Number(given);
  if (!(share >= 0.05 && share <= 1)) return section.report("lease_renewal_threshold must be from 0.05 to 1", at);
  if (share <= 2 / 3) return share;
  const rule = "a credential is renewed or replaced after two thirds of its lifetime at the latest";
  section.warn(at, `lease_renewal_threshold has no effect: ${rule}`);
  return undefined;
}

function readSource(section: Section, name: string): TemplateSource {
  const [contents, file] = [section.text("contents"), section.text("source")];
  if (contents !== undefined && file !== undefined) section.fail("has both contents and source: remove one");
  return {
    name,
    text: file === undefined ? { contents: contents ?? section.fail("needs contents or source") ?? "" } : { file },
    leftDelimiter: section.text("left_delimiter"),
    rightDelimiter: section.text("right_delimiter"),
    errorOnMissingKey: section.boolean("error_on_missing_key"),
    sandboxPath: section.text("sandbox_path"),
    functionDenylist: [...(section.texts("function_denylist") ?? []), ...(section.texts("function_blacklist") ?? [])],
  };
}

function readReaction(section: Section): Pick<TemplateConfig, "reaction" | "splayMs"> {
  const timeoutMs = section.delayMs("command_timeout") ?? TIMEOUT_MS;
  const older = section.command("command");
  const exec = section.optional("exec", (block) => ({
    command: block.command("command"),
    timeoutMs: block.delayMs("timeout"),
    splayMs: block.delayMs("splay"),
  }));
  const signal = section.optional("signal", (block) => ({
    signal: block.signal("name") ?? "SIGHUP",
    pidFile: block.text("pid_file"),
    processName: block.text("process_name"),
  }));
  const command = exec?.command ?? older;
  if (command !== undefined && signal !== undefined) section.fail("has both a command and a signal: remove one");
  const reaction: Reaction | undefined =
    command === undefined
      ? signal && { kind: "signal", ...signal }
      : { kind: "command", command, timeoutMs: exec?.timeoutMs ?? timeoutMs };
  return { reaction: withRequest(section, reaction), splayMs: exec?.splayMs };
}

/** Returns the request of an `http` block, or else the template's other reaction. */
function withRequest(section: Section, other: Reaction | undefined): Reaction | undefined {
  if (other?.kind === "signal" && other.pidFile !== undefined && other.processName !== undefined) {
    section.fail("has a signal with both pid_file and process_name: remove one");
  }
  const request = section.optional("http", (block): HttpReaction => {
    const url = block.text("url") ?? "";
    if (!/^https?:$/.test(URL.parse(url)?.protocol ?? ""))
      block.fail("needs a url such as http://127.0.0.1:8080/reload");
    const method = block.text("method")?.toUpperCase() ?? "POST";
    if (!["POST", "PUT", "GET"].includes(method)) block.fail("needs the method POST, PUT or GET");
    return { kind: "http", url, method, timeoutMs: block.delayMs("timeout") ?? TIMEOUT_MS };
  });
  if (request !== undefined && other !== undefined) section.fail(`has both http and a ${other.kind}: remove one`);
  return request ?? other;
}

/** Reads `wait = "2s:10s"` or `wait { min = "2s", max = "10s" }`. The maximum defaults to four times the minimum. */
function readWait(section: Section): Wait | undefined {
  const at = section.at("wait");
  if (at === undefined) return undefined;
  const bounds = section.isBlock("wait")
    ? section.merged("wait", (wait) => {
        const given = [wait.durationMs("min") ?? 0, wait.durationMs("max")];
        return wait.boolean("enabled") === false ? [0] : given.filter((ms) => ms !== undefined);
      })
    : (section.text("wait") ?? "0").split(":").map((text) => parseDurationMs(text.trim()) ?? Number.NaN);
  const [minMs = 0, maxMs = 4 * minMs] = bounds;
  if (bounds.length > 2 || !(minMs >= 0 && minMs <= maxMs && maxMs <= 86_400_000)) {
    section.report('wait must be a minimum and a maximum of at most a day, such as "2s:10s"', at);
  }
  return minMs === 0 ? undefined : { minMs, maxMs };
}
