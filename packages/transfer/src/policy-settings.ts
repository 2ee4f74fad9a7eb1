/** The settings of a policy beside its text, which OpenBao and Strongroom have. */
import { formatTimestamp } from "@strongroom/logical";
import type { Body } from "./import/kind.ts";
import type { PacedApi } from "./paced-api.ts";

/** Returns those that a read of the policy shows as set, as Strongroom spells them. */
export function policySettings({ expiration, cas_required }: Body): Body {
  // Go writes a time that is not set as the year 1.
  const expiresMs = Date.parse(String(expiration));
  return {
    ...(expiresMs > 0 && { expiration: formatTimestamp(expiresMs) }),
    ...(cas_required === true && { cas_required }),
  };
}

/** Returns the `cas` for a write of `body`, if it or the policy that it replaces requires one. */
export async function casFor(target: PacedApi, path: string, body: Body): Promise<Body> {
  const { json } = await target.call({ method: "GET", path }, [403, 404]);
  const { version = -1, cas_required } = json?.data ?? {};
  return body["cas_required"] === true || cas_required === true ? { cas: version } : {};
}
