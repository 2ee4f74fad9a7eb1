/** Paths of the API as a user types them. */
import { trimAround } from "@strongroom/runtime";
import { LocalError } from "./errors.ts";

/** Normalizes a typed path: spaces and slashes around it are ignored, as in Vault's tool. */
export function apiPath(typed: string): string {
  return trimAround(typed.trim(), "/");
}

/**
 * Refuses `.`, `..` and empty segments with `LocalError`. A URL parser resolves them, so the request would name another
 * secret than the one that was typed.
 */
export function checkPath(path: string): void {
  const segments = path.split("/");
  for (const [i, segment] of segments.entries()) {
    const empty = segment === "" && i < segments.length - 1;
    if (!empty && segment !== "." && segment !== "..") continue;
    throw new LocalError(
      `Invalid path "${path}": ${empty ? "it contains an empty segment (//)" : `"${segment}" cannot be a segment of it`}.`,
    );
  }
}
