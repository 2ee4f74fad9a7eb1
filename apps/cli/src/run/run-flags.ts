/** The flags of `run`. The functions throw `LocalError` for invalid values. */
import { readFileSync } from "node:fs";
import { type RolloutSettings, rolloutSettingsOf } from "@strongroom/delivery";
import { DAY_MS, parseDuration } from "@strongroom/runtime";
import { nodeClock, nodeEntropy } from "@strongroom/runtime/node";
import { attempt, LocalError } from "../errors.ts";
import { addressesOf, type Connection } from "../http/connection.ts";
import { durationFlagMs } from "../input/duration-flag.ts";
import type { FlagValues } from "../input/flags.ts";
import { CacheFile } from "./cache-file.ts";
import { RUN_LOGIN_METHODS } from "./run-login.ts";
import type { Source } from "./sources.ts";
import type { Reaction } from "./supervisor.ts";

export const RUN_FLAGS = {
  "env-file": {
    kind: "list",
    value: "FILE",
    help: "File of variables, whose values can be references such as strongroom://PATH#KEY. Can be repeated.",
  },
  mask: { kind: "switch", help: "Replace the secrets in the command's output with ***." },
  override: { kind: "switch", help: "Let a later PATH replace the variables of an earlier one, also between folders." },
  prefix: { kind: "string", value: "TEXT", help: "Text before the names of variables." },
  upper: { kind: "switch", help: "Convert the names of variables to upper case." },
  files: { kind: "switch", help: "Pass the values in files." },
  "keep-token": { kind: "switch", help: "Pass the token in use to the command, as VAULT_TOKEN." },
  "fallback-address": { kind: "list", value: "URL", help: "Another node to connect to. Can be repeated." },
  method: {
    kind: "string",
    value: "TYPE",
    values: RUN_LOGIN_METHODS as readonly string[],
    help: `Auth method to log in with: ${RUN_LOGIN_METHODS.join(", ")}.` as string,
  },
  path: { kind: "string", value: "PATH", help: "Path at which the method is enabled.", default: "its type" },
  login: {
    kind: "list",
    value: "KEY=VALUE",
    help: "Argument of the login, such as role=NAME or secret_id=@FILE. Can be repeated.",
  },
  "on-change": {
    kind: "string",
    value: "ACTION",
    values: ["restart", "SIGHUP", "SIGUSR1", "SIGUSR2", "SIGINT", "SIGQUIT", "SIGTERM"],
    help: "Reaction to a changed secret: restart, or a signal such as SIGHUP. Only -files gives new values to a command that keeps running.",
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
  cache: { kind: "string", value: "FILE", help: "Encrypted copy of the secrets, used if the cluster is unavailable." },
  "cache-key-file": {
    kind: "string",
    value: "FILE",
    help: "File with the key of the cache. Default: the token is the key.",
  },
  "cache-max-age": {
    kind: "string",
    value: "DURATION",
    help: "Age at which the cache is no longer used. Default: no limit.",
  },
} as const;

type RunFlags = FlagValues<typeof RUN_FLAGS>;

const KEY_BYTES_MIN = 16;

export function reactionFrom({ "on-change": given }: RunFlags): Reaction | undefined {
  if (given === undefined) return undefined;
  const { values } = RUN_FLAGS["on-change"];
  const reaction = values.find((value) => value === given || value === `SIG${given}`);
  if (reaction === undefined) throw new LocalError(`Invalid -on-change "${given}": use one of ${values.join(", ")}.`);
  return reaction;
}

export function stopTimeoutFrom({ "stop-timeout": given, "on-change": reaction }: RunFlags): number {
  if (given !== undefined && reaction !== "restart") throw new LocalError("-stop-timeout needs -on-change=restart.");
  const timeoutMs = durationMs("stop-timeout", given ?? RUN_FLAGS["stop-timeout"].default);
  if (timeoutMs > DAY_MS) throw new LocalError("-stop-timeout can be at most 24h.");
  return timeoutMs;
}

/** Undefined if the program reacts at once. */
export function rolloutFrom(flags: RunFlags): RolloutSettings | undefined {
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
    health_command: command === undefined ? undefined : ["/bin/sh", "-c", command],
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
  if (group === undefined && flags.splay === undefined) return undefined;
  if (flags["on-change"] === undefined) throw new LocalError("-group and -splay need -on-change.");
  return settings;
}

export function cacheFrom(flags: RunFlags, connection: Connection, sources: readonly Source[]): CacheFile | undefined {
  const { cache: path, "cache-key-file": keyFile, "cache-max-age": maxAge, prefix = "", upper } = flags;
  if (path === undefined) {
    if ((keyFile ?? maxAge) !== undefined) throw new LocalError("-cache-key-file and -cache-max-age need -cache=FILE.");
    return undefined;
  }
  if (keyFile === undefined && flags.method !== undefined) {
    throw new LocalError("-cache with -method needs -cache-key-file, because each login has another token.");
  }
  const key = keyFile === undefined ? connection.token : readKey(keyFile);
  if (key === undefined) throw new LocalError("-cache needs a token or -cache-key-file.");
  const texts = [...(flags.override ? ["-override"] : []), ...sources.map(({ text }) => text)];
  const scopes = addressesOf(connection).map(({ origin }) =>
    JSON.stringify([origin, connection.namespace ?? "", prefix, upper, texts]),
  );
  const maxAgeMs = maxAge === undefined ? Number.POSITIVE_INFINITY : durationMs("cache-max-age", maxAge);
  return new CacheFile({ path, key, scopes, maxAgeMs }, { clock: nodeClock, entropy: nodeEntropy });
}

function readKey(file: string): Uint8Array {
  const key = attempt("Cannot read -cache-key-file", () => readFileSync(file), ".");
  if (key.length < KEY_BYTES_MIN) throw new LocalError(`-cache-key-file must have at least ${KEY_BYTES_MIN} bytes.`);
  return key;
}

function durationMs(flag: string, text: string): number {
  const seconds = parseDuration(text) ?? 0;
  if (seconds < 1)
    throw new LocalError(`Invalid -${flag} "${text}": give a duration of at least 1s, such as 30s or 24h.`);
  return seconds * 1000;
}
