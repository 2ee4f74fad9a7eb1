/** Finds claims, and gives their values as text. */
import type { Claims } from "../common/signed-jwt.ts";

/** `reference` is a claim's name, or a JSON pointer (RFC 6901) if it begins with a slash. */
export function findClaim(claims: Claims, reference: string): unknown {
  if (!reference.startsWith("/")) return claimAt(claims, [reference]);
  const segments = reference.slice(1).split("/");
  return claimAt(
    claims,
    segments.map((segment) => segment.replaceAll("~1", "/").replaceAll("~0", "~")),
  );
}

/** Undefined for a claim that is missing or null. Inherited members, such as `constructor`, are missing. */
export function claimAt(claims: Claims, path: readonly string[]): unknown {
  let value: unknown = claims;
  for (const name of path) {
    if (typeof value !== "object" || value === null || !Object.hasOwn(value, name)) return undefined;
    value = (value as Claims)[name];
  }
  return value ?? undefined;
}

/** Undefined for lists and objects, and for numbers so large that parsing may have turned two into one. */
export function claimText(value: unknown): string | undefined {
  if (typeof value === "number") return Math.abs(value) <= Number.MAX_SAFE_INTEGER ? String(value) : undefined;
  return typeof value === "string" || typeof value === "boolean" ? String(value) : undefined;
}
