/** Tells when the passwords that a static role has handed out end. Only the role's later responses show that. */
import { untilRotationMs } from "./responses.ts";
import type { Secret } from "./types.ts";

interface Password {
  readonly password: unknown;
  endMs: number;
}

export class StaticPasswords {
  /** The newest password of each user. */
  readonly #byUser = new Map<unknown, Password>();

  /** Notes a new response. Returns its end, or undefined if it is not that of a static role. */
  add(secret: Secret | undefined, nowMs: number): { readonly endMs: () => number } | undefined {
    const rotationMs = untilRotationMs(secret);
    if (secret === undefined || rotationMs === undefined) return undefined;
    const { username, password } = secret.data;
    const earlier = this.#byUser.get(username);
    if (earlier !== undefined && earlier.password !== password) earlier.endMs = Number.NEGATIVE_INFINITY;
    // With two users, the other one's password lasts until the next rotation.
    for (const other of this.#byUser.values()) other.endMs = Math.min(other.endMs, nowMs + rotationMs);
    const newest = earlier !== undefined && earlier.password === password ? earlier : { password, endMs: 0 };
    newest.endMs = Number.POSITIVE_INFINITY;
    this.#byUser.set(username, newest);
    return { endMs: () => newest.endMs };
  }
}
