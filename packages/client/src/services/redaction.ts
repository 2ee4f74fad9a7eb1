/**
 * Hides secrets from `console.log` and `util.inspect`. The hook is not enumerable and the prototype stays, so a result is
 * still plain data: it is read, compared, cloned and written as JSON like any other.
 */
import type { DatabaseCredentials } from "../types.ts";

const INSPECT = Symbol.for("nodejs.util.inspect.custom");
const PLACEHOLDER = "[redacted]";
const WHOLE: PropertyDescriptor = { value: () => PLACEHOLDER, configurable: true };
const HIDDEN_MEMBER: object = Object.defineProperty({}, INSPECT, WHOLE);

/** Makes an object print as a placeholder, and returns it. Any other value is returned as it is. */
export function redacted<T>(value: T): T {
  return typeof value === "object" && value !== null ? Object.defineProperty(value, INSPECT, WHOLE) : value;
}

/** Makes these members of an object print as placeholders, and returns it. */
export function withRedacted<T extends object>(value: T, names: readonly (keyof T)[]): T {
  const print = (): object => ({ ...value, ...Object.fromEntries(names.map((name) => [name, HIDDEN_MEMBER])) });
  return Object.defineProperty(value, INSPECT, { value: print, configurable: true });
}

export function redactedCredentials<T extends DatabaseCredentials>(credentials: T): T {
  return withRedacted(credentials, ["password", "privateKey", "clientCertificate"]);
}
