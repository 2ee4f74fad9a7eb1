/** The login of `run`, from `-method`, `-path` and `-login`. */
import { auth, awsLogin, type LoginMethod, type SecretSource } from "@strongroom/delivery";
import { trimAround } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";
import type { Context } from "../input/context.ts";

interface Arguments {
  readonly mount: string;
  readonly environment: Context["environment"];
  readonly text: (key: string) => string | undefined;
  /** Throws `LocalError` if the key is missing. */
  readonly required: (key: string) => string;
  /** A required value, or with `@` the file that each login reads it from. */
  readonly secret: (key: string) => SecretSource;
}

interface Method {
  readonly keys: readonly string[];
  readonly create: (given: Arguments) => LoginMethod;
}

const PASSWORD: Method = {
  keys: ["username", "password"],
  create: ({ mount, required, secret }) =>
    auth.userpass({ mount, username: required("username"), password: secret("password") }),
};

const METHODS: Readonly<Record<string, Method>> = {
  approle: {
    keys: ["role_id", "secret_id", "wrapped_by"],
    create: ({ mount, text, secret }) =>
      auth.approle({
        mount,
        roleId: secret("role_id"),
        secretId: text("secret_id") === undefined ? undefined : secret("secret_id"),
        wrappedBy: text("wrapped_by"),
      }),
  },
  aws: {
    keys: ["role", "region", "header_value"],
    create: ({ mount, text, environment }) =>
      awsLogin({ mount, role: text("role"), region: text("region"), headerValue: text("header_value") }, environment),
  },
  cert: { keys: ["name"], create: ({ mount, text }) => auth.cert({ mount, name: text("name") ?? "" }) },
  jwt: {
    keys: ["role", "jwt"],
    create: ({ mount, text, secret }) => auth.jwt({ mount, role: text("role") ?? "", jwt: secret("jwt") }),
  },
  kubernetes: {
    keys: ["role", "token_path"],
    create({ mount, text, required }) {
      const file = text("token_path");
      return auth.kubernetes({ mount, role: required("role"), ...(file !== undefined && { jwt: { file } }) });
    },
  },
  ldap: PASSWORD,
  token: { keys: ["token"], create: ({ secret }) => auth.token(secret("token")) },
  userpass: PASSWORD,
};

export const RUN_LOGIN_METHODS: readonly string[] = Object.keys(METHODS);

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
  const method = Object.hasOwn(METHODS, type) ? METHODS[type] : undefined;
  if (method === undefined)
    throw new LocalError(`Invalid -method "${type}": use one of ${RUN_LOGIN_METHODS.join(", ")}.`);
  const values = new Map(
    login.map((pair) => [pair.slice(0, Math.max(0, pair.indexOf("="))), pair.slice(pair.indexOf("=") + 1)]),
  );
  // The message does not repeat the argument: it may be a secret whose key was forgotten.
  if ([...values.keys()].some((key) => !method.keys.includes(key))) {
    throw new LocalError(`Invalid -login: give KEY=VALUE, where KEY is one of ${method.keys.join(", ")}.`);
  }
  const required = (key: string): string => {
    const value = values.get(key);
    if (!value) throw new LocalError(`-method=${type} needs -login=${key}=VALUE.`);
    return value;
  };
  const secret = (key: string): SecretSource => {
    const value = required(key);
    return value.startsWith("@") ? { file: value.slice(1) } : value;
  };
  const mount = trimAround(path ?? type, "/");
  return method.create({ mount, environment, text: (key) => values.get(key), required, secret });
}
