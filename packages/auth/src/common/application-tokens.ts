/** The settings of the tokens of an application, whose role the server makes. */
import { type Entropy, toHex } from "@strongroom/runtime";
import { DEFAULT_TOKEN_SETTINGS, type TokenSettings } from "./token-settings.ts";

export function applicationTokens(
  policy: string,
  lifetime: Pick<TokenSettings, "ttlSeconds" | "maxTtlSeconds">,
): TokenSettings {
  return { ...DEFAULT_TOKEN_SETTINGS, ...lifetime, policies: [policy], noDefaultPolicy: true };
}

/**
 * Returns an alias for the logins of a new role. The entity of a repository or a service account may have policies that are meant
 * only for the branches or pods of another role.
 */
export function ownAlias(role: string, entropy: Entropy): string {
  return `${role.replace(/\..*/, "")}.${toHex(entropy.bytes(8))}`;
}
