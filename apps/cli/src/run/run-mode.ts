/**
 * The two modes of `run`. Once, it passes one set of values. Following, it reacts to each change. The flags in this file
 * have an effect only in the second mode, and all others have the same effect in both.
 */

import { type RolloutSettings, rolloutSettingsOf } from "@strongroom/delivery";
import { requireUnix, shellCommand } from "@strongroom/os";
import { DAY_MS } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";
import { durationFlagMs } from "../input/duration-flag.ts";
import type { FlagValues } from "../input/flags.ts";
import { wholeSecondsMs } from "./run-flags.ts";
import type { Reaction } from "./supervisor.ts";

export type Mode = { readonly kind: "once"; readonly stopTimeoutMs: number } | Following;

export interface Following {
  readonly kind: "following";
  /** The time between SIGTERM and SIGKILL. */
  readonly stopTimeoutMs: number;
  readonly reaction: Reaction;
  /** True for a signal without files, since the environment of a running program cannot change. */
  readonly keepsFirstValues: boolean;
  readonly appliesRemovals: boolean;
  /** Undefined if the program reacts at once. */
  readonly rollout: RolloutSettings | undefined;
}

export const FOLLOWING_FLAGS = {
  "on-change": {
    kind: "string",
    value: "ACTION",
    values: ["restart", "SIGHUP", "SIGUSR1", "SIGUSR2", "SIGINT", "SIGQUIT", "SIGTERM"],
    help: "Follow the secrets, and react to a change: restart, or a signal such as SIGHUP. A signal brings new values only with -files.",
  },
  "apply-removals": {
    kind: "switch",
    help: "Take a variable from the running command when its key is removed. Default: it keeps its last value.",
  },
  "stop-timeout": {
    kind: "string",
    value: "DURATION",
    default: "10s",
    help: "Time between SIGTERM and SIGKILL in a restart.",
  },
  group: { kind: "string", value: "NAME", help: "React in turn with the other instances of this group." },
  "max-unavailable": {
    kind: "integer",
    value: "COUNT",
    help: "Instances of the group that may restart at the same time.",
    default: 1,
  },
  "health-url": { kind: "string", value: "URL", help: "URL that answers with 2xx while this instance is healthy." },
  "health-command": {
    kind: "string",
    value: "COMMAND",
    help: "Shell command that exits with 0 while this instance is healthy.",
  },
  "min-healthy-time": {
    kind: "string",
    value: "DURATION",
    default: "5s",
    help: "Time for which this instance must stay healthy before the next one begins.",
  },
  "health-timeout": {
    kind: "string",
    value: "DURATION",
    default: "2m",
    help: "Time after which an instance that is not healthy stops the rollout.",
  },
  splay: { kind: "string", value: "DURATION", help: "Longest random delay before a reaction. Default: none." },
} as const;

type ModeFlags = FlagValues<typeof FOLLOWING_FLAGS>;

/** Throws `LocalError` for an invalid value, and for a flag that lacks the one which it refines. */
export function modeFrom(flags: ModeFlags & { readonly files: boolean }): Mode {
  const [reaction, stopTimeoutMs, rollout] = [reactionFrom(flags), stopTimeoutFrom(flags), rolloutFrom(flags)];
  if (reaction === undefined) {
    if (rollout !== undefined) throw new LocalError("-group and -splay need -on-change.");
    if (flags["apply-removals"]) throw new LocalError("-apply-removals needs -on-change.");
    return { kind: "once", stopTimeoutMs };
  }
  const keepsFirstValues = reaction !== "restart" && !flags.files;
  return {
    kind: "following",
    stopTimeoutMs,
    reaction,
    keepsFirstValues,
    appliesRemovals: flags["apply-removals"],
    rollout,
  };
}

function reactionFrom({ "on-change": given }: ModeFlags): Reaction | undefined {
  if (given === undefined) return undefined;
  const { values } = FOLLOWING_FLAGS["on-change"];
  const reaction = values.find((value) => value === given || value === `SIG${given}`);
  if (reaction === undefined) throw new LocalError(`Invalid -on-change "${given}": use one of ${values.join(", ")}.`);
  if (reaction !== "restart") requireUnix(`-on-change=${reaction}`, "Use -on-change=restart.");
  return reaction;
}

function stopTimeoutFrom({ "stop-timeout": given, "on-change": reaction }: ModeFlags): number {
  if (given !== undefined && reaction !== "restart") throw new LocalError("-stop-timeout needs -on-change=restart.");
  if (given !== undefined) requireUnix("-stop-timeout", "A restart ends the command at once there.");
  const timeoutMs = wholeSecondsMs("stop-timeout", given ?? FOLLOWING_FLAGS["stop-timeout"].default);
  if (timeoutMs > DAY_MS) throw new LocalError("-stop-timeout can be at most 24h.");
  return timeoutMs;
}

function rolloutFrom(flags: ModeFlags): RolloutSettings | undefined {
  const duration = (flag: "min-healthy-time" | "health-timeout" | "splay"): number | undefined => {
    const text = flags[flag];
    return text === undefined ? undefined : durationFlagMs(flag, text, { minMs: 0, maxMs: DAY_MS });
  };
  const { group, "health-command": command } = flags;
  if (command?.trim() === "") throw new LocalError("-health-command is empty.");
  const given = {
    group,
    max_unavailable: flags["max-unavailable"],
    health_url: flags["health-url"],
    health_command: command === undefined ? undefined : shellCommand(command),
    min_healthy_time: duration("min-healthy-time"),
    health_timeout: duration("health-timeout"),
    splay: duration("splay"),
  };
  const settings = rolloutSettingsOf(
    given,
    (key) => `-${key.replaceAll("_", "-")}`,
    (problem) => {
      throw new LocalError(`Invalid flags: ${problem}.`);
    },
  );
  return group === undefined && flags.splay === undefined ? undefined : settings;
}
