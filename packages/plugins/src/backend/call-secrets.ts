/** Finds the secrets that a call gives to a plugin, which may quote them in an error or in its log. */
import { orUndefined } from "@strongroom/runtime";

/** Only the end of a name counts: `password_policy` and `token_type` are settings, which an error must be able to quote. */
const SECRET_NAME = /(?:pass|password|passphrase|pwd|secret|secret_id|token|key|jwt|credentials?|assertion)$/i;

/** A shorter text is part of too many words. */
const MIN_LENGTH = 6;
/** These bound the work for each error and each line of the log. */
const MAX_LENGTH = 16 * 1024;
const MAX_SECRETS = 32;

/** Returns the strings under the names of secrets, at any depth of a JSON text. */
export function secretsIn(json: string | undefined): string[] {
  if (json === undefined) return [];
  const secrets: string[] = [];
  const collect = (name: string, value: unknown): void => {
    const fits = typeof value === "string" && value.length >= MIN_LENGTH && value.length <= MAX_LENGTH;
    if (fits && secrets.length < MAX_SECRETS && SECRET_NAME.test(name)) secrets.push(value);
  };
  orUndefined(() => JSON.parse(json, collect));
  return secrets;
}
