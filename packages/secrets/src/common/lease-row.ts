/** `config/lease`: the lifetimes of an engine's users. 0 stands for the mount's. */
import { type HeldLease, type LeaseGrant, type RequestContext, SingleRow } from "@strongroom/logical";

type LeaseRow = Pick<LeaseGrant, "ttlSeconds" | "maxTtlSeconds">;

export const LEASE: SingleRow<LeaseRow> = new SingleRow({ path: "config/lease", format: 1, cached: true });

/** Returns the grant for a new lease or a renewal, with the lifetimes that are configured now. */
export function configuredGrant({ storage }: RequestContext, { internal }: Pick<HeldLease, "internal">): LeaseGrant {
  return { ttlSeconds: 0, maxTtlSeconds: 0, ...LEASE.read(storage), renewable: true, internal };
}
