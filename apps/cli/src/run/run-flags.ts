/** The flags of both modes of `run`. The functions throw `LocalError` for invalid values. */
import { readFileSync } from "node:fs";
import { DAY_MS, parseDuration } from "@strongroom/runtime";
import { nodeClock, nodeEntropy } from "@strongroom/runtime/node";
import { attempt, LocalError } from "../errors.ts";
import { addressesOf, type Connection } from "../http/connection.ts";
import { durationFlagMs } from "../input/duration-flag.ts";
import type { FlagValues } from "../input/flags.ts";
import { CacheFile } from "./cache-file.ts";
import { RUN_LOGIN_METHODS } from "./run-login.ts";
import type { Source } from "./sources.ts";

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
  "start-timeout": {
    kind: "string",
    value: "DURATION",
    help: "Time for which the start waits for a cluster that is unavailable, before it fails or uses the cache. Default: none.",
  },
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

export function startTimeoutFrom({ "start-timeout": given }: RunFlags): number {
  return given === undefined ? 0 : durationFlagMs("start-timeout", given, { minMs: 0, maxMs: DAY_MS });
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
  const maxAgeMs = maxAge === undefined ? Number.POSITIVE_INFINITY : wholeSecondsMs("cache-max-age", maxAge);
  return new CacheFile({ path, key, scopes, maxAgeMs }, { clock: nodeClock, entropy: nodeEntropy });
}

function readKey(file: string): Uint8Array {
  const key = attempt("Cannot read -cache-key-file", () => readFileSync(file), ".");
  if (key.length < KEY_BYTES_MIN) throw new LocalError(`-cache-key-file must have at least ${KEY_BYTES_MIN} bytes.`);
  return key;
}

export function wholeSecondsMs(flag: string, text: string): number {
  const seconds = parseDuration(text) ?? 0;
  if (seconds < 1)
    throw new LocalError(`Invalid -${flag} "${text}": give a duration of at least 1s, such as 30s or 24h.`);
  return seconds * 1000;
}
