/** Names of users and groups that another system defines. They may contain any printable character. */
import { LogicalError, withoutIgnored } from "@strongroom/logical";

const MAX_LENGTH = 256;

/**
 * The name without the differences that directories ignore, except for case (RFC 4518). Otherwise each spelling would have
 * a lockout and an entity of its own (CVE-2025-6013). Throws `LogicalError`.
 */
export function normalUsername(given: string | undefined): string {
  return checkExternalName(withoutIgnored(checkExternalName(given, "username")), "username");
}

/** The one spelling of a login's name for quotas and lease ids. Directories ignore case whatever the mount's settings are. */
export function canonicalUsername(given: string): string {
  return withoutIgnored(given).toLowerCase();
}

/** Returns the name of a user or group of another system. Throws `LogicalError` for a missing or invalid one. */
export function checkExternalName(name: string | undefined, what: string): string {
  if (name === undefined || name === "") throw new LogicalError("invalid_request", `missing ${what}`);
  if (name.length <= MAX_LENGTH && !/[\p{Cc}\p{Cs}]/u.test(name)) return name;
  throw new LogicalError("invalid_field", `a ${what} has at most ${MAX_LENGTH} characters, and no control characters`);
}

/** An alias of an external group may be spelled as the other system does, or in lower case. */
export function groupAliasesOf(groups: readonly string[]): readonly string[] {
  return [...new Set(groups.flatMap((name) => [name, name.toLowerCase()]))].filter((name) => name !== "");
}
