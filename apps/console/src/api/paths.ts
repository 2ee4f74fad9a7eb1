/** Paths as they appear in URLs. A name may contain any printable character, so each segment is escaped. */
import { orUndefined } from "@strongroom/runtime/errors";

export function encodePath(path: string): string {
  return path.split("/").map(encodeURIComponent).join("/");
}

/**
 * Returns the URL of an API path. Throws an `Error` for the user if a segment is `.` or `..`. The browser would resolve it,
 * so a name in a link could direct a request to any other endpoint.
 */
export function apiUrl(path: string, query?: Query): string {
  if (/(?:^|\/)\.\.?(?:\/|$)/.test(path)) throw new Error('A path cannot have "." or ".." between its slashes.');
  return `/v1/${encodePath(path)}${queryString(query)}`;
}

/** Reverses `encodePath`. A segment with a malformed escape, as typed into the address bar, stays as it is. */
export function decodePath(encoded: string): string {
  return encoded.split("/").map(decodeSegment).join("/");
}

export function policyHref(name: string): string {
  return `/access/policies/${encodePath(name)}`;
}

export type Query = Readonly<Record<string, string | number | boolean | undefined>>;

/** Returns `?…` without the undefined and empty parameters, or an empty string if none is left. */
export function queryString(query: Query = {}): string {
  const given = Object.entries(query).flatMap(([name, value = ""]) => (value === "" ? [] : [[name, String(value)]]));
  return given.length === 0 ? "" : `?${new URLSearchParams(given)}`;
}

function decodeSegment(segment: string): string {
  return orUndefined(() => decodeURIComponent(segment)) ?? segment;
}
