/** How the agent tells the application of a changed file. The agent's image has no shell for a command. */
import { constants } from "node:os";
import { type Annotations, isUrl, refuse } from "./annotations.ts";
import type { Pod } from "./pod.ts";

export const RELOAD_PREFIX = "strongroom.io/reload-";

/** The members of a `template` block of the agent. */
export interface Reload {
  readonly command?: string;
  readonly signal?: { readonly name: string; readonly process_name: string };
  readonly http?: { readonly url: string; readonly method: string | undefined };
}

export interface ReloadParts {
  /** The annotations with `RELOAD_PREFIX`. */
  readonly reloads: Annotations;
  readonly hasShell: boolean;
  readonly isSidecar: boolean;
}

/** Returns what follows a change of the file `name`. Its own annotations replace those for all files. Throws `SetupError`. */
export function readReload(
  annotations: Annotations,
  name: string,
  { reloads, hasShell, isSidecar }: ReloadParts,
): Reload {
  // An init container ends before the application starts.
  const [own, common] = isSidecar ? [readOwn(reloads, `-${name}`), readOwn(reloads, "")] : [];
  const key = `agent-inject-command-${name}`;
  const command = annotations.text(key);
  if (command === undefined) return own ?? common ?? {};
  if (own === undefined && hasShell) return { command };
  const chosen = own ?? common;
  if (chosen !== undefined) {
    annotations.warn(key, `is not run: ${RELOAD_PREFIX}${chosen.signal ? "process" : "url"} replaces it`);
    return chosen;
  }
  const signal = signalIn(command);
  if (signal === undefined) {
    const advice = `set ${RELOAD_PREFIX}process or ${RELOAD_PREFIX}url, or name your own image in agent-image`;
    refuse(key, `needs a shell, and the agent's image has none: ${advice}`);
  }
  const note = `is not run: the agent itself sends ${signal.name} to the process with exactly that name`;
  annotations.warn(key, isSidecar ? note : "has no effect in this pod");
  return isSidecar ? { signal } : {};
}

/** Throws `SetupError` if no signal of an agent that runs as `agentUser` could reach the application. */
export function checkSignalling({ spec }: Pod, agentUser: number | undefined): void {
  if (spec.hostPID || spec.shareProcessNamespace === false) {
    refuse("process", "needs a pod without hostPID and without shareProcessNamespace: false", RELOAD_PREFIX);
  }
  const users = spec.containers.map((one) => one.securityContext?.runAsUser ?? spec.securityContext?.runAsUser);
  if (agentUser !== undefined && users.every((user) => user !== undefined && user !== agentUser)) {
    const advice = "set vault.hashicorp.com/agent-run-as-same-user or agent-run-as-user";
    refuse("process", `needs the agent to run as the application's user: ${advice}`, RELOAD_PREFIX);
  }
}

function readOwn(reloads: Annotations, suffix: string): Reload | undefined {
  const process = reloads.text(`process${suffix}`);
  const url = reloads.checked(`url${suffix}`, isUrl, "a URL such as http://127.0.0.1:8080/reload");
  if (url !== undefined) {
    if (process !== undefined) refuse(`url${suffix}`, "cannot be combined with a process", RELOAD_PREFIX);
    return { http: { url, method: reloads.choice(`method${suffix}`, ["post", "put", "get"])?.toUpperCase() } };
  }
  if (process === undefined) return undefined;
  const name = reloads.checked(`signal${suffix}`, (text) => signalNamed(text) !== undefined, "a signal such as SIGHUP");
  return { signal: { name: signalNamed(name ?? "HUP") ?? "", process_name: process.trim() } };
}

/** Recognizes a command that only signals a process by its name, such as `pkill -HUP nginx` or `kill -1 $(pidof nginx)`. */
function signalIn(command: string): Reload["signal"] {
  if (command.length > 200) return undefined;
  const line = command.trim().split(/[ \t]/).filter(Boolean).join(" ");
  const inner = /^(?:\/bin\/)?(?:ba)?sh -c (?:'([^']*)'|"([^"]*)")$/.exec(line);
  const bare = (inner?.[1] ?? inner?.[2] ?? line).replace(/ \|\| (?:true|:)$/, "").replace(/ 2>\/dev\/null$/, "");
  const match =
    /^(?:pkill|killall) (?:-(\w+) )?(\w[\w.-]*)$/.exec(bare) ??
    /^kill (?:-(\w+) )?\$\((?:pidof|pgrep) (\w[\w.-]*)\)$/.exec(bare);
  const [, given = "TERM", process] = match ?? [];
  const name = signalNamed(given);
  return name === undefined || process === undefined ? undefined : { name, process_name: process };
}

/** Takes `SIGHUP`, `HUP` or `1`. */
function signalNamed(text: string): string | undefined {
  const wanted = text.toUpperCase();
  const signals = Object.entries(constants.signals);
  return signals.find(([name, number]) => [name, name.slice("SIG".length), String(number)].includes(wanted))?.[0];
}
