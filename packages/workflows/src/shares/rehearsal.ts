/** Asks the server whether it would take a write of a share or a protection. */
import { type Api, type Need, orDenied, requireRights, SharingError } from "../api.ts";

const PLANS = { "sys/shares/": "sys/share-plan/", "sys/protections/": "sys/protection-plan/" } as const;

/**
 * Throws `SharingError` if the server would refuse the request. Without `body` that is a delete. Returns false if the server is of
 * release 0.7.0, which cannot tell.
 */
export async function rehearse(api: Api, route: keyof typeof PLANS, name: string, body?: object): Promise<boolean> {
  const call = { operation: "update", path: PLANS[route] + name, body: body ?? { ends: true } } as const;
  const { refusal } = ((await api.send(call).catch(orDenied))?.data ?? {}) as { readonly refusal?: string };
  if (refusal) throw new SharingError(`This would be refused: ${refusal.replace(/^permission denied: /, "")}.`);
  return refusal !== undefined;
}

/** Works like `rehearse` for a share, and checks at least the client's right to the path. */
export async function rehearseShare(api: Api, path: string, body?: object): Promise<void> {
  const need: Need = { path, capability: body === undefined ? "delete" : "write" };
  if (!(await rehearse(api, "sys/shares/", path.slice("sys/shares/".length), body))) await requireRights(api, [need]);
}
