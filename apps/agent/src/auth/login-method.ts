/** Turns the `method` block into a login of `delivery`. */
import { readFileSync } from "node:fs";
import { type LoginMethod, loginOf } from "@strongroom/delivery";
import { decodeTextLoosely, orUndefined } from "@strongroom/runtime";
import type { ClusterConfig } from "../config/agent-config.ts";
import type { AutoAuthConfig, Environment, MethodConfig } from "../config/auto-auth-config.ts";
import { AgentError } from "../errors.ts";

/**
 * A restarted agent may have used and removed its only secret ID or JWT. The first login then takes the token that the
 * agent left in a sink. If that has ended too, the following logins fail with the name of the missing file.
 */
export function loginMethodOf({ method, sinks }: AutoAuthConfig, environment: Environment): LoginMethod {
  const { credentials, mount } = method;
  const missing = (key: string): Error => new AgentError(`the method ${credentials.type} needs ${key}`);
  const login = loginOf(credentials.type, { mount, values: credentials.values, environment, missing });
  const sink = sinks.find(({ wrapTtlSeconds, encryption }) => wrapTtlSeconds === undefined && encryption === undefined);
  const usesUp = Object.values(credentials.values).some((value) => typeof value === "object" && value.remove);
  if (!usesUp || sink === undefined || method.wrapTtlSeconds !== undefined) return login;
  let left = textIn(sink.path);
  return async (tools) => {
    const token = left;
    left = undefined;
    try {
      return await login(tools);
    } catch (error) {
      if (token === undefined) throw error;
      return { token };
    }
  };
}

/**
 * Returns a function that tells whether the method's JWT or certificate has been replaced since its last call. A missing
 * file is no replacement, since a login may have removed it.
 */
export function credentialChanges({ credentials }: MethodConfig, cluster: ClusterConfig): () => boolean {
  const { type, values, tls } = credentials;
  const jwtFile = type === "jwt" && typeof values["jwt"] === "object" ? values["jwt"].file : undefined;
  const file = type === "cert" ? (tls?.clientCert ?? cluster.clientCert) : jwtFile;
  if (file === undefined) return () => false;
  let known = textIn(file);
  return () => {
    const previous = known;
    known = textIn(file) ?? known;
    return known !== previous;
  };
}

function textIn(path: string): string | undefined {
  return orUndefined(() => decodeTextLoosely(readFileSync(path)).trim()) || undefined;
}
