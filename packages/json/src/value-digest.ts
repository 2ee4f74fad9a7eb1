/** Identifies a value that has no version, in the same way in a client and in the server. */
import { sha256Hex } from "@strongroom/runtime/node";

/** Returns the SHA-256 of a parsed JSON value in the canonical form of RFC 8785, in hexadecimal. */
export function valueDigest(value: unknown): string {
  return sha256Hex(canonical(value));
}

function canonical(value: unknown): string {
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(canonical).join(",")}]`;
  const members = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${members.map(([key, member]) => `${JSON.stringify(key)}:${canonical(member)}`).join(",")}}`;
}
