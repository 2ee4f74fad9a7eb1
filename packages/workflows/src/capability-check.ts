/**
 * Judges requests by `sys/capabilities-self`, which Vault and OpenBao have too, and which also answers for a mount that does not
 * exist yet. It knows nothing of gates, protections and parameters.
 */
import { type Api, type Call, orDenied } from "./api.ts";

export interface JudgedCall extends Pick<Call, "path"> {
  readonly operation: Call["operation"] | "patch";
  /** All that the request needs. By default that is its operation, and for a write either create or update. */
  readonly capabilities?: readonly string[];
}

const MAX_PATHS = 1000;

/** Returns for each request why policies forbid it, as a part of a sentence. Undefined also if the client may not ask. */
export async function denialsOf(api: Api, calls: readonly JudgedCall[]): Promise<readonly (string | undefined)[]> {
  const all = [...new Set(calls.map(({ path }) => path))];
  const granted = new Map<string, unknown>();
  for (let start = 0; start < all.length; start += MAX_PATHS) {
    const body = { paths: all.slice(start, start + MAX_PATHS) };
    const reply = await api.send({ operation: "update", path: "sys/capabilities-self", body }).catch(orDenied);
    if (reply === undefined) break;
    for (const [path, capabilities] of Object.entries(reply.data ?? {})) granted.set(path, capabilities);
  }
  return calls.map((call) => {
    const capabilities = granted.get(call.path);
    return Array.isArray(capabilities) ? denialOf(call, capabilities) : undefined;
  });
}

function denialOf({ operation, path, capabilities }: JudgedCall, granted: readonly string[]): string | undefined {
  if (granted.includes("root")) return undefined;
  const own = operation === "update" && granted.includes("create") ? "create" : operation;
  const lacking = (capabilities ?? [own]).filter((each) => !granted.includes(each));
  if (lacking.length === 0) return undefined;
  const detail = capabilities === undefined ? "" : ` without ${lacking.join(" and ")}`;
  return `this token may not ${operation === "update" ? "write" : operation} ${path}${detail}`;
}
