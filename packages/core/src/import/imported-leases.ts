/** The leases of secrets that a complete move brings, under their old IDs. */
import { type Internal, presentAt, refused, type VaultData } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { namespaceOf, ROOT_NAMESPACE } from "../common/namespace.ts";
import { rememberSuffix } from "../lease/foreign-suffixes.ts";
import { leaseOwner, leaseSuffix } from "../lease/lease-paths.ts";
import type { LeaseRef } from "../lease/lease-rows.ts";
import type { Mount } from "../mounts/mount-table.ts";
import { addDormantLease, updateDormantLease, wakeLease } from "./dormant-lease.ts";
import { enabledMount, type ImportedKind, type ImportedToken, type ImportScope, mountOf } from "./imported-kind.ts";

export interface OldLease {
  readonly id: string;
  /** The name of its token in the ledger, or "" if that does not move. */
  readonly token: string;
  readonly issueTimeMs: number;
  readonly lastRenewalMs: number;
  readonly expireTimeMs: number;
  readonly renewable: boolean;
  readonly data: VaultData;
  readonly response: VaultData;
}

export const LEASES: ImportedKind<OldLease, LeaseRef> = {
  presence(scope, ref) {
    if (enabledMount(scope, ref.mountUuid) === undefined) return "absent";
    const entry = scope.services.leases.rows.get(scope.tx, ref);
    if (entry === undefined) return "absent";
    return entry.state === "live" ? "here" : "changed";
  },
  // A mount that is disabled here revokes none of them, so they are still the old server's.
  hasEnded: (scope, ref) => enabledMount(scope, ref.mountUuid) !== undefined && LEASES.presence(scope, ref) !== "here",
  put(scope, lease, earlier) {
    const { services, tx } = scope;
    const { rows, manager } = services.leases;
    const { issueTimeMs, lastRenewalMs, expireTimeMs, renewable } = lease;
    const holder = lease.token === "" ? undefined : scope.token(lease.token);
    const terms = { issueTimeMs, lastRenewalMs, expireTimeMs, renewable, tokenHash: holder?.hash };
    const mount = mountOf(scope, lease.id);
    const ref = earlier ?? newRef(scope, mount, lease.id);
    const entry = () => present(rows.get(tx, ref), "the lease is here");
    if (earlier === undefined) {
      const path = lease.id.slice(0, lease.id.lastIndexOf("/"));
      const internal = internalOf(scope, mount, lease, holder);
      addDormantLease(scope, ref, { ...terms, kind: "secret", path, internal });
      rememberSuffix(services.dependencies.barrier, tx, lease.id);
    } else updateDormantLease(scope, ref, entry(), terms);
    if (lease.token !== "" && holder === undefined) manager.queue(tx, { ref, entry: entry() }, { force: false });
    return ref;
  },
  remove(scope, ref) {
    const { services, tx } = scope;
    const { rows, internals } = services.leases;
    const [entry, mount] = [rows.get(tx, ref), enabledMount(scope, ref.mountUuid)];
    if (entry === undefined) return;
    if (mount !== undefined) {
      mount.backend.importedLeases?.remove?.(
        services.mounts.storage(tx, mount),
        internals.decrypt(tx, ref, entry.internal),
      );
    }
    rows.remove(tx, ref, entry);
  },
  wake: wakeLease,
};

/** The row's name ends with the suffix of its namespace, like that of any lease. Clients need not send it. */
function newRef({ services, tx }: ImportScope, mount: Mount, id: string): LeaseRef {
  const namespace = namespaceOf(tx);
  const below = id.slice(mount.entry.path.length);
  const isAmbiguous = namespace === ROOT_NAMESPACE && leaseOwner(id).namespaceId !== undefined;
  if (!below.includes("/") || isAmbiguous) throw refused("its ID is none that Vault makes");
  const ref = { mountUuid: mount.entry.uuid, path: below + leaseSuffix(namespace) };
  if (services.leases.rows.get(tx, ref) !== undefined) throw refused("another lease has its ID here");
  return ref;
}

function internalOf(
  { services, tx, move, nowMs }: ImportScope,
  mount: Mount,
  { data, response }: OldLease,
  holder: ImportedToken | undefined,
): Internal {
  const hooks = mount.backend.importedLeases;
  if (hooks === undefined) throw refused(`a mount of the type ${mount.entry.type} has no leases here`);
  const { entropy, store } = services.dependencies;
  const presentMs = (): number => presentAt(store, nowMs);
  const generatePassword = (policy: string): string => services.passwordPolicies.generate(tx, policy, entropy);
  return hooks.add(
    { storage: services.mounts.storage(tx, mount), nowMs, presentMs, mount: mount.info, entropy, generatePassword },
    { data, response, move, holder: holder && { entityId: holder.entry.entityId, tokenHash: holder.hash } },
  );
}
