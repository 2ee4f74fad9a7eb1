/** A renewal needs the right that made the lease. */
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import { type Mount, resolveBelow } from "@strongroom/core/mounts";
import type { TokenEntry } from "@strongroom/core/token";
import { LogicalError, refused } from "@strongroom/logical";

type Services = Pick<CoreServices, "policies" | "tokens">;

interface RenewedLease {
  readonly mount: Mount;
  /** The path below the mount whose response created it. */
  readonly path: string;
  readonly tokenHash: Uint8Array | undefined;
}

/** The operations that can create a lease. */
const OPERATIONS = ["read", "update", "create"] as const;

/**
 * The lease's own token must still have that right, so that an agent without it can renew for others. Otherwise the client
 * must have it. A lease that a move has brought without a token has no right to lose. Throws `LogicalError`.
 */
export function requireRenewalRight(services: Services, context: SystemContext, lease: RenewedLease): void {
  const { store, loginEnds } = services.tokens;
  const { transaction: tx } = context;
  const holder = lease.tokenHash && store.lookup(tx, lease.tokenHash, "read");
  if (holder === undefined) return;
  if (loginEnds.hasEnded(tx, holder)) {
    throw refused("lease is not renewable: the login that made it has ended with its user, role or password");
  }
  if ([holder, context.token].some((token) => mayCreate(services, context, token, lease))) return;
  const path = JSON.stringify(lease.mount.entry.path + lease.path);
  const text = `permission denied: a renewal needs the right that made the lease, and no policy grants ${path} any more to its token, or to this one`;
  throw new LogicalError("permission_denied", text, { fromState: true });
}

/** Gates and rules for parameters applied when the lease was made. Its mount may have had another path then. */
function mayCreate(
  { policies }: Services,
  { transaction }: SystemContext,
  token: TokenEntry,
  { mount: { entry, backend }, path: below }: RenewedLease,
): boolean {
  const acl = policies.aclOf(transaction, token, "write");
  const operations = backend.route(below)?.route.operations;
  const needed: readonly string[] = OPERATIONS.filter((each) => operations === undefined || each in operations);
  return [entry.path, ...entry.formerPaths].some((mountPath) => {
    const { path, spelling } = resolveBelow(mountPath, backend, mountPath + below);
    return acl.capabilities(mountPath + below, path, spelling).some((each) => each === "root" || needed.includes(each));
  });
}
