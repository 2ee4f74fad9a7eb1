/** The login of `run`, from `-method`, `-path` and `-login`. */
import { LOGIN_TYPES, type LoginMethod, loginOf } from "@strongroom/delivery";
import { trimAround } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";
import type { Context } from "../input/context.ts";

export const RUN_LOGIN_METHODS: readonly string[] = Object.keys(LOGIN_TYPES);

interface LoginFlags {
  readonly method: string | undefined;
  readonly path: string | undefined;
  readonly login: readonly string[];
}

/** Undefined without `-method`. Throws `LocalError`. */
export function loginFrom(
  { environment }: Context,
  { method: type, path, login }: LoginFlags,
): LoginMethod | undefined {
  if (type === undefined) {
    if (path !== undefined || login.length > 0) throw new LocalError("-login and -path need -method=TYPE.");
    return undefined;
  }
  const method = Object.hasOwn(LOGIN_TYPES, type) ? LOGIN_TYPES[type] : undefined;
  if (method === undefined)
    throw new LocalError(`Invalid -method "${type}": use one of ${RUN_LOGIN_METHODS.join(", ")}.`);
  const keys = [...method.names, ...method.credentials];
  const missing = (key: string): Error =>
    new LocalError(`-method=${type} needs -login=${key}=${method.credentials.includes(key) ? "@FILE" : "VALUE"}.`);
  const values = login.map((pair) => {
    const [key, value] = [pair.slice(0, Math.max(0, pair.indexOf("="))), pair.slice(pair.indexOf("=") + 1)];
    // The message does not repeat the argument: it may be a secret whose key was forgotten.
    if (!keys.includes(key))
      throw new LocalError(`Invalid -login: give KEY=VALUE, where KEY is one of ${keys.join(", ")}.`);
    if (!method.credentials.includes(key)) return [key, value] as const;
    if (value === "") throw missing(key);
    return [key, value.startsWith("@") ? { file: value.slice(1) } : value] as const;
  });
  return loginOf(type, {
    mount: trimAround(path ?? type, "/"),
    values: Object.fromEntries(values),
    environment,
    missing,
  });
}
