/** Builds a JSON Merge Patch (RFC 7396), for the server and for the console. */
import { canonicalJson, exactSource } from "./exact-json.ts";

type Members = Readonly<Record<string, unknown>>;

/** `needs_null`: the member `key` becomes null, which a patch would take for a removal. */
export type PatchBetween =
  | { readonly kind: "patch"; readonly patch: Members }
  | { readonly kind: "needs_null"; readonly key: string };

/** Returns the smallest patch that leads from one object to another. Their values are those of `parseExactly`. */
export function patchBetween(before: Members, after: Members): PatchBetween {
  const stored = new Map(Object.entries(before));
  const patch = new Map<string, unknown>();
  for (const key of stored.keys()) if (!Object.hasOwn(after, key)) patch.set(key, null);
  for (const [key, value] of Object.entries(after)) {
    const old = stored.get(key);
    if (canonicalJson(old) === canonicalJson(value)) continue;
    if (value === null) return { kind: "needs_null", key };
    if (!isObject(value)) {
      patch.set(key, value);
      continue;
    }
    const inner = patchBetween(isObject(old) ? old : {}, value);
    if (inner.kind !== "patch") return inner;
    patch.set(key, inner.patch);
  }
  return { kind: "patch", patch: Object.fromEntries(patch) };
}

function isObject(value: unknown): value is Members {
  return typeof value === "object" && value !== null && !Array.isArray(value) && exactSource(value) === undefined;
}
