/**
 * Policy names: any text that a path can contain, case-insensitive. A name is converted to its canonical form before
 * any comparison, so that `ROOT` or ` root` is never a second, unprotected root.
 */
import { canonicalPolicyName, LogicalError, MAX_POLICY_NAME_LENGTH, policyNameOf } from "@strongroom/logical";

const PLAIN = /^[a-z0-9_][a-z0-9_.@:~+=-]*(?:\/[a-z0-9_][a-z0-9_.@:~+=-]*)*$/;

/** True if the name consists of ASCII letters, digits and a few signs. */
export function isPlainPolicyName(name: string): boolean {
  return name.length <= MAX_POLICY_NAME_LENGTH && PLAIN.test(name);
}

/** The canonical form of a name in a request's path; ignores a trailing slash. Throws `LogicalError` invalid_path. */
export function requirePolicyName(raw: string): string {
  const name = policyNameOf(raw.endsWith("/") ? raw.slice(0, -1) : raw);
  if (name !== undefined) return name;
  throw new LogicalError(
    "invalid_path",
    `a policy name has 1 to ${MAX_POLICY_NAME_LENGTH} printable characters in Unicode normal form NFKC, without commas, backslashes, surrounding blanks and mixed alphabets`,
  );
}

/** Works like `requirePolicyName`, for password policies, whose names are plain. */
export function requirePlainPolicyName(raw: string): string {
  const name = canonicalPolicyName(raw);
  if (name.length === raw.length && isPlainPolicyName(name)) return name;
  throw new LogicalError(
    "invalid_path",
    `a password policy name consists of letters, digits and _ . @ : ~ + = -, begins with a letter, digit or _, and has at most ${MAX_POLICY_NAME_LENGTH} characters`,
  );
}
